import { parseConnectString } from '../../../client/connect-string.ts';
import { isZkError } from '../../../client/zk-error.ts';
import {
  askBlameFacts,
  type Blamed,
  type Client,
  completeOwners,
  joinBlame,
} from '../../../health/activity/blame-facts.ts';
import { absentLine, shortNameOf } from '../../../health/activity/member-sampler.ts';
import {
  type LockDelay,
  MAX_EXAMINED,
  type Owner,
  type Owners,
  readOwners,
} from '../../../health/activity/read-owners.ts';
import { ACL_COMMAND_REMEDY } from '../../../lib/text/acl-remedy.ts';
import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import { pastedWord } from '../../../lib/text/shell-word.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { nameOf, parentPath } from '../../../protocol/path.ts';
import { fromApiData } from '../../../subtree/api/api-json.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { type Context, DEFAULT_SERVER, openTargetPorts } from '../../command/context.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { SERVER_OPTIONS } from '../../connect/client-options.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { fittedTable, shortened } from '../../output/fitted-table.ts';
import { paint, shownPath, visibleData, visibleLine } from '../../output/visible-text.ts';
import { NEEDS_ADMIN, TargetSampler } from './target-sampler.ts';
import { usersText } from './top-text.ts';

const TEXT = {
  name: 'blame',
  description:
    'Shows which clients use a path, across all members: who holds a lock and who is waiting for ' +
    'it, in order, with their data and fencing tokens; who watches the znode; and who wrote it ' +
    'last. A znode counts as a lock if its children are named as in a known recipe, such as ' +
    'those of Curator and kazoo. For any other znode, it lists the ephemeral children and the ' +
    'locks below it. The exit code is 1 if the holder cannot be determined.\n\n' +
    `${NEEDS_ADMIN}`,
  operands: { path: PATH_OPERAND },
  options: SERVER_OPTIONS,
  examples: [
    ['blame /locks/report', 'the holder and waiters'],
    ['blame /locks', 'the same for each lock below it'],
    ['blame /app/config --json', 'the watchers and last writer'],
  ],
} as const satisfies Declaration;

/** Columns of a znode's data in the table. `--json` has more. */
const DATA_WIDTH = 120;

export const blame = defineCommand(TEXT, async (args, context) => {
  const { out } = context;
  const path = resolvePath(args.path, context);
  const ports = await openTargetPorts(args, context);
  const { chroot } = parseConnectString(ports.connectString ?? DEFAULT_SERVER);
  const sampler = new TargetSampler(ports);
  const maxBelow = MAX_EXAMINED;
  let refusal: unknown;
  const readAsClient = async (): Promise<Owners | null> => {
    const client = await ports.connect();
    // The member in use can lag behind the one through which the lock was taken.
    await client.sync(path);
    return readOwners(ClientTree.of(client), path, { maxBelow });
  };
  const own = await readAsClient().catch((error: unknown) => {
    if (!isZkError(error, ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH)) throw error;
    refusal = error;
    return null;
  });
  const members = await sampler.findMembers();
  const read = await completeOwners(sampler, members, own, { path, chroot, maxBelow });
  if (read === null && refusal !== undefined) throw refusal;
  const held = read?.owners[0]?.path ?? path;
  const facts = await askBlameFacts(sampler, members, { path, held, chroot });
  const blamed = joinBlame(path, read, facts);
  const aclRemedy = facts.missing.includes('users')
    ? `${sampler.hidden(facts.missing)?.remedy}, or log in with --auth`
    : ACL_COMMAND_REMEDY;
  const isUnknown = blamed.lastWrite === null && !blamed.watcherCount;
  if (isUnknown) {
    for (const member of facts.absent) out.error(absentLine(member));
    throw new CommandError(
      read === null
        ? `cannot read ${path}: its ACL does not permit that; ${aclRemedy}`
        : `${path} does not exist; okapi history ${pastedWord(path)} shows whether it did`,
    );
  }
  if (args.json) out.json(jsonOf(blamed, context));
  else for (const line of linesOf(blamed, context)) out.line(line);
  const notes = [
    read === null && `the ACL of ${path} hides its children; ${aclRemedy}`,
    read?.deniedCount && `ACLs hide ${toPlural(read.deniedCount, 'znode')}; ${aclRemedy}`,
    read?.skippedCount && `${toPlural(read.skippedCount, 'further znode')} not examined`,
    ...facts.absent.map(absentLine),
    sampler.missingLine(facts.missing),
  ];
  for (const note of notes) if (note) out.error(note);
  return blamed.isHolderUnknown ? Exit.FOUND_PROBLEM : Exit.FINE;
});

function jsonOf({ owners, delays, lastWrite, ...rest }: Blamed, { time }: Context): object {
  const inState = (wanted: Owner['state']): object[] =>
    owners
      .filter(({ state }) => state === wanted)
      .map(({ state: _, session: __, sinceMs, ...owner }) => ({
        ...owner,
        since: sinceMs === null ? null : time.format(sinceMs),
      }));
  const timed = delays.map(({ untilMs, ...delay }) => ({
    ...delay,
    until: untilMs === null ? null : time.format(untilMs),
  }));
  const written = lastWrite && {
    operation: lastWrite.operation,
    time: time.format(lastWrite.atMs),
    zxid: lastWrite.zxid,
    client: lastWrite.client,
  };
  const queue = { holders: inState('holds'), waiters: inState('waits'), owners: inState('owns') };
  return { ...rest, ...queue, delays: timed, lastWrite: written };
}

function linesOf(blamed: Blamed, { style, time }: Context): string[] {
  const { path, exists, owners, delays, watchers, watcherCount, lastWrite } = blamed;
  const today = time.formatLocal(time.nowMs()).slice(0, 11);
  const timeText = (ms: number): string => time.formatLocal(ms).replace(today, '');
  // The path itself comes first, and then each lock below it.
  const own: Queue = { owners: [], delays: [] };
  const queues = new Map([[path, own]]);
  const queueOf = (lock: string | null): Queue => {
    if (lock === null || lock === parentPath(path)) return own;
    if (!queues.has(lock)) queues.set(lock, { owners: [], delays: [] });
    return queues.get(lock)!;
  };
  for (const it of owners) queueOf(it.lock).owners.push(it);
  for (const it of delays) queueOf(it.lock).delays.push(it);
  const rowsOf = (queue: Queue): string[][] => {
    let place = 0;
    return queue.owners.map(({ state, mode, lock, sinceMs, client, ...it }) => [
      `${lock === null ? 'owns' : state}${state === 'waits' ? ` ${++place}` : ''}${mode === 'exclusive' ? '' : ` (${mode})`}`,
      ...clientCells(client, sinceMs === null ? '?' : 'persistent'),
      sinceMs === null ? '' : timeText(sinceMs),
      String(it.fencingToken ?? ''),
      dataText(it),
      it.path === path && owners.length === 1 ? '' : visibleLine(nameOf(it.path)),
    ]);
  };
  const ownRows = [
    ...rowsOf(own),
    ...(watchers ?? []).map((client) => ['watches', ...clientCells(client, '')]),
    ...(lastWrite?.client
      ? [['wrote', ...clientCells(lastWrite.client, ''), timeText(lastWrite.atMs)]]
      : []),
  ];
  const below = [...queues].slice(1);
  const titles = [
    'who',
    'session',
    'server',
    'address',
    'users',
    'since',
    'token',
    'data',
    'znode',
  ];
  const rows = [titles, ...ownRows, ...below.flatMap(([, queue]) => rowsOf(queue))];
  const [head = '', ...table] = fittedTable(rows, { style, optional: [8, 2, 5, 6], elastic: 7 });
  const ownSummary = summaryOf(own, timeText);
  const summary = [
    ...(exists === false ? ['does not exist'] : []),
    ...(blamed.isHolderUnknown ? ['holder unknown'] : []),
    ...ownSummary,
    ...(below.length === 0 ? [] : [`${toPlural(below.length, 'lock')} below`]),
    ...(ownSummary.length + below.length > 0 || blamed.isHolderUnknown ? [] : ['no holder']),
    ...(watcherCount === null ? [] : [toPlural(watcherCount, 'watcher')]),
  ];
  const unlisted = (watcherCount ?? 0) - (watchers?.length ?? 0);
  const written =
    lastWrite &&
    `Last write: ${lastWrite.operation === null ? '' : `${lastWrite.operation} `}at ${time.formatLocal(lastWrite.atMs)}, zxid ${lastWrite.zxid}`;
  return [
    `${shownPath(path, style)}: ${summary.join(', ')}`,
    ...(table.length === 0 ? [] : ['', paint(head, 'bold', style)]),
    ...table.splice(0, ownRows.length),
    ...(unlisted > 0 ? [`and ${toPlural(unlisted, 'more watcher')}`] : []),
    ...below.flatMap(([lock, queue]) => [
      '',
      `${shownPath(lock, style)}: ${summaryOf(queue, timeText).join(', ')}`,
      ...table.splice(0, queue.owners.length),
    ]),
    ...(written === null ? [] : ['', visibleLine(written)]),
  ];
}

type Queue = { readonly owners: Blamed['owners'][number][]; readonly delays: LockDelay[] };

function summaryOf({ owners, delays }: Queue, timeText: (ms: number) => string): string[] {
  const count = (state: Owner['state']): number => owners.filter((it) => it.state === state).length;
  const isLock = delays.length > 0 || owners.some(({ lock }) => lock !== null);
  const holders = count('holds') === 0 ? 'no holder' : toPlural(count('holds'), 'holder');
  return [
    ...(isLock ? [holders] : count('holds') > 0 ? ['ephemeral'] : []),
    ...delays.map(
      ({ delayMs, untilMs }) =>
        `lock-delay of ${delayMs / 1000} s${untilMs === null ? '' : ` until ${timeText(untilMs)}`}`,
    ),
    ...(count('waits') === 0 ? [] : [`${count('waits')} waiting`]),
    ...(count('owns') === 0
      ? []
      : [toPlural(count('owns'), 'ephemeral child', 'ephemeral children')]),
  ];
}

function dataText({ data, dataLength }: Pick<Owner, 'data' | 'dataLength'>): string {
  const bytes = fromApiData(data);
  if (bytes === null) return dataLength ? `(${toBytesText(dataLength)})` : '';
  return shortened(visibleLine(visibleData(bytes)), DATA_WIDTH);
}

/** Returns the cells session, server, address and users. */
function clientCells(client: Client | null, absent: string): string[] {
  if (client === null) return [absent, '', '', ''];
  const { session, server, serverId, address, users, isConnected } = client;
  const gone = isConnected === false ? 'none' : '?';
  const place = server === null ? gone : shortNameOf({ id: serverId, name: server });
  return [...[session, place, address ?? '?'].map(visibleLine), usersText(users)];
}
