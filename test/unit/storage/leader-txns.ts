import type { Int64 } from 'jute-ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { int64Key } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { parentPath } from '../../../protocol/path.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { COUNTER_CHILD } from '../../../protocol/raising.ts';
import type { Database } from '../../../storage/database.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { MultiOp, Txn } from '../../../storage/txn/txn-codec.ts';
import type { Random } from '../../support/random.ts';
import { pathsOf } from './checkpoint-fixtures.ts';
import { isDeletable, SESSIONS } from './random-txns.ts';
import * as make from './tree-txns.ts';

/**
 * Returns a random txn as a leader proposes it: it does not create existing nodes or delete nodes
 * with children, and it contains the new counters of the parent. Only for such txns does a replay
 * over a later state give the right result.
 */
export function leaderTxn(random: Random, zxid: number, database: Database): Txn {
  const open = SESSIONS.filter((session) => database.sessions.has(int64Key(session)));
  const closed = SESSIONS.filter((session) => !open.includes(session));
  const kind = random.fraction();
  if (open.length === 0 || (kind < 0.04 && closed.length > 0)) {
    const body = { timeOut: 4000 + random.below(4) * 1000 };
    return make.txn(zxid, { type: OpCode.createSession, body }, random.pick(closed));
  }
  const session = random.pick(open);
  if (kind < 0.08) {
    // Without the list (before 3.6) a parent may not be updated for an ephemeral that no longer
    // existed when the parent was written.
    const paths = database.tree.ephemeralPaths(session);
    return make.txn(zxid, make.closeSession(paths), session);
  }
  if (kind < 0.1) return make.txn(zxid, make.error(-101), session);
  const { tree } = database;
  if (kind < 0.2) {
    const ops = Array.from({ length: 1 + random.below(4) }, () => leaderOp(random, zxid, tree));
    const parts = apart(ops).flatMap((op) => (zxid % 2 === 0 ? withJumps(op, tree) : op));
    return make.txn(zxid, make.multi(...parts), session);
  }
  if (kind < 0.3) {
    const path = random.pick(pathsOf(tree));
    const acl = random.pick([OPEN_ACL_UNSAFE, make.READ_ONLY, aclOf(random)]);
    return make.txn(
      zxid,
      make.setAcl(path, acl, tree.aversion(tree.find(path)) + 1 + (zxid % 3)),
      session,
    );
  }
  return make.txn(zxid, leaderOp(random, zxid, tree), session);
}

function leaderOp(random: Random, zxid: number, tree: DataTree): MultiOp {
  const paths = pathsOf(tree);
  const kind = random.fraction();
  if (kind < 0.25) {
    const path = random.pick(paths);
    const data = Buffer.alloc(random.below(60), random.below(256));
    return make.setData(
      path,
      random.fraction() < 0.1 ? null : data,
      tree.version(tree.find(path)) + 1,
    );
  }
  if (kind < 0.5) {
    const leaves = paths.filter(
      (path) => isDeletable(path) && tree.childCount(tree.find(path)) === 0,
    );
    if (leaves.length > 0) return make.remove(random.pick(leaves));
  }
  const parent = random.pick(paths.filter((path) => mayHaveChildren(tree, path)));
  const parentCVersion = tree.cversion(tree.find(parent)) + 1;
  // There are few names, so that deleted nodes are created again.
  const names = ['a', 'b', 'é', `n${zxid}`].filter((name) => tree.find(join(parent, name)) < 0);
  const path = join(parent, random.pick(names));
  const fields = {
    data: Buffer.from(`${zxid}`),
    acl: random.fraction() < 0.3 ? aclOf(random) : OPEN_ACL_UNSAFE,
    ephemeral: random.fraction() < 0.3,
    parentCVersion,
  };
  const created = random.pick([
    make.create(path, fields),
    make.create2(path, fields),
    make.createContainer(path),
    make.createTtl(path, 1 + random.below(1e6)),
  ]);
  return { ...created, body: { ...created.body, parentCVersion } } as MultiOp;
}

/** Returns an operation as a raisingMulti logs it, with jumps of the version and the counter. */
function withJumps(op: MultiOp, tree: DataTree): MultiOp[] {
  if (op.type === OpCode.delete) return [op];
  const { path, data } = op.body as { readonly path: string; readonly data: Uint8Array | null };
  const child = join(path, COUNTER_CHILD);
  const raise = (parentCVersion: number): MultiOp[] => [
    make.create(child, { parentCVersion }),
    make.remove(child),
  ];
  if (op.type !== OpCode.setData) {
    const created = [
      { ...op, body: { ...op.body, data: null } } as MultiOp,
      make.setData(path, data, 40),
    ];
    return 'ephemeral' in op.body && op.body.ephemeral ? created : [...created, ...raise(500)];
  }
  const { version } = op.body;
  return [
    { type: OpCode.check, body: { path, version } },
    make.setData(path, data, version + 70),
    ...(mayHaveChildren(tree, path) ? raise(tree.cversion(tree.find(path)) + 900) : []),
  ];
}

/**
 * Returns operations that do not affect each other. A leader would take the earlier ones into
 * account.
 */
function apart(ops: readonly MultiOp[]): MultiOp[] {
  const touched = new Set<string>();
  return ops.filter((op) => {
    const { path } = op.body as { readonly path: string };
    const places = [path, parentPath(path)];
    if (places.some((place) => touched.has(place))) return false;
    for (const place of places) touched.add(place);
    return true;
  });
}

function mayHaveChildren(tree: DataTree, path: string): boolean {
  const { hi, lo }: Int64 = tree.ephemeralOwner(tree.find(path));
  const isOfASession = (hi !== 0 || lo !== 0) && !SPECIAL_OWNERS.has(hi >>> 24);
  return !isOfASession;
}

/** First bytes of the owners of containers and TTL nodes. */
const SPECIAL_OWNERS: ReadonlySet<number> = new Set([0x80, 0xff]);

function aclOf(random: Random): readonly ACL[] {
  return [{ perms: 31, id: { scheme: 'digest', id: `user-${random.below(30)}:x` } }];
}

function join(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}
