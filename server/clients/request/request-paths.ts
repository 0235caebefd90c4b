/** Finds the paths in the body of a request, `buffer[start, end)`, for logs and reports. */
import { JuteError, JuteReader } from 'jute-ts';
import { isCreateMode, isSequential } from '../../../protocol/create-mode.ts';
import { readMultiHeader } from '../../../protocol/generated/proto.ts';
import { MultiRequestError, multiWrites, READ_TAIL_BYTES } from '../../../protocol/multi-codec.ts';
import { isMulti, OpCode } from '../../../protocol/op-code.ts';
import { isCreate } from '../../../protocol/write-request.ts';

/** Operations whose requests do not begin with a path. */
const WITHOUT_PATH: ReadonlySet<number> = new Set([
  OpCode.multi,
  OpCode.multiRead,
  OpCode.raisingMulti,
  OpCode.keeperMulti,
  OpCode.getLifetimes,
  OpCode.setWatches,
  OpCode.setWatches2,
  OpCode.ping,
  OpCode.closeSession,
  OpCode.createSession,
  OpCode.reconfig,
  OpCode.whoAmI,
]);

/** A longer path is cut, so that logs and reports stay small. */
const MAX_PATH_BYTES = 1024;
/** Only this many operations of a multi are decoded again, which bounds the time. */
const MAX_DECODED_OPS = 1000;

/** Returns the path of a request; null if the operation has none, or the request is malformed. */
export function pathOfRequest(
  type: number,
  buffer: Buffer,
  start: number,
  end: number,
): string | null {
  if (WITHOUT_PATH.has(type) || end - start < 4) return null;
  const length = buffer.readInt32BE(start);
  if (length <= 0 || length > end - start - 4) return null;
  return buffer.toString('utf8', start + 4, start + 4 + Math.min(length, MAX_PATH_BYTES));
}

/** `maxCount` paths at most are chosen from a multi, with `random`, which returns less than 1. */
type Choice = { readonly maxCount: number; readonly random: () => number };

/** Returns the znodes that a request puts load on. A malformed multi has those before the error. */
export function loadedPaths(
  type: number,
  buffer: Buffer,
  start: number,
  end: number,
  { maxCount, random }: Choice,
): string[] {
  const pathAt = (at: number, flags: number): string[] => {
    let path = pathOfRequest(OpCode.check, buffer, at, end);
    if (path === null) return [];
    // The path of a sequential create names no znode, and neither does a name that was cut.
    const isPrefix = isCreateMode(flags) && isSequential(flags);
    if (isPrefix || buffer.readInt32BE(at) > MAX_PATH_BYTES) {
      path = path.slice(0, Math.max(1, path.lastIndexOf('/')));
    }
    return [path];
  };
  if (!isMulti(type) && type !== OpCode.multiRead) {
    if (WITHOUT_PATH.has(type)) return [];
    // The flags end a create, but for the TTL.
    const flagsAt = end - (type === OpCode.createTTL ? 12 : 4);
    return pathAt(start, isCreate(type) && flagsAt > start ? buffer.readInt32BE(flagsAt) : 0);
  }
  const chosen: (readonly [at: number, flags: number])[] = [];
  let count = 0;
  try {
    for (const op of operationsOf(type, new JuteReader().reset(buffer, start, end))) {
      // Reservoir sampling gives each operation the same chance.
      const place = count < maxCount ? count : Math.floor(random() * (count + 1));
      if (place < maxCount) chosen[place] = op;
      if (++count === MAX_DECODED_OPS) break;
    }
  } catch (error) {
    if (!(error instanceof JuteError || error instanceof MultiRequestError)) throw error;
  }
  return chosen.flatMap(([at, flags]) => pathAt(at, flags));
}

/** Yields where the path of each operation is, with its create mode. */
function* operationsOf(type: number, reader: JuteReader): Generator<[at: number, flags: number]> {
  if (type !== OpCode.multiRead) {
    for (const { pathAt, flags } of multiWrites(reader, type)) yield [pathAt - 4, flags];
    return;
  }
  for (let op = readMultiHeader(reader); !op.done; op = readMultiHeader(reader)) {
    const tailBytes = READ_TAIL_BYTES.get(op.type);
    if (tailBytes === undefined) return;
    yield [reader.offset, 0];
    reader.skipBuffer();
    reader.offset += Math.min(tailBytes, reader.remaining);
  }
}
