import { MultiError, type MultiOp } from '../../client/multi.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError, ZkError } from '../../client/zk-error.ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL, Id } from '../../protocol/generated/data.ts';
import { parentPath } from '../../protocol/path.ts';
import { Permission } from '../../protocol/permission.ts';
import {
  aclForBoth,
  interimAcl,
  OWN_IDENTITIES,
  permitsAll,
} from '../../znodes/write/interim-acl.ts';

/** A change of one znode. A version of −1 matches every version. */
export type NodeWrite =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly data: Uint8Array | null;
      readonly acl: readonly ACL[];
      /** Default PERSISTENT. */
      readonly mode?: CreateMode;
      readonly ttlMs?: number;
      /** Whether later writes can create children. `writeNodes` sets it. */
      readonly hasChildren?: boolean;
    }
  | {
      readonly kind: 'update';
      readonly path: string;
      /** The version that the data must have, if `data` is given. */
      readonly version: number;
      /** The new data; absent if it stays. */
      readonly data?: Uint8Array | null;
      /** The present ACL with its version, and the new one; absent if it stays. */
      readonly acl?: AclChange;
      /** Whether later writes can create or delete children. `writeNodes` sets it. */
      readonly hasChildren?: boolean;
    }
  | { readonly kind: 'delete' | 'check'; readonly path: string; readonly version: number };

export type AclChange = {
  readonly from: readonly ACL[];
  readonly to: readonly ACL[];
  readonly aversion: number;
};

export type WriteOptions = {
  /** Limit of a multi. Default {@link MAX_MULTI_BYTES}. */
  readonly maxBytes?: number;
  /** Called with the writes of each multi that has succeeded. */
  readonly onWritten?: (writes: readonly NodeWrite[]) => void;
};

/** A little less than the default of `jute.maxbuffer`, which a client cannot ask for. */
export const MAX_MULTI_BYTES = 1_000_000;

/** Limit of a multi where atomicity is not needed: other clients' writes wait for each multi. */
export const SHORT_MULTI_BYTES = 100_000;

/** Number of single requests that a command sends before it awaits their replies. */
export const IN_FLIGHT = 256;

/** Bytes of an operation besides path, data and ACL, in the request or in the reply. */
const OP_BYTES = 80;
/** Bytes of a create request besides path, data and ACL. */
const CREATE_BYTES = 24;
/** The default of `jute.maxbuffer`. */
const MAX_REQUEST_BYTES = 0xfffff;

/**
 * Executes `writes` in their order: creates parents first, deletes children first. They are one
 * multi if {@link isAtomic} says so and no ACL forbids creating the children; see
 * {@link NodeWriter}.
 *
 * @throws ZkError with the path of the write that failed; earlier multis remain
 */
export async function writeNodes(
  client: OkapiClient,
  writes: readonly NodeWrite[],
  options: WriteOptions = {},
): Promise<void> {
  const changed = writes.filter(({ kind }) => kind === 'create' || kind === 'delete');
  const parents = new Set(changed.map(({ path }) => parentPath(path)));
  const writer = new NodeWriter(client, options);
  for (const write of writes) {
    const isParent =
      parents.has(write.path) && (write.kind === 'create' || write.kind === 'update');
    await writer.add(isParent ? { ...write, hasChildren: true } : write);
  }
  await writer.end();
}

/** Returns whether the writes fit into one multi, which cannot set an ACL. */
export function isAtomic(writes: readonly NodeWrite[]): boolean {
  if (writes.some((write) => write.kind === 'update' && write.acl !== undefined)) return false;
  return writes.reduce((bytes, write) => bytes + writeBytes(write), 0) <= MAX_MULTI_BYTES;
}

/** Returns whether a create exceeds the longest request of a client. */
export function isTooLongToCreate(write: NodeWrite): boolean {
  return writeBytes(write) - OP_BYTES + CREATE_BYTES > MAX_REQUEST_BYTES;
}

/** Returns an upper limit of the bytes that a write adds to a multi, without a chroot. */
export function writeBytes(write: NodeWrite): number {
  let bytes = OP_BYTES + Buffer.byteLength(write.path);
  if ('data' in write) bytes += write.data?.length ?? 0;
  if (write.kind !== 'create') return bytes;
  for (const { id } of write.acl) bytes += 12 + Buffer.byteLength(`${id.scheme}${id.id}`);
  return bytes;
}

/**
 * Writes a stream of changes in multis, one at a time, so that nothing follows a failure.
 *
 * A znode whose ACL forbids creating its children gets an interim ACL (interim-acl.ts) until `end`.
 * So does a znode whose data and ACL both change. After a failure a created znode keeps the interim
 * ACL, so that a repetition can continue: `isInterimAcl` recognizes it.
 */
export class NodeWriter {
  readonly #client: OkapiClient;
  readonly #options: WriteOptions;
  #batch: NodeWrite[] = [];
  #batchBytes = 0;
  /** The ACLs that `end` sets, parents first. */
  readonly #finalAcls: { path: string; acl: readonly ACL[]; aversion: number }[] = [];
  /** The ACLs, as JSON, that have refused the creation of a child. */
  readonly #closedAcls = new Set<string>();
  #ownId: Id = OWN_IDENTITIES;

  constructor(client: OkapiClient, options: WriteOptions = {}) {
    this.#client = client;
    this.#options = options;
  }

  /** Adds a write, after sending the earlier ones if the multi is full. @throws ZkError */
  async add(write: NodeWrite): Promise<void> {
    const bytes = writeBytes(write);
    if (this.#batchBytes + bytes > (this.#options.maxBytes ?? MAX_MULTI_BYTES)) await this.#flush();
    this.#batch.push(write);
    this.#batchBytes += bytes;
  }

  /** Sends the remaining writes, and sets the final ACLs. @throws ZkError */
  async end(): Promise<void> {
    await this.#flush();
    while (this.#finalAcls.length > 0) {
      const some = this.#finalAcls.splice(-IN_FLIGHT).reverse();
      await Promise.all(some.map((it) => this.#client.setACL(it.path, it.acl, it.aversion)));
    }
  }

  async #flush(): Promise<void> {
    const batch = this.#batch;
    this.#batch = [];
    this.#batchBytes = 0;
    const reverts: (() => Promise<unknown>)[] = [];
    try {
      for (const write of batch) {
        if (write.kind !== 'update' || write.acl === undefined) continue;
        const { path, acl, data } = write;
        let { aversion } = acl;
        if (data !== undefined || write.hasChildren === true) {
          const base = data === undefined ? acl.to : aclForBoth(acl.from, acl.to);
          ({ aversion } = await this.#setInterimAcl(path, base, aversion));
          reverts.push(() => this.#client.setACL(path, acl.from, aversion));
        }
        this.#finalAcls.push({ path, acl: acl.to, aversion });
      }
      await this.#send(batch, () => reverts.splice(0));
    } catch (error) {
      // The old ACL must not return if the new data may have been written.
      const isUnknown = [ErrorCode.CONNECTIONLOSS, ErrorCode.REQUESTTIMEOUT].some((code) =>
        isZkError(error, code),
      );
      if (!isUnknown) await Promise.allSettled(reverts.map((revert) => revert()));
      throw error;
    }
  }

  async #setInterimAcl(
    path: string,
    acl: readonly ACL[],
    aversion: number,
  ): Promise<{ readonly aversion: number }> {
    for (;;) {
      try {
        return await this.#client.setACL(path, interimAcl(acl, this.#ownId), aversion);
      } catch (error) {
        if (!isZkError(error, ErrorCode.INVALIDACL) || !(await this.#useAddress())) throw error;
      }
    }
  }

  /** Sends one multi, and again with interim ACLs or in halves if the failure calls for that. */
  async #send(batch: readonly NodeWrite[], onCommit: () => void): Promise<void> {
    const writes = batch.filter((write) => write.kind !== 'update' || write.data !== undefined);
    const creates = writes.filter((write) => write.kind === 'create');
    const parents = new Set(creates.map(({ path }) => parentPath(path)));
    // Only the server knows what an ACL permits to this session. A child in the same multi tests
    // it; otherwise the answer would come when the parent can no longer be changed.
    const needsInterim = ({ path, acl, hasChildren }: (typeof creates)[number]): boolean =>
      (hasChildren === true || parents.has(path)) &&
      !permitsAll(acl, Permission.CREATE) &&
      (!parents.has(path) || this.#closedAcls.has(JSON.stringify(acl)));
    for (;;) {
      const interim = new Set<NodeWrite>(creates.filter(needsInterim));
      try {
        await this.#commit(writes.map((it) => toOp(it, interim.has(it) ? this.#ownId : null)));
        for (const write of creates) {
          if (!interim.has(write)) continue;
          this.#finalAcls.push({ path: write.path, acl: write.acl, aversion: 0 });
        }
        onCommit();
        this.#options.onWritten?.(batch);
        return;
      } catch (error) {
        if (!isZkError(error)) throw error;
        if (isTooLong(error) && writes.length > 1) {
          await this.#send(batch.slice(0, batch.length >> 1), onCommit);
          return await this.#send(batch.slice(batch.length >> 1), onCommit);
        }
        const failed = writes[error instanceof MultiError ? error.index : 0];
        if (failed === undefined || (writes.length > 1 && !(error instanceof MultiError))) {
          throw error;
        }
        const { code } = error;
        const parent = creates.find(({ path }) => path === parentPath(failed.path));
        const isClosed = code === ErrorCode.NOAUTH && failed.kind === 'create';
        if (isClosed && parent !== undefined && !this.#closedAcls.has(JSON.stringify(parent.acl))) {
          this.#closedAcls.add(JSON.stringify(parent.acl));
          continue;
        }
        const lacksLogin = code === ErrorCode.INVALIDACL && interim.has(failed);
        if (lacksLogin && (await this.#useAddress())) continue;
        const operation = failed.kind === 'update' ? 'setData' : failed.kind;
        throw new ZkError({ code, path: failed.path, operation });
      }
    }
  }

  /** The longest data fits only into a request of its own, without the headers of a multi. */
  async #commit(ops: readonly MultiOp[]): Promise<void> {
    const only = ops.length === 1 ? ops[0] : undefined;
    if (only?.kind === 'setData') await this.#client.setData(only.path, only.data, only.version);
    else if (only?.kind === 'create') {
      const { kind: _, path, data, ...options } = only;
      await this.#client.create(path, data, options);
    } else if (ops.length > 0) await this.#client.multi(ops);
  }

  /**
   * Names this session by its address in interim ACLs: without a login it has no other identity.
   * Returns false if it does so already.
   */
  async #useAddress(): Promise<boolean> {
    if (this.#ownId !== OWN_IDENTITIES) return false;
    const identities = await this.#client.whoAmI().catch(() => []);
    const address = identities.find(({ authScheme }) => authScheme === 'ip')?.user;
    if (!address || identities.length > 1) return false;
    this.#ownId = { scheme: 'ip', id: address };
    return true;
  }
}

/** A chroot lengthens the request, and the scheme `auth` the transaction. */
function isTooLong(error: ZkError): boolean {
  if (error instanceof MultiError) return false;
  return error.code === ErrorCode.MARSHALLINGERROR || error.code === ErrorCode.BADARGUMENTS;
}

/** @param writer the identity for an interim ACL; null for the final ACL */
function toOp(write: NodeWrite, writer: Id | null): MultiOp {
  const { path } = write;
  if (write.kind === 'update') {
    return { kind: 'setData', path, data: write.data ?? null, version: write.version };
  }
  if (write.kind !== 'create') return { kind: write.kind, path, version: write.version };
  const { data, mode = CreateMode.PERSISTENT, ttlMs = 0 } = write;
  const acl = writer === null ? write.acl : interimAcl(write.acl, writer);
  return { kind: 'create', path, data, acl, mode, ttlMs };
}
