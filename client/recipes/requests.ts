/** Requests that recipes repeat until they have a definite result. */
import {
  type ACL,
  CreateMode,
  type Data,
  ErrorCode,
  isZkError,
  type OkapiClient,
  Permission,
  WatcherType,
  type WatchListener,
  ZkError,
} from '../index.ts';
import { abortable, type Signal, sleep } from './waiting.ts';

/** Returns whether a request has failed in a way that leaves open whether it was executed. */
export function isOutcomeUnknown(error: unknown): boolean {
  return isZkError(error) && UNKNOWN_OUTCOME.includes(error.code);
}

/** Returns whether a request that has failed can succeed later in the same session. */
export function isTransient(error: unknown): boolean {
  // A reply that is too long for the client would close one connection after the other.
  if (!isZkError(error) || error.cause instanceof RangeError) return false;
  return isOutcomeUnknown(error) || REFUSED_FOR_NOW.includes(error.code);
}

const UNKNOWN_OUTCOME: readonly number[] = [
  ErrorCode.CONNECTIONLOSS,
  ErrorCode.REQUESTTIMEOUT,
  ErrorCode.OPERATIONTIMEOUT,
  ErrorCode.SESSIONMOVED,
];
const REFUSED_FOR_NOW: readonly number[] = [ErrorCode.THROTTLEDOP, ErrorCode.NOTREADONLY];

/** Delay before a request is repeated on the connection on which it has failed. */
const BACKOFF_MS = 50;

/**
 * Calls `attempt` until it does not fail with a transient error, such as a lost connection. It must
 * be harmless to execute `attempt` twice. The end of the session is no transient error.
 *
 * @param signal rejects at once; the attempt in flight can still be executed
 */
export async function repeat<T>(
  client: OkapiClient,
  attempt: () => Promise<T>,
  signal?: Signal,
): Promise<T> {
  for (;;) {
    signal?.throwIfAborted();
    try {
      return await abortable(attempt(), signal);
    } catch (error) {
      if (!isTransient(error)) throw error;
      // After a lost connection, the next request waits for the next connection.
      if (isZkError(error, ErrorCode.CONNECTIONLOSS)) continue;
      const session = client.sessionSignal;
      await sleep(client, BACKOFF_MS, signal);
      // The attempt must not run in the client's next session.
      session.throwIfAborted();
    }
  }
}

/** Resolves with null if `request` fails with this code. */
export async function nullIf<T>(code: number, request: Promise<T>): Promise<T | null> {
  try {
    return await request;
  } catch (error) {
    if (isZkError(error, code)) return null;
    throw error;
  }
}

/** Returns the path of a child; `parent` can be the root. */
export function childPath(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

export type PathOptions = {
  readonly acl?: readonly ACL[] | undefined;
  /** Default PERSISTENT. A chroot is always persistent. */
  readonly mode?: CreateMode | undefined;
  /** Default empty, as in the ancestors: the znode is only a parent. */
  readonly data?: Data | undefined;
  readonly signal?: AbortSignal | undefined;
};

/** Returns the mode of a recipe's own znode for its option `container`. */
export function modeOf(options: { readonly container?: boolean | undefined }): CreateMode {
  return options.container === true ? CreateMode.CONTAINER : CreateMode.PERSISTENT;
}

/**
 * Creates a znode, its ancestors and the chroot, as far as they are missing. Resolves with false if
 * it finds the znode. Ancestors are persistent, because others may keep state in them. They get the
 * same ACL, because a client that may delete their children can replace the znode.
 */
export async function ensurePath(
  client: OkapiClient,
  path: string,
  options: PathOptions = {},
): Promise<boolean> {
  const { acl = client.defaultAcl, data = '', signal } = options;
  const mode = path === '/' ? CreateMode.PERSISTENT : (options.mode ?? CreateMode.PERSISTENT);
  const parents = acl.some(({ perms }) => (perms & Permission.CREATE) !== 0) && { data: '' };
  // A parent with such an ACL would be useless, and would stay.
  const refusal = (): ZkError => {
    const reason =
      'a parent is missing, and the ACL allows no children; create the parents first, or add Permission.CREATE';
    return new ZkError({ code: ErrorCode.NOAUTH, path, operation: 'create', reason });
  };
  try {
    if (!parents && options.data === undefined) throw refusal();
    await repeat(client, () => client.create(path, data, { acl, mode, parents, signal }), signal);
    return true;
  } catch (error) {
    if (isZkError(error, ErrorCode.NODEEXISTS)) return false;
    if (isZkError(error, ErrorCode.NOAUTH)) {
      // The server checks the parent's ACL before it looks for the znode.
      if ((await repeat(client, () => client.exists(path), signal)) !== null) return false;
    }
    throw !parents && isZkError(error, ErrorCode.NONODE) ? refusal() : error;
  }
}

/**
 * Deletes an ephemeral znode whose name is never used again. Resolves when the znode is gone, or
 * the session has ended.
 */
export async function deleteOwnNode(client: OkapiClient, path: string): Promise<void> {
  try {
    await repeat(client, () => client.delete(path));
  } catch (error) {
    if (!isZkError(error, ErrorCode.NONODE) && !isSessionOver(error)) throw error;
  }
}

/** Waits if the client's session has ended and its next one has not begun. */
export async function awaitNextSession(client: OkapiClient, signal?: AbortSignal): Promise<void> {
  if (!client.sessionSignal.aborted) return;
  if (client.hasEnded) throw client.sessionSignal.reason;
  await abortable(client.whenConnected({ signal }), signal);
}

/** Returns whether the program has closed the client, which ends loops without an error. */
export function isClosed({ hasEnded, state }: OkapiClient): boolean {
  return hasEnded && state !== 'expired' && state !== 'authFailed';
}

/** Returns whether a request has failed because its session has ended. */
export function isSessionOver(error: unknown): boolean {
  return isZkError(error, ErrorCode.SESSIONEXPIRED) || isZkError(error, ErrorCode.AUTHFAILED);
}

/**
 * Removes the watches of `listener` on a znode, if there are any; the listener then receives a
 * `…WatchRemoved` event. The request that sets the watch must have been answered. Never rejects.
 *
 * @param type the server keeps a watch that shares `type` with another listener's watch, so `Any`
 *   can leave one there
 */
export async function removeWatch(
  client: OkapiClient,
  path: string,
  listener: WatchListener,
  type: WatcherType = WatcherType.Any,
): Promise<void> {
  try {
    await client.removeWatches(path, type, { listener, local: true });
  } catch {
    // The watch has fired, or the server has dropped it with the connection.
  }
}

/** Removes a recursive watch, by the rules of {@link removeWatch}. */
export async function removeRecursiveWatch(
  client: OkapiClient,
  path: string,
  listener: WatchListener,
): Promise<void> {
  try {
    // Unless it is local, two removals in flight each leave the server's watch to the other.
    await client.removeWatches(path, WatcherType.PersistentRecursive, { listener, local: true });
  } catch (error) {
    if (!isZkError(error, ErrorCode.MARSHALLINGERROR)) return;
    // Apache ZooKeeper before 3.9 does not know this type. A removal needs a listener.
    await client.addWatch(path, listener, { recursive: true }).catch(() => undefined);
    await removeWatch(client, path, listener);
  }
}
