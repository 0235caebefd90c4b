import { MultiError } from '../../client/multi.ts';
import { isEphemeralNode, type NodeStat, toNodeStat } from '../../client/node-stat.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError } from '../../client/zk-error.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL, Stat } from '../../protocol/generated/data.ts';
import { equalInt64, INT64_ZERO, int64FromNumber } from '../../protocol/int64.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import { raises } from '../../protocol/raising.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { ApiError } from '../../znodes/api/api-error.ts';
import { toApiData, toApiStat, toHex } from '../../znodes/api/api-json.ts';
import type { ApiAclEntry, ApiNode } from '../../znodes/api/api-types.ts';
import type {
  ChildList,
  ReadParts,
  TreeEntry,
  TreePort,
  Unread,
  WriteOp,
  WriteOutcome,
  WriteSession,
} from '../../znodes/tree/tree-port.ts';
import { mapInFlight } from '../../znodes/undo/undo-tree.ts';
import { explained, isLost } from './api-failure.ts';

export type ClientTreePorts = {
  /** Resolves with the session for reads. Rejects with ApiError. */
  reader(): Promise<OkapiClient>;
  /** Opens a further session, which the caller closes. */
  connect(): Promise<OkapiClient>;
};

/** The default of `jute.maxbuffer`. A client cannot ask a server for its limit. */
export const MAX_REQUEST_BYTES = 0xfffff;
/** Bytes of data that are asked for at a time. */
const READ_BYTES = 4 << 20;

/** The Stats that a session has read while `zxid` was the last transaction, or later. */
type StatsRead = {
  readonly client: OkapiClient;
  readonly zxid: Zxid;
  readonly paths: readonly string[];
  readonly entries: readonly (TreeEntry | Unread)[];
};

/** The present tree of any ZooKeeper server, for one HTTP request. */
export class ClientTree implements TreePort {
  readonly maxRequestBytes: number = MAX_REQUEST_BYTES;
  readonly #ports: ClientTreePorts;
  #client: OkapiClient | null = null;
  #lastStats: StatsRead | null = null;

  constructor(ports: ClientTreePorts) {
    this.#ports = ports;
  }

  sync(): Promise<void> {
    return this.#use((client) => client.sync(ROOT_PATH));
  }

  lastZxid(): Zxid {
    return this.#client?.lastZxidSeen ?? INT64_ZERO;
  }

  async node(path: string): Promise<ApiNode | Unread> {
    const entry = (await this.read([path], 'acl'))[0]!;
    if (typeof entry === 'string') return entry;
    const { stat, data, acl } = entry;
    return {
      kind: 'node',
      path,
      data: toApiData(data),
      acl: acl.map(toAclEntry),
      stat: toApiStat(stat),
      // To a client, containers and znodes with a TTL look like persistent ones.
      lifetime: isEphemeralNode(toNodeStat(stat))
        ? { kind: 'ephemeral', session: toHex(stat.ephemeralOwner) }
        : { kind: 'persistent' },
    };
  }

  read(paths: readonly string[], parts: ReadParts): Promise<(TreeEntry | Unread)[]> {
    return this.#use(async (client) => {
      if (parts === 'stat') return this.#readStats(client, paths);
      const heads = await mapInFlight(paths, (path) => readHead(client, path, parts));
      let bytes = 0;
      const fitting = paths.filter((_, at) => {
        const hasRoom = bytes < READ_BYTES;
        const head = heads[at]!;
        if (typeof head !== 'string') bytes += head.stat.dataLength;
        return hasRoom;
      });
      return mapInFlight([...fitting.entries()], ([at, path]) =>
        withData(client, { path, parts }, heads[at]!),
      );
    });
  }

  children(path: string): Promise<ChildList | Unread> {
    return this.#use(async (client) => {
      const list = await orUnread(client.getChildrenWithStat(path));
      return typeof list === 'string' ? list : { names: list.children, stat: toStat(list.stat) };
    });
  }

  canRaise(): Promise<boolean> {
    return this.#use(async (client) => (await client.getFeatures()).canRaise);
  }

  /** Without the reads of other requests, the last zxid of the session is that of its write. */
  async write<T>(work: (session: WriteSession) => Promise<T>): Promise<T> {
    await this.#ports.reader();
    const client = await explained(this.#ports.connect());
    try {
      return await work({
        id: client.session!.id,
        multi: (ops) => outcomeOf(client, sendOps(client, ops)),
        setAcl: (path, acl, aversion, minAversion) =>
          outcomeOf(
            client,
            client
              .setACL(path, acl, aversion, { minAversion })
              .then((stat) => [{ path, stat: toStat(stat) }]),
          ),
      });
    } finally {
      await client.close();
    }
  }

  async #use<T>(read: (client: OkapiClient) => Promise<T>): Promise<T> {
    const attempt = async (): Promise<T> => {
      this.#client = await this.#ports.reader();
      return read(this.#client);
    };
    // An election closes the connection, and is over within the patience of `reader`.
    return explained(
      attempt().catch((error) => (isLost(error) ? attempt() : Promise.reject(error))),
    );
  }

  /** A stream of events repeats its read. While nothing is written, one request suffices. */
  async #readStats(client: OkapiClient, paths: readonly string[]): Promise<(TreeEntry | Unread)[]> {
    const last = this.#lastStats;
    if (last?.client === client && paths.length > 1 && isSameList(paths, last.paths)) {
      await orUnread(client.exists(ROOT_PATH));
      if (equalInt64(client.lastZxidSeen, last.zxid)) return [...last.entries];
    }
    const zxid = client.lastZxidSeen;
    const entries = await mapInFlight(paths, (path) => readHead(client, path, 'stat'));
    this.#lastStats = { client, zxid, paths, entries };
    return [...entries];
  }
}

/** Reads a znode without its data. */
async function readHead(
  client: OkapiClient,
  path: string,
  parts: ReadParts,
): Promise<TreeEntry | Unread> {
  if (parts === 'acl') {
    const read = await orUnread(client.getACL(path));
    return typeof read === 'string' ? read : { stat: toStat(read.stat), data: null, acl: read.acl };
  }
  const stat = (await orUnread(client.exists(path))) ?? 'missing';
  return typeof stat === 'string' ? stat : { stat: toStat(stat), data: null, acl: [] };
}

async function withData(
  client: OkapiClient,
  { path, parts }: { readonly path: string; readonly parts: ReadParts },
  head: TreeEntry | Unread,
): Promise<TreeEntry | Unread> {
  if (typeof head === 'string') return head;
  const read = await orUnread(client.getData(path));
  if (typeof read === 'string') return read;
  const stat = toStat(read.stat);
  const hasSameAcl =
    stat.aversion === head.stat.aversion && equalInt64(stat.czxid, head.stat.czxid);
  if (hasSameAcl || parts !== 'acl') return { stat, data: read.data, acl: head.acl };
  // The data must not get the ACL that the znode, or its predecessor, had a moment ago.
  return withData(client, { path, parts }, await readHead(client, path, parts));
}

async function orUnread<T>(reply: Promise<T>): Promise<T | Unread> {
  try {
    return await reply;
  } catch (error) {
    if (isZkError(error, ErrorCode.NONODE)) return 'missing';
    if (isZkError(error, ErrorCode.NOAUTH)) return 'denied';
    throw error;
  }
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
    const { kind: _, path, data, ...options } = only;
    const created = await client.createWithStat(path, data, options);
    return [{ path: created.path, stat: toStat(created.stat) }];
  }
  const sent = ops.map((op) => (op.kind === 'create' ? { ...op, withStat: true } : op));
  return (await client.multi(sent)).map((result, at) => ({
    path: result.kind === 'create' ? result.path : ops[at]!.path,
    stat: 'stat' in result && result.stat !== null ? toStat(result.stat) : null,
  }));
}

async function outcomeOf(client: OkapiClient, reply: Promise<Results>): Promise<WriteOutcome> {
  try {
    const results = await reply;
    return { kind: 'done', zxid: client.lastZxidSeen, results };
  } catch (error) {
    if (!isZkError(error)) throw error;
    if (isLost(error) || isZkError(error, ErrorCode.REQUESTTIMEOUT)) {
      const problem = 'the connection has ended before the reply, so the outcome is unknown';
      throw new ApiError('OUTCOME_UNKNOWN', problem, 'look at the znode before you repeat it');
    }
    const { code } = error as { code: number };
    if (code === ErrorCode.MARSHALLINGERROR) {
      const problem = 'the change is too large: a request can have at most 1 MiB';
      throw new ApiError('TOO_LARGE', problem, 'shorten or split the data');
    }
    return { kind: 'refused', code, index: indexOf(error) };
  }
}

function indexOf(error: unknown): number {
  return error instanceof MultiError ? error.index : 0;
}

function toStat({ ctimeMs, mtimeMs, ...others }: NodeStat): Stat {
  return { ...others, ctime: int64FromNumber(ctimeMs), mtime: int64FromNumber(mtimeMs) };
}

function toAclEntry({ perms, id: { scheme, id } }: ACL): ApiAclEntry {
  const isMasked = scheme === 'digest' && id?.endsWith(':x') === true;
  return { scheme, id, perms, ...(isMasked ? { isMasked } : {}) };
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((path, at) => path === b[at]);
}
