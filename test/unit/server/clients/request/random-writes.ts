/** Random writes of every kind that a client may send. Many of them are rejected. */
import { OpCode } from '../../../../../protocol/op-code.ts';
import { Random } from '../../../../support/random.ts';
import { drawNames, drawValueBytes } from '../../../../support/shapes.ts';
import {
  check,
  create,
  createTtl,
  multi,
  type Operation,
  remove,
  setAcl,
  setData,
} from '../../../../support/vectors/requests.ts';
import { READ_ONLY_ACL } from './write/prepare-fixture.ts';

/** Many writes are sent together, and several of them share a request. */
const MAX_VALUE_BYTES = 8192;

/** The two longest of many names. */
const [X, Z] = drawNames(new Random(1), 50).sort(
  (a, b) => Buffer.byteLength(b) - Buffer.byteLength(a),
);

/** Paths of the writes. They are few, so that writes often conflict. */
export const PATHS: readonly string[] = [
  '/a',
  '/b',
  `/a/${X}`,
  '/a/y',
  `/a/${X}/1`,
  `/b/${Z}`,
  '/zookeeper/q',
  '/zookeeper/q/1',
  '/zookeeper/q/2',
  '/missing/child',
];

const { createContainer, create2 } = OpCode;

/** Returns one write, a multi or an invalid body. */
export function randomWrite(random: Random): Operation {
  const roll = random.below(100);
  if (roll < 20) {
    const parts = Array.from({ length: random.below(5) }, () => randomPart(random));
    return multi(OpCode.multi, parts);
  }
  if (roll < 23) return { op: random.pick([1, 2, 5, 7, 14]), write: (w) => w.writeInt(-5) };
  return randomSingle(random);
}

/** Returns an operation that may be part of a multi. */
function randomPart(random: Random): Operation {
  for (;;) {
    if (random.chance(20)) return check(random.pick(PATHS), random.pick([-1, 0, 1]));
    const part = randomSingle(random);
    if (part.op !== OpCode.setACL) return part;
  }
}

function randomSingle(random: Random): Operation {
  const path = random.pick(PATHS);
  const data = random.chance(25) ? null : 'x'.repeat(drawValueBytes(random, MAX_VALUE_BYTES));
  const version = random.pick([-1, -1, 0, 1]);
  switch (random.below(8)) {
    case 0:
    case 1:
      return create(path, { data, flags: random.below(5), op: random.pick([1, create2]) });
    case 2:
      return create(path, { data, flags: random.below(5), op: createContainer });
    case 3:
      return createTtl(path, random.between(-1, 3), random.pick([0, 5, 5, 6]));
    case 4:
    case 5:
      return remove(path, version);
    case 6:
      return setData(path, data, version);
    default:
      return setAcl(path, random.chance(10) ? [] : READ_ONLY_ACL, version);
  }
}
