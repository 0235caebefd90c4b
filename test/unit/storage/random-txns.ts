import type { Int64 } from 'jute-ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import type { MultiOp, Txn } from '../../../storage/txn/txn-codec.ts';
import type { Random } from '../../support/random.ts';
import {
  drawName,
  drawPath,
  drawValueBytes,
  MAX_VALUE_BYTES,
  pathsDownTo,
} from '../../support/shapes.ts';
import * as make from './tree-txns.ts';

/** The sessions of the txns. */
export const SESSIONS: readonly Int64[] = [1, 2, 3].map((lo) => ({ hi: 0x0100_0000, lo }));
const ACLS: readonly (readonly ACL[] | null)[] = [
  null,
  OPEN_ACL_UNSAFE,
  make.READ_ONLY,
  [],
  [{ perms: 31, id: { scheme: 'digest', id: 'ann:x' } }],
];
/** Half of the names are these, so that paths are used again. */
const COMMON_NAMES = ['a', 'b', 'c', 'a-b', 'ab', 'é', 'ключ', 'ключи'];

/**
 * Returns a txn on `paths`, which are the existing ones. Most txns are valid. Some occur only in a
 * replay: creates of existing nodes, deletes of parents.
 */
export function randomTxn(
  random: Random,
  zxid: number,
  paths: readonly string[],
  sessions: readonly Int64[] = SESSIONS,
  maxValueBytes: number = MAX_VALUE_BYTES,
): Txn {
  const session = random.pick(sessions);
  const kind = random.fraction();
  // A replay applies earlier zxids, which must not decrease those of a parent.
  const at = random.fraction() < 0.05 ? random.below(zxid) : zxid;
  if (kind < 0.02) {
    const listed = random.fraction() < 0.5 ? [random.pick(paths), '/not/there'] : null;
    return make.txn(
      at,
      make.closeSession(listed?.filter((path) => isDeletable(path)) ?? null),
      session,
    );
  }
  if (kind < 0.1) {
    return make.txn(at, make.setAcl(random.pick(paths), random.pick(ACLS), zxid), session);
  }
  if (kind < 0.11) {
    const ops = pathsDownTo(drawPath(random)).map((path) => make.create(path));
    return make.txn(at, make.multi(...ops), session);
  }
  if (kind < 0.2) {
    const ops = Array.from({ length: random.below(5) }, () =>
      randomOp(random, zxid, paths, maxValueBytes),
    );
    if (random.fraction() < 0.3) ops.push(make.error(-101));
    return make.txn(at, make.multi(...ops), session);
  }
  return make.txn(at, randomOp(random, zxid, paths, maxValueBytes), session);
}

function randomOp(
  random: Random,
  version: number,
  paths: readonly string[],
  maxValueBytes: number,
): MultiOp {
  const path = random.pick(paths);
  const parent = path === '/' ? '' : path;
  const child = `${parent}/${random.chance(50) ? random.pick(COMMON_NAMES) : drawName(random)}`;
  const kind = random.fraction();
  if (kind < 0.4) {
    const fields = {
      data: randomData(random, maxValueBytes),
      acl: random.pick(ACLS),
      ephemeral: random.fraction() < 0.3,
      parentCVersion: random.fraction() < 0.3 ? random.below(40) : -1,
    };
    return random.fraction() < 0.5 ? make.create(child, fields) : make.create2(child, fields);
  }
  if (kind < 0.45) return make.createContainer(child);
  if (kind < 0.5) return make.createTtl(child, 1 + random.below(1e9));
  if (kind < 0.75) return make.setData(path, randomData(random, maxValueBytes), version);
  if (kind < 0.8) return make.remove(`${parent}/not-there`);
  return make.remove(isDeletable(path) ? path : '/not-there');
}

export function isDeletable(path: string): boolean {
  return path !== '/' && !path.startsWith('/zookeeper');
}

function randomData(random: Random, maxValueBytes: number): Buffer | null {
  if (random.chance(10)) return null;
  const bytes = drawValueBytes(random, maxValueBytes);
  // The data has no zeros: in the last entry of a log, damage next to a sector of zeros cannot be
  // distinguished from a torn write (examineTail).
  return Buffer.alloc(bytes, 1 + random.below(255));
}
