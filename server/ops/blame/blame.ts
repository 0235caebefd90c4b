import type { Int64 } from 'jute-ts';
import type {
  BlameReport,
  ClientReport,
  CountersReport,
  LastWriteReport,
  SessionDetailReport,
  SessionReport,
  SessionsReport,
  TopReport,
} from '../../../health/activity/blame-report.ts';
import { MAX_EXAMINED, type Owners, readOwners } from '../../../health/activity/read-owners.ts';
import { visitInTurns } from '../../../lib/turn-queue.ts';
import { isoUtcTime } from '../../../lib/utc-time.ts';
import type { AccessReport } from '../../../protocol/access-report.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import type { TxnHeader } from '../../../protocol/generated/txn.ts';
import {
  equalInt64,
  INT64_ZERO,
  int64FromHex,
  int64Key,
  int64ToHex,
  int64ToNumber,
} from '../../../protocol/int64.ts';
import { OpCode, opCodeName } from '../../../protocol/op-code.ts';
import { encodePath } from '../../../protocol/path-bytes.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedOp, EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { TreePort } from '../../../subtree/tree/tree-port.ts';
import { explainAccess, unauthenticatedReport } from '../../clients/auth/explain-access.ts';
import { meetsRequirement } from '../../clients/connection/authenticator.ts';
import type { ClientConnection } from '../../clients/connection/client-connection.ts';
import type { ReplySampler, SampledReply } from '../../clients/request/reply-sampler.ts';
import type {
  Request,
  Requester,
  RequestOrigin,
  SessionConnection,
} from '../../clients/request/request.ts';
import type { RequestObserver } from '../../clients/request/request-observer.ts';
import type { QuorumPeer } from '../../quorum-peer.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import { AuthorRecorder } from './author-recorder.ts';
import { type KnownClient, KnownClients } from './known-clients.ts';
import { LastWriters } from './last-writers.ts';
import { TrafficSample, trafficOf } from './traffic-sample.ts';

const MAX_WATCHERS = 100;
const MAX_PATHS = 1000;
const TOP_SECONDS = 60;

/**
 * Answers who holds a znode, who watches it, who has written it last, and which clients and paths
 * are busiest. It always records, in bounded memory; see `LastWriters`, `KnownClients` and
 * `TrafficSample`. `AuthorRecorder` stores the clients that write.
 */
export class Blame implements RequestObserver, ReplySampler {
  readonly #peer: Pick<QuorumPeer, 'config' | 'replica' | 'clients' | 'shared'>;
  readonly #tree: TreePort;
  readonly #writers = new LastWriters();
  readonly #clients: KnownClients;
  readonly #traffic = new TrafficSample();
  readonly #authors: AuthorRecorder | null;
  /** Origin of the last write. */
  #lastOrigin: RequestOrigin | null = null;

  /** @param tree reads as the super user */
  constructor(peer: QuorumPeer, tree: TreePort) {
    const { config, replica, shared } = peer;
    this.#peer = peer;
    this.#tree = tree;
    this.#clients = new KnownClients((ids) => shared.access.usersOf(ids));
    this.#authors =
      config.recordsAuthors && replica.isLogging
        ? new AuthorRecorder(replica.authors, (origin) => this.#describe(origin))
        : null;
  }

  // -- recording ----------------------------------------------------------------------------------

  onApplied(txn: EncodedTxn, result: TxnResult, request: Request | null): void {
    if (request !== null) this.#noteClient(request);
    if (this.#authors !== null) this.#noteAuthor(this.#authors, txn, result, request);
    const { header } = txn;
    // A multi with an error has no other effects.
    if (result.err !== ErrorCode.OK) return;
    if (txn.type === OpCode.closeSession) {
      const deletes = txn.ops.concat(result.unlisted ?? []);
      for (const op of deletes) this.#writers.add(op, txn.type, header);
    } else if (txn.type === OpCode.multi) {
      visitInTurns(this.#peer.shared.clock, TurnBudget.RECORDED_OPS, txn.ops, (op) =>
        this.#noteWrite(op, header),
      );
    } else {
      this.#noteWrite(txn.op, header);
    }
  }

  #noteAuthor(
    authors: AuthorRecorder,
    txn: EncodedTxn,
    result: TxnResult,
    request: Request | null,
  ): void {
    const { header, type } = txn;
    // The server's own requests have no identities.
    const origin = request === null || request.origin.ids.length === 0 ? null : request.origin;
    if (type !== OpCode.closeSession) {
      authors.onApplied(
        header,
        origin,
        result.err === ErrorCode.OK && type !== OpCode.createSession,
      );
      return;
    }
    const isWrite = txn.ops.length + (result.unlisted?.length ?? 0) > 0;
    // Only a leader's own request has no xid.
    if (origin !== null || header.cxid !== 0) authors.onApplied(header, origin, isWrite);
    else
      authors.onExpired(header, isWrite ? this.#clients.get(int64Key(header.clientId)) : undefined);
  }

  #describe({ sessionId, ids, connection }: RequestOrigin): KnownClient {
    const address = connection?.transport.remoteAddress ?? addressOf(ids);
    const port = connection?.transport.remotePort ?? 0;
    return this.#clients.replace(int64Key(sessionId), address, port, ids);
  }

  #noteWrite(op: EncodedOp, header: TxnHeader): void {
    const { type, nodeId } = op;
    // The server itself changes the node of the configuration, too.
    if (nodeId !== 0 && type !== OpCode.reconfig) this.#writers.addNode(nodeId, type, header);
    else if (op.pathBytes > 0 && type !== OpCode.check) this.#writers.add(op, type, header);
  }

  onRefused(): void {
    // Nothing was written.
  }

  onAbandoned(): void {
    // The transaction has the session.
  }

  add(reply: SampledReply): void {
    const { session, ids, transport } = reply.connection;
    if (session !== null) {
      this.#clients.note(session.key, transport.remoteAddress, transport.remotePort, ids);
    }
    this.#traffic.add(reply, (session && this.#clients.get(session.key)?.users) ?? []);
  }

  #noteClient({ origin }: Request): void {
    // The requests of a client have one origin.
    if (origin === this.#lastOrigin) return;
    this.#lastOrigin = origin;
    const { session, sessionId, ids, connection } = origin;
    // The server's own requests have no identities.
    if (ids.length === 0) return;
    const address = connection?.transport.remoteAddress ?? addressOf(ids);
    const port = connection?.transport.remotePort ?? 0;
    this.#clients.note(session?.key ?? int64Key(sessionId), address, port, ids);
  }

  // -- reports ------------------------------------------------------------------------------------

  /** Returns who has to do with a path, whether or not there is a znode. */
  blame(path: string): BlameReport {
    const { tree } = this.#peer.replica.database;
    const node = tree.find(path);
    const exists = node >= 0;
    const owner = exists ? tree.ephemeralOwner(node) : INT64_ZERO;
    const watches = this.#peer.clients.current?.watches;
    const watchers = watches === undefined ? [] : [...watches.watchersOf(path)];
    return {
      path,
      exists,
      holder: equalInt64(owner, INT64_ZERO) ? null : this.#clientOf(owner),
      lastWrite: this.#lastWrite(path, node),
      watchers: watchers
        .slice(0, MAX_WATCHERS)
        .map((watcher) => this.#clientOf((watcher as Requester).session?.id ?? INT64_ZERO)),
      watcherCount: watchers.length,
    };
  }

  /** Resolves with the holders and waiters, whatever their ACLs. @throws ApiError without a quorum */
  async owners(path: string, maxBelow: number): Promise<Owners | null> {
    await this.#tree.sync();
    return readOwners(this.#tree, path, { maxListed: MAX_EXAMINED, maxBelow });
  }

  /** Returns the clients and paths of this server with the most requests in the last minute. */
  top(limit: number = 10): TopReport {
    const nowMs = this.#peer.shared.clock.monotonicMs();
    const clients = this.#traffic.busiest('clients', nowMs).slice(0, limit);
    const paths = this.#traffic.busiest('paths', nowMs).slice(0, limit);
    return {
      seconds: TOP_SECONDS,
      clients: clients.map((entry) => ({
        ...this.#clientOf(int64FromHex(entry.key) ?? INT64_ZERO),
        ...trafficOf(entry),
      })),
      paths: paths.map((entry) => ({ path: entry.key, ...trafficOf(entry) })),
    };
  }

  /**
   * Returns the counters behind {@link top}, from which a caller computes present rates.
   *
   * @param sinceMs `nowMs` of the caller's previous report
   */
  counters(sinceMs: number = Infinity): CountersReport {
    const nowMs = this.#peer.shared.clock.monotonicMs();
    const clients = new Map<string, ClientReport>();
    const sessionOf = (key: string): string => {
      if (!clients.has(key)) clients.set(key, this.#clientOf(int64FromHex(key) ?? INT64_ZERO));
      return clients.get(key)!.session;
    };
    const slices = this.#traffic.slices(nowMs).map((slice) => ({
      ...slice,
      clients: slice.clients.map((it) => ({ ...it, session: sessionOf(it.session) })),
    }));
    let sessionCount = 0;
    for (const { session } of this.#peer.clients.connections)
      if (session !== null) sessionCount += 1;
    const subtrees = this.#traffic.subtrees(sinceMs, nowMs);
    return { nowMs, sessionCount, slices, clients: [...clients.values()], subtrees };
  }

  /** Returns the sessions whose clients are connected to this server. */
  sessions(): SessionsReport {
    const { shared, clients } = this.#peer;
    const { tree } = this.#peer.replica.database;
    const watches = clients.current?.watches;
    const sessions: SessionReport[] = [];
    for (const connection of clients.connections) {
      const { session, stats } = connection;
      if (session === null || watches === undefined) continue;
      sessions.push({
        session: connection.sessionHex,
        address: connection.remote,
        users: shared.access.usersOf(connection.ids),
        timeoutMs: session.timeoutMs,
        connectedAtMs: Math.floor(stats.establishedAtMs),
        requestCount: stats.requestCount,
        ephemeralCount: tree.ephemeralCountOf(session.id),
        watchCount:
          watches.data.watchCountOf(connection) + watches.children.watchCountOf(connection),
      });
    }
    return { sessions };
  }

  /** Returns what a session would lose by its end. */
  sessionDetail(session: Int64): SessionDetailReport {
    const { tree } = this.#peer.replica.database;
    const service = this.#peer.clients.current;
    const connection = service?.sessions.connectionOf(session) as
      | ClientConnection
      | null
      | undefined;
    const ephemerals: string[] = [];
    for (const node of tree.ephemeralsOf(session)) {
      if (ephemerals.push(tree.path(node)) === MAX_PATHS) break;
    }
    const detail = {
      exists: this.#peer.replica.database.sessions.has(int64Key(session)),
      ephemerals: ephemerals.sort(),
      ephemeralCount: tree.ephemeralCountOf(session),
    };
    if (!service || !connection)
      return { ...detail, isConnected: false, watches: null, watchCount: null };
    const tables = [service.watches.data, service.watches.children];
    const watchCount = tables.reduce((count, it) => count + it.watchCountOf(connection), 0);
    const paths = new Set(tables.flatMap((it) => it.pathsOf(connection, MAX_PATHS / watchCount)));
    return {
      ...detail,
      exists: true,
      isConnected: true,
      watches: [...paths].sort().slice(0, MAX_PATHS),
      watchCount,
    };
  }

  /**
   * Returns what a session may do with a znode, for an administrator. Identities belong to a
   * connection, so for a session without one to this server it returns what is known of the client.
   */
  accessOf(session: Int64, path: string): AccessReport | ClientReport {
    const { config, shared, clients, replica } = this.#peer;
    const ids = clients.current?.sessions.connectionOf(session)?.ids;
    if (ids === undefined) return this.#clientOf(session);
    if (!meetsRequirement(ids, config.enforceAuth)) return unauthenticatedReport(path, ids);
    return explainAccess(shared.access, replica.database.tree, { path, ids, showsAllAcls: true });
  }

  #lastWrite(path: string, node: number): LastWriteReport | null {
    const { tree } = this.#peer.replica.database;
    const written = node < 0 ? null : { nodeId: tree.nodeId(node), mzxid: tree.mzxid(node) };
    const write = this.#writers.find(encodePath(path), written);
    if (write !== null) {
      return {
        operation: opCodeName(write.type),
        time: isoUtcTime(write.timeMs),
        zxid: zxidToString(write.zxid),
        client: equalInt64(write.session, INT64_ZERO) ? null : this.#clientOf(write.session),
      };
    }
    if (node < 0) return null;
    const time = isoUtcTime(int64ToNumber(tree.mtime(node)));
    return { operation: null, time, zxid: zxidToString(tree.mzxid(node)), client: null };
  }

  #clientOf(session: Int64): ClientReport {
    const { shared, clients } = this.#peer;
    const connection = clients.current?.sessions.connectionOf(session) ?? null;
    const known = this.#clients.get(int64Key(session));
    const knownAddress = known?.port ? `/${known.address}:${known.port}` : known?.address;
    return {
      session: `0x${int64ToHex(session)}`,
      address: connection?.remote ?? knownAddress ?? null,
      users: connection === null ? (known?.users ?? null) : shared.access.usersOf(connection.ids),
      place: this.#placeOf(session, connection),
    };
  }

  #placeOf(session: Int64, connection: SessionConnection | null): string {
    if (connection !== null) return 'connected to this server';
    const { config, clients } = this.#peer;
    if (config.ensemble === null || config.serverId === null) return 'not connected';
    const server = clients.current?.sessions.serverOf(session) ?? null;
    if (server !== null) return `connected to server ${server}`;
    // The top byte of a session id is the server that has created it.
    return `connected elsewhere, or not at all; session created by server ${session.hi >>> 24}`;
  }
}

/** Returns the address of a client whose request another server has forwarded. */
function addressOf(ids: readonly Id[]): string | null {
  for (const { scheme, id } of ids) if (scheme === 'ip') return id;
  return null;
}
