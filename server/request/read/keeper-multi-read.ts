import type { JuteReader } from 'jute-ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { readMultiHeader, writeErrorResponse } from '../../../protocol/generated/proto.ts';
import { writeMultiEnd, writeMultiResultHeader } from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { STAT_BYTES } from '../../../storage/tree/memory/stat-layout.ts';
import { exists } from './exists.ts';
import { filteredList, listWithStatAndData } from './filtered-list.ts';
import { getChildren, getChildren2 } from './get-children.ts';
import { getData } from './get-data.ts';
import { withKeeperTree } from './keeper-reads.ts';
import { listRecursive } from './list-recursive.ts';
import { multiRead } from './multi-read.ts';
import type { ReadContext } from './read-context.ts';

type Part = {
  readonly answer: (read: ReadContext) => ErrorCode;
  /** Length of its request after the path. */
  readonly tailBytes: number;
  /** Bytes of its result that are neither data nor names. */
  readonly fixedBytes: number;
};

const LENGTH_BYTES = 4;

function part(answer: Part['answer'], tailBytes: number, fixedBytes: number): Part {
  return { answer: withKeeperTree(answer), tailBytes, fixedBytes };
}

const PARTS: ReadonlyMap<number, Part> = new Map([
  [OpCode.exists, part(exists, 1, STAT_BYTES)],
  [OpCode.getData, part(getData, 1, LENGTH_BYTES + STAT_BYTES)],
  [OpCode.getChildren, part(getChildren, 1, LENGTH_BYTES)],
  [OpCode.getChildren2, part(getChildren2, 1, LENGTH_BYTES + STAT_BYTES)],
  [OpCode.filteredList, part(filteredList, 2, LENGTH_BYTES + STAT_BYTES)],
  [OpCode.listWithStatAndData, part(listWithStatAndData, 4, 3 * LENGTH_BYTES + STAT_BYTES)],
  [OpCode.listRecursive, part(listRecursive, 4, LENGTH_BYTES)],
]);

/**
 * Executes multiRead on a server with `clickhouse.enabled`. It takes more kinds of reads than that
 * of Apache ZooKeeper, and sets their watches. Results and limits have the same form.
 *
 * deviates: Keeper gives a failed read a header with its type, and no body. ClickHouse also accepts
 * Apache's form, which other clients need.
 */
export function keeperMultiRead(read: ReadContext): ErrorCode {
  const { reader, writer, budget } = read;
  const first = reader.offset;
  const count = countParts(reader);
  reader.offset = first;
  if (count === null) return multiRead(read);
  if (count > (read.multiRead.maxOps ?? Infinity)) return ErrorCode.BADARGUMENTS;
  for (let i = 0; i < count && !budget.isExceeded; i++) {
    const { type } = readMultiHeader(reader);
    const { answer, fixedBytes } = PARTS.get(type)!;
    const start = writer.offset;
    writeMultiResultHeader(writer, type, ErrorCode.OK);
    const bodyStart = writer.offset;
    const leftBytes = budget.leftBytes;
    const err = answer(read);
    // Some lists have counted their bytes before they wrote them.
    const countedBytes = leftBytes - budget.leftBytes;
    if (err === ErrorCode.OK)
      budget.spend(0, writer.offset - bodyStart - fixedBytes - countedBytes);
    if (err !== ErrorCode.OK || budget.isExceeded) writer.offset = start;
    if (err === ErrorCode.OK || budget.isExceeded) continue;
    writeMultiResultHeader(writer, OpCode.error, err);
    writeErrorResponse(writer, { err });
  }
  writeMultiEnd(writer);
  return budget.isExceeded ? ErrorCode.BADARGUMENTS : ErrorCode.OK;
}

/**
 * Returns the number of reads; null if there is anything else, which Apache's multiRead rejects.
 *
 * @throws JuteError if the request ends early
 */
function countParts(reader: JuteReader): number | null {
  for (let count = 0; ; count++) {
    const { type, done } = readMultiHeader(reader);
    if (done) return count;
    const tailBytes = PARTS.get(type)?.tailBytes;
    if (tailBytes === undefined || reader.skipBuffer() < 0) return null;
    for (let i = 0; i < tailBytes; i++) reader.readByte();
  }
}
