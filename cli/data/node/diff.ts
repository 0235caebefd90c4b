import { isZkError } from '../../../client/zk-error.ts';
import { equalData } from '../../../lib/text/equal-data.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { CONFIG_PATH, isSystemPath } from '../../../protocol/path.ts';
import { isKeepersOwn } from '../../../subtree/transfer/copy-source.ts';
import { countersToKeep, lowerCounters } from '../../../subtree/tree/counters.ts';
import { hasOwner, isOtherKind } from '../../../subtree/tree/present-nodes.ts';
import type { TreeReader } from '../../../subtree/tree/tree-port.ts';
import { type Arguments, type Declaration, defineCommand } from '../../command/command.ts';
import type { Context, Target } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { ADDRESS_FORM, resolveAddress, type ZnodeAddress } from '../../command/znode-path.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { aclText, dataJson } from '../../output/value-text.ts';
import { paint, shownPath } from '../../output/visible-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { pairEntries } from './pair-entries.ts';
import { type TreeNode, type WalkEntry, walkEntries } from './read-tree.ts';
import {
  hasSecondTarget,
  openSecondTarget,
  SECOND_TARGET_OPTIONS,
  serversOption,
} from './second-target.ts';
import { ALWAYS_RECURSIVE } from './subtree-arguments.ts';
import { valueDifference } from './value-difference.ts';
import { TreeVisit } from './visit-tree.ts';

const TEXT = {
  name: 'diff',
  description:
    'Compares the names, data and ACLs of two subtrees, which can be on different ensembles. ' +
    'With --at, the first is read as of that time, and the second defaults to the current state ' +
    'of the same path. In the output, - marks a znode that is only in the first subtree, + one ' +
    'that is only in the second, and ~ one that differs.\n\n' +
    'The exit code is 0 if the subtrees are equal, and 1 if they differ. It is also 1, with a ' +
    'message on standard error, if the comparison fails or is incomplete.',
  operands: {
    path: { describe: `the first subtree, ${ADDRESS_FORM}`, isZnode: true },
    other: { describe: 'the second subtree', isZnode: true, required: false },
  },
  options: {
    brief: { short: 'q', describe: 'print only the paths' },
    'ignore-acl': { describe: 'do not compare ACLs' },
    counters: {
      describe:
        'to verify a copy: count a lower counter in the second subtree, or another znode type, ' +
        'as a difference instead of a warning',
    },
    ...ALWAYS_RECURSIVE,
    ...TREE_OPTIONS,
    ...SECOND_TARGET_OPTIONS,
  },
  examples: [
    ['diff /app/staging /app/live', 'two subtrees'],
    ['diff /app --at 1h', 'what has changed in the last hour'],
    ['diff --counters /app zk2:2181/app', 'verify a copy on another ensemble'],
  ],
} as const satisfies Declaration;

/** Lines of the data of a znode that only one side has. */
const SHOWN_LINES = 5;
const HIDDEN_COUNTERS =
  'ClickHouse Keeper does not show its counters of sequential children, so a lower one can go unnoticed';

export const diff = defineCommand(TEXT, async (args, outer) => {
  const first = resolveAddress(args.path, outer);
  const other = args.other;
  if (other === null && args.at === null && args.from === null) {
    throw new InvocationError('nothing to compare with; name a second path, or a time with --at');
  }
  const second = other === null ? first : resolveAddress(other, outer);
  const context = askingOnce(outer);
  const leftTree = await openTree(args, context, serversOption(first.servers));
  // With --from, the second subtree is the only one on a server, and the login is meant for it.
  const isShared =
    !hasSecondTarget(args) && (first.servers === second.servers || args.from !== null);
  const target = await context.openTarget(args, serversOption((isShared ? second : first).servers));
  const rightTarget = isShared
    ? target
    : await openSecondTarget(second.servers, target, args, outer);
  const rightTree = ClientTree.of(await rightTarget.connect());
  const side = { withAcl: !args['ignore-acl'], mayBeAbsent: other === null };
  const pairs = pairEntries(walk(leftTree, first, side), walk(rightTree, second, side));
  const visit = new TreeVisit(context);
  let isEmpty = true;
  let differs = false;
  let hasKeeper = false;
  let hidesCounters = false;
  let behindCount = 0;
  context.progress.begin('comparing', null, 'znodes');
  for await (const { left, right } of pairs) {
    isEmpty = false;
    const entry = left?.kind === 'denied' ? left : (right ?? left)!;
    if (visit.note(entry)) await context.out.drained();
    if (left?.kind === 'denied' || right?.kind === 'denied') continue;
    // This znode lists the members, so it differs between any two ensembles.
    if (entry.path === CONFIG_PATH && entry.depth > 0 && first.servers !== second.servers) continue;
    hidesCounters ||= right?.isOfKeeper === true;
    // ClickHouse Keeper has /keeper instead of /zookeeper, which comes later in the walk.
    const isOwn = [left, right].some((it) => it !== null && isKeepersOwn(it.path, it.stat));
    hasKeeper ||= isOwn;
    if ((isOwn && (left === null || right === null)) || (hasKeeper && isSystemPath(entry.path)))
      continue;
    const behind = left && right ? behindParts(left, right) : [];
    const change = changeOf(left, right, side, args.counters ? behind : []);
    if (change === null && behind.length > 0) behindCount++;
    if (change === null) continue;
    differs = true;
    if (args.json) context.out.json(changeJson(change, side));
    else printChange(change, args, context);
  }
  context.progress.end();
  if (args.counters && hidesCounters) context.out.error(HIDDEN_COUNTERS);
  if (!args.counters && behindCount > 0) {
    context.out.error(
      `warning: the second subtree has a lower counter or another kind in ${toPlural(behindCount, 'znode')}; if it is a copy, see them with --counters`,
    );
  }
  if (isEmpty)
    throw new CommandError(`${first.path}: the node exists neither then nor now; check the path`);
  return visit.end() === Exit.FINE && !differs ? Exit.FINE : Exit.FOUND_PROBLEM;
});

/** Returns a context that asks for the password of an ensemble only once. */
function askingOnce(context: Context): Context {
  const targets = new Map<string | undefined, Target>();
  const openTarget: Context['openTarget'] = async (args, options = {}) => {
    const target = targets.get(options.servers) ?? (await context.openTarget(args, options));
    targets.set(options.servers, target);
    return target;
  };
  return { ...context, openTarget };
}

async function* walk(
  tree: TreeReader,
  { servers, path }: ZnodeAddress,
  { mayBeAbsent }: Side,
): AsyncGenerator<WalkEntry> {
  try {
    yield* walkEntries(tree, { path, parts: 'all' });
  } catch (error) {
    if (!isZkError(error, ErrorCode.NONODE)) throw error;
    if (!mayBeAbsent)
      throw new CommandError(`${servers ?? ''}${path}: the node does not exist; check the path`);
  }
}

type Side = Readonly<Record<'withAcl' | 'mayBeAbsent', boolean>>;
type Part = 'data' | 'acl' | 'counters' | 'kind';

type Change = {
  readonly left: TreeNode | null;
  readonly right: TreeNode | null;
  /** What differs if both sides have the znode. */
  readonly parts: readonly Part[];
};

function changeOf(
  left: TreeNode | null,
  right: TreeNode | null,
  { withAcl }: Side,
  further: readonly Part[],
): Change | null {
  if (left === null || right === null) return { left, right, parts: [] };
  const parts: Part[] = equalData(left.data, right.data) ? [] : ['data'];
  if (withAcl && aclKey(left) !== aclKey(right)) parts.push('acl');
  parts.push(...further);
  return parts.length === 0 ? null : { left, right, parts };
}

/** Returns what `right` lacks as a copy of `left`, apart from data and ACL. */
function behindParts(left: TreeNode, right: TreeNode): Part[] {
  const parts: Part[] = [];
  // No copy has the server's znodes, or ephemeral ones.
  if (isSystemPath(left.path) || hasOwner(left.stat)) return parts;
  if (counterLines(left, right).length > 0) parts.push('counters');
  if (isOtherKind(left.lifetime, right.lifetime)) parts.push('kind');
  return parts;
}

function counterLines(left: TreeNode, right: TreeNode): string[] {
  const [before, after] = [countersToKeep(left), countersToKeep(right)];
  return lowerCounters(after, before).map(
    (name) =>
      `${name === 'sequence' ? 'counter of sequential children' : name} is lower: ${before[name]} -> ${after[name]}`,
  );
}

function kindText({ lifetime }: TreeNode): string | undefined {
  return lifetime?.kind === 'ttl' ? `TTL of ${lifetime.ttlMs} ms` : lifetime?.kind;
}

/** The order of the entries of an ACL has no meaning. */
function aclKey({ acl }: TreeNode): string {
  return acl!
    .map(({ perms, id }) => JSON.stringify([id.scheme, id.id, perms]))
    .sort()
    .join();
}

function changeJson({ left, right, parts }: Change, { withAcl }: Side): Record<string, unknown> {
  const sideOf = (node: TreeNode | null): unknown =>
    node && {
      path: node.path,
      ...dataJson(node.data),
      ...(withAcl && { acl: aclText(node.acl) }),
      ...(parts.includes('counters') && { counters: countersToKeep(node) }),
      ...(parts.includes('kind') && { kind: node.lifetime?.kind, ttlMs: node.lifetime?.ttlMs }),
    };
  return {
    path: (right ?? left)!.path,
    change: left === null ? 'added' : right === null ? 'removed' : 'changed',
    parts,
    before: sideOf(left),
    after: sideOf(right),
  };
}

function printChange(
  { left, right, parts }: Change,
  args: Arguments<typeof TEXT>,
  { out, style }: Context,
): void {
  const [sign, colour] =
    left === null
      ? (['+', 'green'] as const)
      : right === null
        ? (['-', 'red'] as const)
        : (['~', 'yellow'] as const);
  out.line(paint(`${sign} ${shownPath((right ?? left)!.path, style)}`, colour, style));
  if (args.brief) return;
  const isWhole = left === null || right === null;
  const isEmpty = isWhole && (right ?? left)!.stat.dataLength === 0;
  const limit = isWhole ? { maxLines: SHOWN_LINES } : {};
  const lines = isEmpty
    ? []
    : valueDifference(left?.data ?? null, right?.data ?? null, style, limit);
  if (parts.includes('acl')) lines.push(`acl: ${aclText(left!.acl)} -> ${aclText(right!.acl)}`);
  if (parts.includes('counters')) lines.push(...counterLines(left!, right!));
  if (parts.includes('kind')) lines.push(`kind: ${kindText(left!)} -> ${kindText(right!)}`);
  for (const line of lines) out.line(`    ${line}`);
}
