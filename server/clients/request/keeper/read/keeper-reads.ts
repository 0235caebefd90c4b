/** How the reads of a server with `clickhouse.enabled` find `/keeper`. */
import type { JuteReader } from 'jute-ts';
import { readInt32 } from '../../../../../lib/int32.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import {
  API_VERSION_PATH,
  AVAILABILITY_ZONE_PATH,
  FEATURE_FLAGS_PATH,
  isKeeperPath,
  KEEPER_PATH,
  MAX_REQUEST_SIZE_PATH,
} from '../../../../../protocol/keeper.ts';
import type { DataTree } from '../../../../../storage/tree/data-tree.ts';
import type { ReadableNodes } from '../../read/node-read.ts';
import type { KeeperReads, ReadContext } from '../../read/read-context.ts';
import { getData } from '../../read/simple-reads.ts';

type Answer = (read: ReadContext) => ErrorCode;

const OWN_PATHS: readonly string[] = [
  FEATURE_FLAGS_PATH,
  API_VERSION_PATH,
  MAX_REQUEST_SIZE_PATH,
  AVAILABILITY_ZONE_PATH,
];

const KEEPER_BYTES: Buffer = Buffer.from(KEEPER_PATH);

/**
 * Returns the tree with the server's own `/keeper` if the path at `reader` is in it; else null.
 * If a `/keeper` is stored, reads show that instead, so that it can be exported and removed.
 */
export function ownTreeOf(
  reader: JuteReader,
  data: ReadableNodes,
  keeper: KeeperReads | null,
): DataTree | null {
  if (keeperPathOf(reader) === null || data.findBytes(KEEPER_BYTES, 0, KEEPER_BYTES.length) >= 0)
    return null;
  return keeper?.tree ?? null;
}

/** Returns a read of one path that also finds the server's own `/keeper`. */
export function withKeeperTree(answer: Answer): Answer {
  return (read) => {
    const own = ownTreeOf(read.reader, read.tree, read.keeper);
    return own === null ? answer(read) : answerOn(own, read, answer);
  };
}

const getAnyData: Answer = withKeeperTree(getData);

/**
 * Executes a getData that is not part of a multiRead. ClickHouse learns by it which requests it may
 * send, so no stored znode must answer for the server.
 */
export function getDataOrFeatures(read: ReadContext): ErrorCode {
  const path = keeperPathOf(read.reader);
  const { keeper } = read;
  if (path === null) return getData(read);
  if (keeper === null || !OWN_PATHS.includes(path)) return getAnyData(read);
  keeper.onAsked(read.watcher, path);
  return keeper.tree === null ? ErrorCode.NONODE : answerOn(keeper.tree, read, getData);
}

/** Returns the path with which the request begins, if that is at or below `/keeper`; else null. */
function keeperPathOf({ buffer, offset, remaining }: JuteReader): string | null {
  const length = remaining < 4 ? -1 : readInt32(buffer, offset);
  if (length > remaining - 4 || !isKeeperPath(buffer, offset + 4, length)) return null;
  return buffer.toString('utf8', offset + 4, offset + 4 + length);
}

function answerOn(tree: DataTree, read: ReadContext, answer: Answer): ErrorCode {
  const data = read.tree;
  read.tree = tree;
  try {
    return answer(read);
  } finally {
    read.tree = data;
  }
}
