import type { NodeStat } from '../../../client/node-stat.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { childPath, isBelow } from '../../../lib/text/znode-path.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { equalInt64 } from '../../../protocol/int64.ts';
import { nameOf, parentPath, validatePath } from '../../../protocol/path.ts';
import { CopySource } from '../../../subtree/transfer/copy-source.ts';
import type { TreePort } from '../../../subtree/tree/tree-port.ts';
import type { Operand, Options } from '../../command/command.ts';
import type { Context, Target } from '../../command/context.ts';
import { InvocationError } from '../../command/exit.ts';
import { ADDRESS_FORM, resolveAddress } from '../../command/znode-path.ts';
import { chrootOf, isReserved } from '../../connect/chroot.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { nullIf } from '../../connect/null-if.ts';
import { lineText } from '../../output/value-text.ts';
import { readNode, requestOn } from '../node/read-tree.ts';
import {
  hasSecondTarget,
  openSecondTarget,
  SECOND_TARGET_OPTIONS,
  type SecondTargetArguments,
  serversOption,
} from '../node/second-target.ts';

/** The source or the destination of `cp` and `mv`. Both can have the same client. */
export type CopyEnd = {
  readonly client: OkapiClient;
  readonly tree: TreePort;
  readonly connectString: string | null;
  readonly path: string;
};

export type CopyEnds = { readonly source: CopyEnd; readonly destination: CopyEnd };

export const END_OPERANDS = {
  source: { describe: `the znode, ${ADDRESS_FORM}`, isZnode: true },
  destination: {
    describe: 'its new path, in the same form; with a trailing slash, its new parent',
    isZnode: true,
  },
} as const satisfies Record<string, Operand>;

export const DESTINATION_OPTIONS = {
  parents: { short: 'p', describe: 'create the missing parents of the destination' },
  ...SECOND_TARGET_OPTIONS,
} as const satisfies Options;

/** Opens the sessions that the operands and options name. @throws InvocationError, CommandError */
export async function openEnds(
  args: SecondTargetArguments & Record<keyof typeof END_OPERANDS, string>,
  context: Context,
): Promise<CopyEnds> {
  const from = resolveAddress(args.source, context);
  const to = resolveAddress(args.destination, context);
  const isParent = args.destination.endsWith('/') && from.path !== '/';
  const toPath = isParent ? childPath(to.path, nameOf(from.path)) : to.path;
  for (const path of [from.path, toPath]) {
    const problem = validatePath(path);
    if (problem !== null) throw new InvocationError(`${lineText(path)} is not a path: ${problem}`);
  }
  const open = async (target: Target) => {
    const client = await target.connect();
    const tree = ClientTree.of(client, target, { target, openScratch: context.openScratch });
    return { client, tree, connectString: target.connectString };
  };
  const target = await context.openTarget(args, serversOption(from.servers));
  const source = await open(target);
  const isShared = !hasSecondTarget(args) && from.servers === to.servers;
  const destination = isShared
    ? source
    : await open(await openSecondTarget(to.servers, target, args, context));
  if (isReserved(toPath, destination)) {
    throw new InvocationError(
      `cannot write ${lineText(toPath)}: /zookeeper belongs to the server; name another path`,
    );
  }
  return { source: { ...source, path: from.path }, destination: { ...destination, path: toPath } };
}

/**
 * Returns whether the destination is the source, or lies in it. Different addresses and chroots can
 * name one znode, so two sessions compare zxid and time of its creation.
 */
export async function overlapOf({
  source,
  destination,
}: CopyEnds): Promise<'same' | 'inside' | null> {
  if (source.client === destination.client) {
    if (!isBelow(destination.path, source.path)) return null;
    return destination.path === source.path ? 'same' : 'inside';
  }
  await destination.client.sync('/');
  // A session cannot read above its chroot, so its root is looked for in the source.
  const [outer, inner] = [chrootOf(source), chrootOf(destination)];
  const top = source.path === '/' ? outer : outer + source.path;
  if (inner.startsWith(`${top}/`)) {
    const root = { ...source, path: inner.slice(outer.length) };
    return (await overlapOf({ source: root, destination })) && 'inside';
  }
  const stat = await statOf(source.client, source.path);
  if (stat === null) return null;
  if (stat.ctimeMs === 0) {
    // The roots of all ensembles have the same Stat, so a child has to tell them apart.
    const path = `/${destination.path.split('/')[1]}`;
    if (source.path !== '/' || path === '/') return null;
    return (await overlapOf({ source: { ...source, path }, destination })) && 'inside';
  }
  for (let path = destination.path; ; path = parentPath(path)) {
    const other = await statOf(destination.client, path);
    // One multi can create several znodes.
    const canBeSame = path === '/' || source.path === '/' || nameOf(path) === nameOf(source.path);
    if (canBeSame && other?.ctimeMs === stat.ctimeMs && equalInt64(other.czxid, stat.czxid)) {
      return path === destination.path ? 'same' : 'inside';
    }
    if (path === '/') return null;
  }
}

/** Resolves with null if the znode is missing or may not be read. */
function statOf(client: OkapiClient, path: string): Promise<NodeStat | null> {
  return client.exists(path).catch(nullIf(ErrorCode.NOAUTH));
}

/** @throws ZkError if the top of the source cannot be read */
export async function openSource(
  end: CopyEnd,
  { isRecursive }: { readonly isRecursive: boolean },
): Promise<CopySource> {
  await end.tree.sync();
  await readNode(end.tree, end.path, 'stat');
  return new CopySource(requestOn(end.tree), end.path, { isRecursive, chroot: chrootOf(end) });
}
