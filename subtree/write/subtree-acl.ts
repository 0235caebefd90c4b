import { ACL_REMEDY } from '../../lib/text/acl-remedy.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL, Stat } from '../../protocol/generated/data.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import { ZOOKEEPER_PATH } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { ApiError } from '../api/api-error.ts';
import { toApiStat, toHex } from '../api/api-json.ts';
import type { ApiChanged } from '../api/tree-types.ts';
import { aclBytes, readOne, type TreeRequest, walkTree } from '../tree/tree-walk.ts';
import { divided, IN_FLIGHT } from './multis.ts';
import { afterPart, refusalError } from './write-refusal.ts';

export type SubtreeAcl = {
  readonly path: string;
  readonly acl: readonly ACL[];
  /** The `aversion` and `czxid` that the top must have; by default any. */
  readonly version?: number;
  readonly czxid?: Zxid | null;
  /** Limits for the descendants, and for the characters of their paths; by default none. */
  readonly limits?: { readonly count: number; readonly characters: number };
  /** Whether `/zookeeper` is an ordinary znode, and not the server's. Default: false. */
  readonly hasChroot?: boolean;
};

/** Bytes of ACLs in flight. */
const ROUND_BYTES = 1 << 20;

/**
 * Gives one ACL to a znode and to the descendants that it has when they are listed. Below `/`, it
 * spares the server's znodes. A multi cannot set an ACL, so each znode is a transaction.
 *
 * @throws ApiError; `details.applied` counts the znodes that are known to be changed
 */
export async function setSubtreeAcl(request: TreeRequest, change: SubtreeAcl): Promise<ApiChanged> {
  const { tree } = request;
  const { path, acl, version = -1, czxid = null } = change;
  const refusal = (at: string, code: number): Promise<ApiError> =>
    refusalError(tree, { kind: 'setAcl', path: at }, code, 0);
  await tree.sync();
  // The new ACL can forbid listing.
  const descendants = await listDescendants(request, change);
  const roundCount = Math.min(IN_FLIGHT, Math.ceil(ROUND_BYTES / aclBytes(acl)));
  request.signal.throwIfAborted();
  return tree.write(async (session) => {
    if (czxid !== null && !equalInt64(czxid, (await readOne(tree, path, 'stat')).stat.czxid)) {
      throw await refusal(path, ErrorCode.BADVERSION);
    }
    /** The first and the last transaction. */
    const done: Zxid[] = [];
    let count = 0;
    let stat: Stat | null = null;
    const set = async (at: string): Promise<void> => {
      const outcome = await session.setAcl(at, acl, at === path ? version : -1);
      if (outcome.kind === 'done') {
        done[Math.min(count++, 1)] = outcome.zxid;
        if (at === path) stat = outcome.results[0]!.stat;
      } else if (at === path || outcome.code !== ErrorCode.NONODE)
        throw await refusal(at, outcome.code);
    };
    // Children come first, so that a repetition can still list the others. A top with a version
    // comes before them, so that its conflict changes nothing.
    const rounds = divided(descendants.reverse(), () => 1, roundCount);
    for (const round of version === -1 ? [...rounds, [path]] : [[path], ...rounds]) {
      const settled = await Promise.allSettled(round.map(set));
      for (const it of settled) if (it.status === 'rejected') throw afterPart(it.reason, count);
    }
    return {
      results: [{ path, stat: toApiStat(stat!), count }],
      transactions: count,
      session: toHex(session.id),
      firstZxid: toHex(done[0]!),
      lastZxid: toHex(done.at(-1)!),
    };
  });
}

async function listDescendants(request: TreeRequest, change: SubtreeAcl): Promise<string[]> {
  const { path: top, limits, hasChroot = false } = change;
  const failure = `no ACL in ${top} was set`;
  const paths: string[] = [];
  let characters = 0;
  for await (const batch of walkTree(request, { path: top, parts: 'stat' })) {
    for (const { path, entry } of batch) {
      if (top === '/' && !hasChroot && isBelow(path, ZOOKEEPER_PATH)) continue;
      if (entry === 'denied') {
        throw new ApiError('NO_AUTH', `${failure}: ${path} may not be read`, ACL_REMEDY);
      }
      if (path !== top) paths.push(path);
      characters += path.length;
    }
    if (limits !== undefined && (paths.length > limits.count || characters > limits.characters)) {
      throw new ApiError(
        'TOO_LARGE',
        `${failure}: the subtree is too large for a request`,
        'use okapi acl -R --set',
      );
    }
  }
  return paths;
}
