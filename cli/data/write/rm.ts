import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { ACL_COMMAND_REMEDY } from '../../../lib/text/acl-remedy.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { momentOptions } from '../../../lib/text/undo-words.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { ZOOKEEPER_PATH } from '../../../protocol/path.ts';
import { opBytes, REPLY_BYTES, SHORT_MULTI_BYTES } from '../../../subtree/write/multis.ts';
import { type Arguments, type Declaration, defineCommand } from '../../command/command.ts';
import type { Context, Target } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { requireConsent, YES_OPTION } from '../../command/question.ts';
import { PATH_OPERAND, VERSION_OPTION } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { isReserved } from '../../connect/chroot.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { hexText, lineText } from '../../output/value-text.ts';
import { deleteAll, listSubtree } from './delete-tree.ts';
import { hasHistory, repeatedCommand } from './repeated-command.ts';

const RM_TEXT = {
  name: 'rm',
  description:
    'Deletes znodes. With -r it first counts their descendants, and on a terminal asks for ' +
    'confirmation. It deletes only the znodes that it has counted. If the server keeps a ' +
    'history, rm -r then prints the command that restores them.\n\n' +
    'rm -r / skips /zookeeper, and needs --yes without a terminal.',
  operands: { path: { ...PATH_OPERAND, isRepeated: true } },
  options: {
    recursive: { short: 'rR', conflicts: 'version', describe: 'also delete descendants' },
    force: { short: 'f', describe: 'ignore missing znodes and never prompt, except for /' },
    ...YES_OPTION,
    ...VERSION_OPTION,
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['rm /hello', 'a znode without children'],
    ['rm -r /app', 'a whole subtree'],
  ],
} as const satisfies Declaration;

export const rm = defineCommand(RM_TEXT, (args, context) => run('rm', args, context));

const DELETE_NODE_TEXT = {
  name: 'delete',
  description:
    'Deletes a znode that has no children. With --recursive it deletes the descendants first, ' +
    'so other clients may see a large subtree partially deleted. Unlike rm, it never prompts ' +
    'and prints nothing.',
  operands: { path: PATH_OPERAND },
  options: {
    recursive: { short: 'rR', conflicts: 'version', describe: 'also delete descendants' },
    ...VERSION_OPTION,
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['delete /hello', 'a single znode'],
    ['delete /app --recursive', 'a whole subtree'],
  ],
} as const satisfies Declaration;

export const deleteNode = defineCommand(DELETE_NODE_TEXT, (args, context) =>
  run('delete', { ...args, path: [args.path], force: false, yes: false }, context),
);

type Args = Arguments<typeof RM_TEXT>;
type Subtree = { readonly top: string; readonly paths: readonly string[] };

/** Scripts rely on how `delete` differs: it never asks, and reports only the path, with --json. */
async function run(name: 'rm' | 'delete', args: Args, context: Context): Promise<Exit> {
  const isQuiet = name === 'delete';
  const tops = [...new Set(args.path.map((word) => resolvePath(word, context)))];
  if (tops.includes('/') && (isQuiet || !args.recursive)) {
    throw new InvocationError('/ cannot be deleted; rm -r / deletes its descendants');
  }
  const target = await context.openTarget(args);
  // Scripts remove quotas with `delete`, which therefore accepts the descendants of /zookeeper.
  const isProtected = (path: string): boolean =>
    isQuiet ? path === ZOOKEEPER_PATH : isReserved(path, target);
  const reserved = tops.find(isProtected);
  if (reserved !== undefined) {
    throw new InvocationError(
      `${lineText(reserved)} cannot be deleted: it belongs to the server; okapi quota delete removes a quota`,
    );
  }
  const client = await target.connect();
  const unlessMissing = (error: unknown): null => {
    if (args.force && isZkError(error, ErrorCode.NONODE)) return null;
    if (isQuiet || !isZkError(error, ErrorCode.NOTEMPTY)) throw error;
    throw new CommandError(`${error.message}; rm -r deletes them, too`);
  };
  if (!args.recursive) {
    for (const path of tops) {
      const result = await client.delete(path, args.version ?? -1).catch(unlessMissing);
      const deleted = result === null ? 0 : 1;
      if (args.json) context.out.json(isQuiet ? { path } : { path, deleted });
    }
    return Exit.FINE;
  }
  let ephemeralCount = 0;
  const subtrees: Subtree[] = [];
  const unreadable = isQuiet ? 'fail' : 'list';
  for (const top of tops) {
    if (tops.some((other) => other !== top && isBelow(top, other))) continue;
    const listed = await listSubtree(client, top, context, unreadable).catch(unlessMissing);
    const all = listed?.paths ?? [];
    ephemeralCount += listed?.ephemeralCount ?? 0;
    subtrees.push({ top, paths: all.filter((it) => it !== '/' && !isProtected(it)) });
  }
  if (isQuiet) {
    const { top, paths } = subtrees[0]!;
    await deleteAll(client, paths, context);
    if (args.json) context.out.json({ path: top });
    return Exit.FINE;
  }
  const count = subtrees.reduce((sum, { paths }) => sum + paths.length, 0);
  if (count > 0 && (tops.includes('/') || (context.canAsk() && !args.force))) {
    const names = subtrees.map(({ top }) => lineText(top)).join(', ');
    if (ephemeralCount > 0 && context.canAsk())
      context.out.error(
        `warning: running clients own ${toPlural(ephemeralCount, 'ephemeral znode')} there, such as locks, which undo cannot restore`,
      );
    await requireConsent(`Delete ${toPlural(count, 'znode')} in ${names}?`, args, context);
  }
  for (const subtree of subtrees) await remove(subtree, { client, target }, args, context);
  return Exit.FINE;
}

async function remove(
  { top, paths }: Subtree,
  { client, target }: { readonly client: OkapiClient; readonly target: Target },
  args: Args,
  context: Context,
): Promise<void> {
  let deleted = 0;
  // The moment must follow the writes that others have made while the question was open.
  await client.sync('/');
  const before = hexText(client.lastZxidSeen);
  // The command means these deletes and no others, whatever clients write meanwhile or later.
  const session = hexText(client.session!.id);
  const undoCommand = (until?: string): string =>
    repeatedCommand(
      ['undo', top, ...momentOptions({ to: before, until, deletedBy: session })],
      args,
    );
  // Ctrl-C ends the process at once.
  const bytes = paths.reduce(
    (sum, path) => sum + REPLY_BYTES + opBytes({ kind: 'delete', path, version: -1 }),
    0,
  );
  if (bytes > SHORT_MULTI_BYTES && context.canAsk() && (await hasHistory(client, target))) {
    context.out.error(`to undo after an interruption: ${undoCommand()}`);
  }
  const failure = await deleteAll(client, paths, context, (count) => {
    deleted += count;
  }).catch((error: unknown) => error);
  context.progress.end();
  // The delete whose reply was lost can be later than all that the session has seen.
  const isUnknown = isZkError(failure) && failure.mayHaveBeenExecuted;
  const until = isUnknown ? undefined : hexText(client.lastZxidSeen);
  const canUndo = deleted > 0 && (await hasHistory(client, target));
  const undo = canUndo ? undoCommand(until) : null;
  if (args.json) context.out.json({ path: top, deleted, undo });
  else {
    context.out.line(`deleted ${toPlural(deleted, 'znode')} in ${lineText(top)}`);
    if (undo !== null) context.out.line(`to undo: ${undo}`);
  }
  if (failure === undefined) return;
  if (!isZkError(failure, ErrorCode.NOTEMPTY)) throw failure;
  throw new CommandError(
    `${failure.message} that were not counted: they are new, or it may not be read; run the command again, or ${ACL_COMMAND_REMEDY}`,
  );
}
