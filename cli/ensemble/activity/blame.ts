import { parseConnectString } from '../../../client/connect-string.ts';
import {
  askBlameFacts,
  type Blamed,
  type Client,
  joinBlame,
} from '../../../health/activity/blame-facts.ts';
import { absentLine, shortNameOf } from '../../../health/activity/member-sampler.ts';
import { type Owner, readOwners } from '../../../health/activity/read-owners.ts';
import { ACL_COMMAND_REMEDY } from '../../../lib/text/acl-remedy.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { pastedWord } from '../../../lib/text/shell-word.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { type Context, DEFAULT_SERVER, openTargetPorts } from '../../command/context.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { SERVER_OPTIONS } from '../../connect/client-options.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { paint, shownPath, visibleLine } from '../../output/visible-text.ts';
import { NEEDS_ADMIN, TargetSampler } from './target-sampler.ts';
import { usersText } from './users-text.ts';

const TEXT = {
  name: 'blame',
  description:
    'Shows which clients use a path, across all members: who holds a lock and who is waiting ' +
    'for it, in order; who watches the znode; and who wrote it last. A znode counts as a lock ' +
    'if its children follow the naming of a known recipe, such as the Curator and kazoo locks ' +
    'and elections. Other ephemeral znodes are listed with their owners.\n\n' +
    `${NEEDS_ADMIN}`,
  operands: { path: PATH_OPERAND },
  options: SERVER_OPTIONS,
  examples: [
    ['blame /locks/report', 'the holder and waiters'],
    ['blame /app/config --json', 'the watchers and last writer'],
  ],
} as const satisfies Declaration;

export const blame = defineCommand(TEXT, async (args, context) => {
  const { out } = context;
  const path = resolvePath(args.path, context);
  const ports = await openTargetPorts(args, context);
  const { chroot } = parseConnectString(ports.connectString ?? DEFAULT_SERVER);
  const rooted = (it: string): string => (it === '/' ? chroot || '/' : chroot + it);
  const client = await ports.connect();
  // The member in use can lag behind the one through which the lock was taken.
  await client.sync(path);
  const read = await readOwners(ClientTree.of(client), path);
  const held = read?.owners[0]?.path ?? path;
  const sampler = new TargetSampler(ports);
  const facts = await askBlameFacts(
    sampler,
    await sampler.findMembers(),
    rooted(path),
    held === path ? null : rooted(held),
  );
  const blamed = joinBlame(path, read, facts);
  const isUnknown = blamed.lastWrite === null && !blamed.watcherCount;
  if (isUnknown) {
    for (const member of facts.absent) out.error(absentLine(member));
    throw new CommandError(
      read === null
        ? `cannot read ${path}: its ACL does not permit that; ${ACL_COMMAND_REMEDY}`
        : `${path} does not exist; okapi history ${pastedWord(path)} shows whether it did`,
    );
  }
  if (args.json) out.json(jsonOf(blamed, context));
  else for (const line of linesOf(blamed, context)) out.line(line);
  const notes = [
    read === null && `the ACL of ${path} hides its children; ${ACL_COMMAND_REMEDY}`,
    read?.skippedCount &&
      `${toPlural(read.skippedCount, 'further child', 'further children')} not examined`,
    ...facts.absent.map(absentLine),
    sampler.missingLine(facts.missing),
  ];
  for (const note of notes) if (note) out.error(note);
  return Exit.FINE;
});

function jsonOf({ owners, lastWrite, ...rest }: Blamed, { time }: Context): object {
  const inState = (wanted: Owner['state']): object[] =>
    owners
      .filter(({ state }) => state === wanted)
      .map(({ path, mode, sinceMs, client }) => ({
        path,
        mode,
        since: sinceMs === null ? null : time.format(sinceMs),
        client,
      }));
  const written = lastWrite && {
    operation: lastWrite.operation,
    time: time.format(lastWrite.atMs),
    zxid: lastWrite.zxid,
    client: lastWrite.client,
  };
  const queue = { holders: inState('holds'), waiters: inState('waits'), owners: inState('owns') };
  return { ...rest, ...queue, lastWrite: written };
}

function linesOf(blamed: Blamed, { style, time }: Context): string[] {
  const { path, exists, isLock, owners, watchers, watcherCount, lastWrite } = blamed;
  const today = time.formatLocal(time.nowMs()).slice(0, 11);
  const timeText = (ms: number): string => time.formatLocal(ms).replace(today, '');
  let place = 0;
  const rows = [
    ...owners.map(({ state, mode, sinceMs, client, path: znode }) => [
      `${isLock ? state : 'owns'}${state === 'waits' ? ` ${++place}` : ''}${mode === 'exclusive' ? '' : ` (${mode})`}`,
      ...clientCells(client, sinceMs === null ? '?' : 'persistent'),
      sinceMs === null ? '' : timeText(sinceMs),
      znode === path && owners.length === 1
        ? ''
        : visibleLine(znode.slice(znode.lastIndexOf('/') + 1)),
    ]),
    ...(watchers ?? []).map((client) => ['watches', ...clientCells(client, ''), '', '']),
    ...(lastWrite?.client
      ? [['wrote', ...clientCells(lastWrite.client, ''), timeText(lastWrite.atMs), '']]
      : []),
  ];
  const titles = ['who', 'session', 'server', 'address', 'users', 'since', 'znode'];
  const [head = '', ...table] = fittedTable([titles, ...rows], {
    style,
    optional: [6, 2],
    elastic: 4,
  });
  const count = (state: Owner['state']): number => owners.filter((it) => it.state === state).length;
  const nobody = exists === null ? 'holder unknown' : 'no holder';
  const summary = [
    ...(exists === false ? ['does not exist'] : []),
    ...(isLock ? [toPlural(count('holds'), 'holder')] : []),
    ...(!isLock && count('holds') > 0 ? ['ephemeral'] : []),
    ...(owners.length === 0 ? [nobody] : []),
    ...(count('waits') === 0 ? [] : [`${count('waits')} waiting`]),
    ...(count('owns') === 0
      ? []
      : [toPlural(count('owns'), 'ephemeral child', 'ephemeral children')]),
    ...(watcherCount === null ? [] : [toPlural(watcherCount, 'watcher')]),
  ];
  const unlisted = (watcherCount ?? 0) - (watchers?.length ?? 0);
  const written =
    lastWrite &&
    `Last write: ${lastWrite.operation === null ? '' : `${lastWrite.operation} `}at ${time.formatLocal(lastWrite.atMs)}, zxid ${lastWrite.zxid}`;
  return [
    `${shownPath(path, style)}: ${summary.join(', ')}`,
    ...(rows.length === 0 ? [] : ['', paint(head, 'bold', style), ...table]),
    ...(unlisted > 0 ? [`and ${toPlural(unlisted, 'more watcher')}`] : []),
    ...(written === null ? [] : ['', visibleLine(written)]),
  ];
}

/** Returns the cells session, server, address and users. */
function clientCells(client: Client | null, absent: string): string[] {
  if (client === null) return [absent, '', '', ''];
  const { session, server, serverId, address, users, isConnected } = client;
  const gone = isConnected === false ? 'none' : '?';
  const place = server === null ? gone : shortNameOf({ id: serverId, name: server });
  return [...[session, place, address ?? '?'].map(visibleLine), usersText(users)];
}
