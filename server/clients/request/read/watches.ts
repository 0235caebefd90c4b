import { ErrorCode } from '../../../../protocol/error-code.ts';
import {
  readAddWatchRequest,
  readCheckWatchesRequest,
  readRemoveWatchesRequest,
  readSetWatches,
  readSetWatches2,
} from '../../../../protocol/generated/proto.ts';
import { MalformedRequestError } from '../../../../protocol/malformed-request-error.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { AddWatchMode, isWatcherType } from '../../../../protocol/watch-event.ts';
import { toWatchedPath, type WatchesToSet } from '../../watch/watch-manager.ts';
import type { ReadContext } from './read-context.ts';

/** Executes setWatches, with which a client restores its watches after a reconnect. */
export function setWatches(read: ReadContext): ErrorCode {
  const request = readSetWatches(read.reader);
  const persistent = { persistentWatches: [], persistentRecursiveWatches: [] };
  return restore(read, { ...request, ...persistent });
}

/** Executes setWatches2, which also restores persistent watches. */
export function setWatches2(read: ReadContext): ErrorCode {
  return restore(read, readSetWatches2(read.reader));
}

function restore(read: ReadContext, watches: WatchesToSet): ErrorCode {
  const mayRead = (node: number): boolean => read.permits(node, Permission.READ);
  read.watches.setWatches(read.tree, watches, read.watcher, mayRead);
  return ErrorCode.OK;
}

export function addWatch(read: ReadContext): ErrorCode {
  const { path, mode } = readAddWatchRequest(read.reader);
  if (mode !== AddWatchMode.PERSISTENT && mode !== AddWatchMode.PERSISTENT_RECURSIVE) {
    throw new MalformedRequestError(`${mode} is not a mode of addWatch`);
  }
  read.watches.addWatch(toWatchedPath(path), read.watcher, mode);
  // The body of the reply is an ErrorResponse without an error.
  read.writer.writeInt(0);
  return ErrorCode.OK;
}

/** Executes checkWatches: whether the connection has such a watch. */
export function checkWatches(read: ReadContext): ErrorCode {
  const { path, type } = readCheckWatchesRequest(read.reader);
  if (!isWatcherType(type)) throw new MalformedRequestError(`${type} is not a type of watch`);
  return read.watches.contains(toWatchedPath(path), type, read.watcher)
    ? ErrorCode.OK
    : ErrorCode.NOWATCHER;
}

export function removeWatches(read: ReadContext): ErrorCode {
  const { path, type } = readRemoveWatchesRequest(read.reader);
  if (!isWatcherType(type)) throw new MalformedRequestError(`${type} is not a type of watch`);
  return read.watches.remove(toWatchedPath(path), type, read.watcher)
    ? ErrorCode.OK
    : ErrorCode.NOWATCHER;
}
