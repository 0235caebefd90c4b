import assert from 'node:assert/strict';
import { MultiError } from '../../client/multi.ts';
import type { NodeStat } from '../../client/node-stat.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError, ZkError } from '../../client/zk-error.ts';
import { TextMap } from '../../lib/text-map.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL, Stat } from '../../protocol/generated/data.ts';
import { equalInt64, INT64_ZERO, int64FromNumber } from '../../protocol/int64.ts';
import type { NodeLifetime } from '../../protocol/lifetimes.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import { raises } from '../../protocol/raising.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { toApiData, toApiStat, toHex } from '../../subtree/api/api-json.ts';
import type { ApiAclEntry, ApiLifetime, ApiNode } from '../../subtree/api/api-types.ts';
import { permitsAll } from '../../subtree/tree/acls.ts';
import { hasOwner } from '../../subtree/tree/present-nodes.ts';
import type {
  ChildList,
  ReadParts,
  SubtreeState,
  TreeEntry,
  TreePort,
  TreeUser,
  Unread,
  WriteOp,
  WriteOutcome,
  WriteSession,
} from '../../subtree/tree/tree-port.ts';
import { isOfLength } from '../../subtree/write/multis.ts';
import { lengthWords, RefusedWrite } from '../../subtree/write/write-refusal.ts';
import type { StatePorts } from './fetch-state.ts';
import { askPermission, type SessionLogin, sessionUser } from './session-user.ts';

export type ClientTreePorts = {
  /** Resolves with the session for reads. */
  reader(): Promise<OkapiClient>;
  /** Opens a further session for writes, which the tree closes. Default: the reader writes. */
  readonly connect?: () => Promise<OkapiClient>;
  /** What the session has logged in with. Without it, fewer rights are certain. */
  readonly login?: SessionLogin | undefined;
  /** Needed for `openState`. */
  readonly state?: StatePorts | undefined;
  /** Replaces the errors of the session. Default: they stay ZkErrors. */
  readonly explained?: <T>(work: Promise<T>) => Promise<T>;
};

/** The default of `jute.maxbuffer`. A client cannot ask a server for its limit. */
export const MAX_REQUEST_BYTES = 0xfffff;
/** Bytes of data that are asked for at a time. */
const READ_BYTES = 4 << 20;
/**
 * Limit of a multiRead, in bytes of paths and expected results. The server builds it at once. It
 * has fewer reads than the default of `multiRead.maxOps`.
 */
const MULTI_READ_BYTES = 64 << 10;
const RESULT_BYTES = 100;
/** Times in a row that a read can lose its connection, as at an election. */
const MAX_LOSSES = 3;
const NO_ACL: readonly ACL[] = [];

type DataRead = { readonly data: Buffer | null; readonly stat: NodeStat } | Unread;

/** The Stats that a session has read while `zxid` was the last transaction, or later. */
type StatsRead = {
  readonly client: OkapiClient;
  readonly zxid: Zxid;
  readonly paths: readonly string[];
  readonly entries: readonly (TreeEntry | Unread)[];
};

/** The present tree of any ZooKeeper server, for a command or for one HTTP request. */
export class ClientTree implements TreePort {
  readonly maxRequestBytes: number = MAX_REQUEST_BYTES;
  readonly #ports: ClientTreePorts;
  #client: OkapiClient | null = null;
  #lastStats: StatsRead | null = null;
  #hasMultiRead = true;
  #isKeeper: boolean | null = null;
  #user: Promise<TreeUser> | null = null;
  /** The answers of the server about a permission and an ACL. */
  readonly #permitted = new TextMap<boolean>();

  constructor(ports: ClientTreePorts) {
    this.#ports = ports;
  }

  /** Returns the tree of a command's session. */
  static of(client: OkapiClient, login?: SessionLogin, state?: StatePorts): ClientTree {
    return new ClientTree({ reader: async () => client, login, state });
  }

  sync(): Promise<void> {
    return this.#use((client) => client.sync(ROOT_PATH));
  }

  lastZxid(): Zxid {
    return this.#client?.lastZxidSeen ?? INT64_ZERO;
  }

  async node(path: string): Promise<ApiNode | Unread> {
    const entry = (await this.read([path], 'all'))[0]!;
    if (typeof entry === 'string') return entry;
    const { stat, data, acl, lifetime } = entry;
    return {
      kind: 'node',
      path,
      data: toApiData(data),
      acl: acl.map(toAclEntry),
      stat: toApiStat(stat),
      // On Apache's server, containers and znodes with a TTL look like persistent ones.
      lifetime: hasOwner(stat)
        ? { kind: 'ephemeral', session: toHex(stat.ephemeralOwner) }
        : ((lifetime as ApiLifetime | undefined) ?? { kind: 'persistent' }),
    };
  }

  read(paths: readonly string[], parts: ReadParts): Promise<(TreeEntry | Unread)[]> {
    return this.#use(async (client) => {
      if (parts === 'stat') return this.#readStats(client, paths);
      if (parts === 'data' && paths.length === 1) {
        return [toEntry(await orUnread(client.getData(paths[0]!)), NO_ACL)];
      }
      const heads = await Promise.all(paths.map((path) => readHead(client, path, parts)));
      return parts === 'head' ? heads : this.#withData(client, { paths, parts }, heads);
    });
  }

  children(path: string): Promise<ChildList | Unread> {
    return this.#use(async (client) => {
      const list = await orUnread(client.getChildrenWithStat(path));
      return typeof list === 'string' ? list : { names: list.children, stat: toStat(list.stat) };
    });
  }

  async openState(path: string, signal: AbortSignal): Promise<SubtreeState | string> {
    const { state } = this.#ports;
    assert(state !== undefined, 'a tree that is exported or copied can reach its server');
    const { fetchState } = await import('./fetch-state.ts');
    return this.#use((client) => fetchState(client, path, state, signal));
  }

  canRaise(): Promise<boolean> {
    return this.#use(async (client) => (await client.getFeatures()).canRaise);
  }

  user(): Promise<TreeUser> {
    this.#user ??= this.#use((client) => sessionUser(client, this.#ports.login ?? { auth: null }));
    return this.#user;
  }

  async permits(path: string, acl: readonly ACL[] | null, permission: number): Promise<boolean> {
    if (acl !== null) {
      if (permitsAll(acl, permission) || (await this.user()).isGranted(acl, permission))
        return true;
    }
    const key = JSON.stringify([permission, acl ?? path]);
    const isPermitted =
      this.#permitted.get(key) ?? (await this.#use((it) => askPermission(it, path, permission)));
    this.#permitted.set(key, isPermitted);
    return isPermitted;
  }

  /** Without the reads of other requests, the last zxid of the session is that of its write. */
  async write<T>(work: (session: WriteSession) => Promise<T>): Promise<T> {
    const { connect } = this.#ports;
    const reader = await this.#ports.reader();
    const client = connect === undefined ? reader : await this.#explained(connect());
    try {
      return await work({
        id: client.session!.id,
        multi: (ops) => this.#outcomeOf(client, sendOps(client, ops)),
        setAcl: (path, acl, aversion, minAversion) =>
          this.#outcomeOf(
            client,
            client
              .setACL(path, acl, aversion, { minAversion })
              .then((stat) => [{ path, stat: toStat(stat) }]),
          ),
      });
    } catch (error) {
      if (!(error instanceof RefusedWrite) || this.#ports.explained !== undefined) throw error;
      const { kind, path } = error.op;
      const reason = lengthWords(error.op, error.code)?.join('; ');
      const operation = kind === 'setAcl' ? 'setACL' : kind;
      throw new ZkError({ code: error.code, path, operation, ...(reason && { reason }) });
    } finally {
      if (client !== reader) await client.close();
    }
  }

  async #use<T>(read: (client: OkapiClient) => Promise<T>): Promise<T> {
    for (let losses = 0; ; losses++) {
      try {
        this.#client = await this.#ports.reader();
        return await read(this.#client);
      } catch (error) {
        const isPassing = isLost(error) || isZkError(error, ErrorCode.THROTTLEDOP);
        if (!isPassing || losses === MAX_LOSSES) return this.#explained(Promise.reject(error));
      }
    }
  }

  async #outcomeOf(client: OkapiClient, reply: Promise<Results>): Promise<WriteOutcome> {
    try {
      const results = await reply;
      return { kind: 'done', zxid: client.lastZxidSeen, results };
    } catch (error) {
      if (!isZkError(error)) throw error;
      const isOfCommand = this.#ports.explained === undefined;
      if (isLost(error) || isZkError(error, ErrorCode.REQUESTTIMEOUT)) {
        if (isOfCommand) throw error;
        const problem = 'the connection has ended before the reply, so the outcome is unknown';
        throw new ApiError('OUTCOME_UNKNOWN', problem, 'look at the znode before you repeat it');
      }
      const failure = error as ZkError;
      const { code, cause } = failure;
      // The client has not sent it.
      if (cause instanceof RangeError && !isOfCommand) {
        const problem = 'the change is too large: a request can have at most 1 MiB';
        throw new ApiError('TOO_LARGE', problem, 'shorten or split the data');
      }
      const index = failure instanceof MultiError ? failure.index : null;
      return {
        kind: 'refused',
        code,
        index: index ?? 0,
        isTooLong: index === null && isOfLength(code),
      };
    }
  }

  #explained<T>(work: Promise<T>): Promise<T> {
    return this.#ports.explained?.(work) ?? work;
  }

  /** Adds the data to the first of `heads`. Their Stats bound the memory of client and server. */
  async #withData(
    client: OkapiClient,
    { paths, parts }: { readonly paths: readonly string[]; readonly parts: ReadParts },
    heads: readonly (TreeEntry | Unread)[],
  ): Promise<(TreeEntry | Unread)[]> {
    const groups: string[][] = [];
    let [count, bytes, groupBytes] = [0, 0, Infinity];
    for (; count < heads.length && bytes < READ_BYTES; count++) {
      const [head, path] = [heads[count]!, paths[count]!];
      if (typeof head === 'string') continue;
      if (groupBytes >= MULTI_READ_BYTES) {
        groups.push([]);
        groupBytes = 0;
      }
      groups.at(-1)!.push(path);
      bytes += head.stat.dataLength;
      groupBytes += 3 * path.length + RESULT_BYTES + head.stat.dataLength;
    }
    const [lifetimes, ...lists] = await Promise.all([
      parts === 'all' ? readLifetimes(client, groups.flat()) : [],
      ...groups.map((it) => this.#readData(client, it)),
    ]);
    const reads = lists.flat();
    // A server that tells the lifetimes is Okapi.
    if (parts === 'all' && reads.length > lifetimes.length)
      this.#isKeeper ??= await client.isClickHouseKeeper();
    const entries = heads.slice(0, count);
    for (let at = 0, readCount = 0; at < count; at++) {
      const head = heads[at]!;
      if (typeof head === 'string') continue;
      const lifetime = lifetimes[readCount];
      const read = toEntry(reads[readCount++]!, head.acl, lifetime ?? undefined);
      const entry =
        this.#isKeeper && typeof read !== 'string' ? { ...read, isOfKeeper: true } : read;
      // The data must not get the ACL that the znode, or its predecessor, had a moment ago.
      const isWhole =
        parts === 'data' ||
        typeof entry === 'string' ||
        ((lifetime !== null || isBuiltIn(entry)) && hasSameAcl(entry, head));
      entries[at] = isWhole ? entry : (await this.read([paths[at]!], parts))[0]!;
    }
    return entries;
  }

  async #readData(client: OkapiClient, paths: readonly string[]): Promise<DataRead[]> {
    if (this.#hasMultiRead && paths.length > 2) {
      const ops = paths.map((path) => ({ kind: 'getData', path }) as const);
      // Servers before 3.6 lack multiRead, and close the connection. BADARGUMENTS means that the
      // operator has lowered its limits.
      const results = await client.multiRead(ops).catch((error: unknown) => {
        this.#hasMultiRead = false;
        if (isZkError(error, ErrorCode.UNIMPLEMENTED)) return [];
        if (isZkError(error, ErrorCode.BADARGUMENTS)) return [];
        throw error;
      });
      if (results.length === paths.length) {
        return results.map((it) => (it.kind === 'error' ? toUnread(it.error) : (it as DataRead)));
      }
      this.#hasMultiRead = false;
    }
    return Promise.all(paths.map((path) => orUnread(client.getData(path))));
  }

  /** A stream of events repeats its read. While nothing is written, one request suffices. */
  async #readStats(client: OkapiClient, paths: readonly string[]): Promise<(TreeEntry | Unread)[]> {
    const last = this.#lastStats;
    if (last?.client === client && paths.length > 1 && isSameList(paths, last.paths)) {
      await orUnread(client.exists(ROOT_PATH));
      if (equalInt64(client.lastZxidSeen, last.zxid)) return [...last.entries];
    }
    const zxid = client.lastZxidSeen;
    const entries = await Promise.all(paths.map((path) => readHead(client, path, 'stat')));
    this.#lastStats = { client, zxid, paths, entries };
    return [...entries];
  }
}

/** Returns whether a request has failed because its connection or its session has ended. */
export function isLost(error: unknown): boolean {
  return isZkError(error, ErrorCode.CONNECTIONLOSS) || isZkError(error, ErrorCode.SESSIONEXPIRED);
}

/** Reads a znode without its data. ClickHouse Keeper has no entry for an open ACL. */
function readHead(
  client: OkapiClient,
  path: string,
  parts: ReadParts,
): Promise<TreeEntry | Unread> {
  return parts === 'stat' || parts === 'data'
    ? client
        .exists(path)
        .then((stat) => toEntry(stat === null ? 'missing' : { stat, data: null }, NO_ACL), toUnread)
    : client
        .getACL(path)
        .then(
          ({ stat, acl }) =>
            toEntry({ stat, data: null }, acl.length === 0 ? OPEN_ACL_UNSAFE : acl),
          toUnread,
        );
}

/** Resolves with none if the server does not tell them. The session can change its server. */
async function readLifetimes(
  client: OkapiClient,
  paths: readonly string[],
): Promise<readonly (NodeLifetime | null)[]> {
  if (paths.length === 0 || !(await client.getFeatures()).hasLifetimes) return [];
  return client.getLifetimes(paths);
}

function toEntry(read: DataRead, acl: readonly ACL[], lifetime?: NodeLifetime): TreeEntry | Unread {
  return typeof read === 'string'
    ? read
    : { stat: toStat(read.stat), data: read.data, acl, lifetime };
}

/** Returns whether no transaction has created a znode. The server has no lifetime for `/keeper`. */
function isBuiltIn({ stat }: TreeEntry): boolean {
  return equalInt64(stat.czxid, INT64_ZERO);
}

function hasSameAcl({ stat: a }: TreeEntry, { stat: b }: TreeEntry): boolean {
  return a.aversion === b.aversion && equalInt64(a.czxid, b.czxid);
}

function orUnread<T>(reply: Promise<T>): Promise<T | Unread> {
  return reply.catch(toUnread);
}

function toUnread(error: unknown): Unread {
  if (isZkError(error, ErrorCode.NONODE)) return 'missing';
  if (isZkError(error, ErrorCode.NOAUTH)) return 'denied';
  throw error;
}

type Results = Extract<WriteOutcome, { kind: 'done' }>['results'];

async function sendOps(client: OkapiClient, ops: readonly WriteOp[]): Promise<Results> {
  // The longest value fits only into a request without the headers of a multi.
  const only = ops.length === 1 && !ops.some(raises) ? ops[0] : undefined;
  if (only?.kind === 'setData') {
    const { path, data, version } = only;
    return [{ path, stat: toStat(await client.setData(path, data, version)) }];
  }
  if (only?.kind === 'create') {
    const { kind: _, path, data, withStat, ...options } = only;
    if (!withStat) return [{ path: await client.create(path, data, options), stat: null }];
    const created = await client.createWithStat(path, data, options);
    return [{ path: created.path, stat: toStat(created.stat) }];
  }
  return (await client.multi(ops)).map((result, at) => ({
    path: result.kind === 'create' ? result.path : ops[at]!.path,
    stat: 'stat' in result && result.stat !== null ? toStat(result.stat) : null,
  }));
}

/** Names each field, because a spread that adds one is many times slower in V8. */
function toStat(stat: NodeStat): Stat {
  return {
    czxid: stat.czxid,
    mzxid: stat.mzxid,
    ctime: int64FromNumber(stat.ctimeMs),
    mtime: int64FromNumber(stat.mtimeMs),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: stat.ephemeralOwner,
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
    pzxid: stat.pzxid,
  };
}

function toAclEntry({ perms, id: { scheme, id } }: ACL): ApiAclEntry {
  const isMasked = scheme === 'digest' && id?.endsWith(':x') === true;
  return { scheme, id, perms, ...(isMasked ? { isMasked } : {}) };
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((path, at) => path === b[at]);
}
