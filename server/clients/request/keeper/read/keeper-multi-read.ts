import type { JuteReader } from 'jute-ts';
import { readInt32 } from '../../../../../lib/int32.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { readMultiHeader, writeErrorResponse } from '../../../../../protocol/generated/proto.ts';
import { MalformedRequestError } from '../../../../../protocol/malformed-request-error.ts';
import {
  MULTI_HEADER_BYTES,
  READ_TAIL_BYTES,
  writeMultiEnd,
  writeMultiResultHeader,
} from '../../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { TurnBudget } from '../../../../turn-budgets.ts';
import { exists, getData } from '../../read/simple-reads.ts';
import { filteredList, listRecursive } from './keeper-lists.ts';
import type { ListRead } from './list-read.ts';

/** Largest number of reads. Their form is checked in one turn. ClickHouse inserts blocks of 2²⁰. */
const MAX_READS = 1 << 20;
/** Limits of a request that sets watches. They are all set in one turn. */
const MAX_WATCHES = 25_000;
const MAX_WATCHING_BYTES = 2 << 20;

/**
 * Executes multiRead on a server with `clickhouse.enabled`. It takes more kinds of reads than that
 * of Apache ZooKeeper, and sets their watches.
 *
 * A failed read has two forms, and no client reads both: Apache's has the type −1 and repeats the
 * error, and Keeper's has the type of the read and no body. Keeper's is for a client that has read
 * the feature flags, or that sends a read which Apache's multiRead lacks.
 */
export function* keeperMultiRead(read: ListRead): Generator<void, ErrorCode> {
  const { reader, writer, context } = read;
  const { count, watchCount, isApaches } = summarize(reader);
  const watchesTooMuch = watchCount > (reader.remaining > MAX_WATCHING_BYTES ? 0 : MAX_WATCHES);
  if (count > Math.min(context.config.multiRead.maxOps ?? MAX_READS, MAX_READS) || watchesTooMuch) {
    context.keeper?.onLongList(context.session, '', 'too many', read.requestBytes);
    return ErrorCode.BADARGUMENTS;
  }
  read.hasWatches = watchCount === 0;
  const hasKeepersForm = !isApaches || context.keeper?.hasFlags(context.watcher) === true;
  for (let i = 0; i < count; i++) {
    const { type } = readMultiHeader(reader);
    read.part = { type, offset: reader.offset };
    const start = read.mark();
    writeMultiResultHeader(writer, type, ErrorCode.OK);
    let err: ErrorCode;
    if (type === OpCode.exists) err = exists(read);
    else if (type === OpCode.getData) err = getData(read);
    else err = yield* (type === OpCode.listRecursive ? listRecursive : filteredList)(read);
    if (read.isTooLong) return ErrorCode.BADARGUMENTS;
    if (err !== ErrorCode.OK) {
      read.rewind(start);
      writeMultiResultHeader(writer, hasKeepersForm ? type : OpCode.error, err);
      if (!hasKeepersForm) writeErrorResponse(writer, { err });
    }
    read.visitedCount += TurnBudget.LIST_PART_NODES;
    if (read.isDue(Math.max(writer.offset - start.offset, 0))) yield;
  }
  writeMultiEnd(writer);
  return ErrorCode.OK;
}

/**
 * Sets the watches of the read in progress and of those after it. Called before the tree can
 * change, if a request takes further turns: a watch must report every change after its moment.
 * A list that then fails at a child without READ has left a watch, whose event a client ignores.
 */
export function setWatchesAhead(read: ListRead): void {
  if (read.hasWatches) return;
  const { reader, tree } = read;
  const { offset } = reader;
  reader.offset = read.part.offset;
  for (let { type } = read.part; ;) {
    const start = reader.offset;
    reader.skipBuffer();
    const next = reader.offset + READ_TAIL_BYTES.get(type)!;
    if (type !== OpCode.listRecursive && reader.readBool()) {
      reader.offset = start;
      const node = read.readNode('path');
      const isData = type === OpCode.exists || type === OpCode.getData;
      if (node < 0 ? type === OpCode.exists && !read.pathHasNul : read.mayRead(node)) {
        read.watch(isData ? 'data' : 'children');
      }
    }
    reader.offset = next;
    const header = read.type === OpCode.multiRead ? readMultiHeader(reader) : null;
    if (header === null || header.done) break;
    type = header.type;
  }
  read.hasWatches = true;
  // The read in progress goes on with its own path.
  reader.offset = read.part.offset;
  read.readNode('path');
  read.tree = tree;
  reader.offset = offset;
}

/** What a multiRead contains. */
type MultiReadSummary = {
  readonly count: number;
  readonly watchCount: number;
  readonly isApaches: boolean;
};

/**
 * Checks the form of the reads, up to one more than MAX_READS, without moving the reader.
 *
 * @throws MalformedRequestError
 */
function summarize({ buffer, offset, end, maxBufferBytes }: JuteReader): MultiReadSummary {
  let watchCount = 0;
  let isApaches = true;
  for (let at = offset, count = 0; at + MULTI_HEADER_BYTES <= end; count++) {
    if (buffer[at + 4] !== 0 || count > MAX_READS) return { count, watchCount, isApaches };
    const type = readInt32(buffer, at);
    const tailBytes = READ_TAIL_BYTES.get(type);
    if (tailBytes === undefined)
      throw new MalformedRequestError(`operation of type ${type} can't be part of a multiRead`);
    at += MULTI_HEADER_BYTES + 4;
    const pathBytes = at > end ? 0 : readInt32(buffer, at - 4);
    if (pathBytes < 0 || pathBytes > maxBufferBytes)
      throw new MalformedRequestError(`a path has the length ${pathBytes}`);
    at += pathBytes;
    if (type !== OpCode.listRecursive && at < end && buffer[at] !== 0) watchCount += 1;
    if (type !== OpCode.getData && type !== OpCode.getChildren) isApaches = false;
    at += tailBytes;
  }
  throw new MalformedRequestError('a multiRead ends before its last header');
}
