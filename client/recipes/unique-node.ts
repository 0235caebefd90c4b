/** Sequential znodes that their creator recognizes by name if the reply to the create is lost. */
import {
  type ACL,
  type CreatedNode,
  CreateMode,
  type Data,
  ErrorCode,
  int64ToHex,
  isZkError,
  type OkapiClient,
} from '../index.ts';
import {
  childPath,
  deleteOwnNode,
  ensurePath,
  isOutcomeUnknown,
  nullIf,
  repeat,
} from './requests.ts';
import { abortable, awaitCleanup, LightSignal, type Signal } from './waiting.ts';

const NAME_COUNTERS = new WeakMap<OkapiClient, number>();

/**
 * Resolves with a name that no other call in any process returns: `<session id>-<counter>`, in
 * hexadecimal. Waits for the client's first session.
 */
export async function uniqueName(client: OkapiClient, signal?: AbortSignal): Promise<string> {
  let session = client.session;
  // A loop that tries again after an expiry waits here for the next session.
  while (session === null || client.state === 'expired') {
    await abortable(client.whenConnected({ signal }), signal);
    session = client.session;
  }
  // A client that resumes a session must not repeat the names of the session's earlier clients.
  const count = (NAME_COUNTERS.get(client) ?? Math.floor(client.random() * 2 ** 32)) + 1;
  NAME_COUNTERS.set(client, count);
  return `${int64ToHex(session.id)}-${count.toString(16)}`;
}

export type UniqueNodeOptions = {
  readonly parent: string;
  /** The name before the sequence number. It must contain a result of {@link uniqueName}. */
  readonly prefix: string;
  readonly data?: Data | undefined;
  /** ACL of the znode and of missing ancestors. */
  readonly acl?: readonly ACL[] | undefined;
  /** Called if `parent` is missing. By default it is created as a persistent znode. */
  readonly createParent?: () => Promise<unknown>;
  readonly signal?: Signal | undefined;
};

/**
 * Creates exactly one ephemeral sequential znode, and its missing ancestors, however many replies
 * are lost. After an abort the znode is deleted, if necessary after the next reconnect.
 */
export async function createUniqueNode(
  client: OkapiClient,
  options: UniqueNodeOptions,
): Promise<CreatedNode> {
  options.signal?.throwIfAborted();
  const creation = createOrFind(client, options);
  try {
    return await abortable(creation, options.signal);
  } catch (error) {
    const cleanup = creation.then((node) => deleteOwnNode(client, node.path));
    await awaitCleanup(client, cleanup);
    throw error;
  }
}

/** Observes the signal only while it is certain that no znode exists. */
async function createOrFind(client: OkapiClient, options: UniqueNodeOptions): Promise<CreatedNode> {
  const { parent, prefix, data = '', acl = client.defaultAcl, createParent, signal } = options;
  const mode = CreateMode.EPHEMERAL_SEQUENTIAL;
  const attempt = async (): Promise<CreatedNode | null> => {
    signal?.throwIfAborted();
    try {
      return await client.createWithStat(childPath(parent, prefix), data, { mode, acl });
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE)) {
        const real = signal instanceof LightSignal ? signal.toAbortSignal() : signal;
        await (createParent?.() ?? ensurePath(client, parent, { acl, signal: real }));
        return null;
      }
      if (!isOutcomeUnknown(error)) throw error;
      return await repeat(client, () => findNode(client, parent, prefix));
    }
  };
  for (;;) {
    const node = await repeat(client, attempt);
    if (node !== null) return node;
  }
}

/** Resolves with the child that a create with a lost reply has made; null if there is none. */
export async function findNode(
  client: OkapiClient,
  parent: string,
  prefix: string,
): Promise<CreatedNode | null> {
  await client.confirmSession();
  const names = await nullIf(ErrorCode.NONODE, client.getChildren(parent));
  const name = names?.find((it) => it.startsWith(prefix));
  if (name === undefined) return null;
  const path = childPath(parent, name);
  const stat = await client.exists(path);
  return stat === null ? null : { path, stat };
}
