/** The reads about a session and its connection. */
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { writeClientInfo } from '../../../../protocol/generated/data.ts';
import { readGetEphemeralsRequest, readSyncRequest } from '../../../../protocol/generated/proto.ts';
import type { ReadContext } from './read-context.ts';

/**
 * Writes the reply to a sync, which repeats the path. `RequestPipeline` calls it after the
 * session's earlier writes and, in an ensemble, after the leader has confirmed the sync.
 */
export function sync(read: ReadContext): ErrorCode {
  read.writer.writeString(readSyncRequest(read.reader).path);
  return ErrorCode.OK;
}

export function ping(): ErrorCode {
  return ErrorCode.OK;
}

/** Executes whoAmI, which lists the identities of the connection without their secrets. */
export function whoAmI(read: ReadContext): ErrorCode {
  read.writer.writeCount(read.ids.length);
  for (const { scheme, id } of read.ids) {
    const user = read.access.provider(scheme)?.userName(id ?? '') ?? '';
    writeClientInfo(read.writer, { authScheme: scheme, user });
  }
  return ErrorCode.OK;
}

/**
 * Executes getEphemerals, which lists the ephemeral nodes of the client's session whose paths start
 * with a prefix. A blank prefix or `/` selects all of them.
 */
export function getEphemerals(read: ReadContext): ErrorCode {
  const prefix = readGetEphemeralsRequest(read.reader).prefixPath ?? '';
  const own = read.tree.ephemeralPaths(read.session.id);
  const trimmed = trimLikeJava(prefix);
  const all = trimmed === '' || trimmed === '/';
  const paths = all ? own : own.filter((path) => path.startsWith(prefix));
  read.writer.writeCount(paths.length);
  for (const path of paths) read.writer.writeString(path);
  return ErrorCode.OK;
}

const SPACE = 0x20;

/** Removes leading and trailing characters up to U+0020 and no others, as Java's `trim` does. */
function trimLikeJava(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && text.charCodeAt(start) <= SPACE) start += 1;
  while (start < end && text.charCodeAt(end - 1) <= SPACE) end -= 1;
  return text.slice(start, end);
}
