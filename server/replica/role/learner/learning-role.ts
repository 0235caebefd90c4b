import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { type ServerId, serverIdFromInt64 } from '../../../../election/membership/server-id.ts';
import { fitnessOf } from '../../../../election/zab/hand-over.ts';
import type { SnapshotReceiver } from '../../../../election/zab/leader-stream.ts';
import { Learner } from '../../../../election/zab/learner.ts';
import type { LearnerEffects } from '../../../../election/zab/learner-effects.ts';
import { equalInt64, int64ToNumber } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import {
  decodeInt,
  decodeLeaseAge,
  decodeLong,
  decodeRevalidated,
  encodeInt,
  encodeRevalidate,
  encodeTouched,
  LEASE_QUESTION,
} from '../../../../protocol/quorum-bodies.ts';
import { firstZxidOf, type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import { SnapshotLoader } from '../../../../storage/snapshot/snapshot-loader.ts';
import { logLostAcls } from '../../../../storage/tree/lost-acls.ts';
import type { TxnResult } from '../../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../../storage/txn/encoded-txn.ts';
import { NOT_RETAINED } from '../../../clients/connection/retained-clients.ts';
import type { Gauges } from '../../../metrics/server-metrics.ts';
import type { ObserverStatus } from '../../../server-status.ts';
import type { CommitListener } from '../../store/live-database.ts';
import type { SyncChange } from '../../store/replica-files.ts';
import type { LeaderEpochs, LogListener, ReplicaStore } from '../../store/replica-store.ts';
import { shareContention } from '../contention-sharing.ts';
import {
  type ReportParts,
  type Role,
  type RoleParts,
  reportOf,
  whenEpochStored,
  whenStored,
} from '../role.ts';
import { SecretReceiver, type SharingParts } from '../secret-sharing.ts';
import { TxnTimes } from '../txn-times.ts';
import { LeaderConnection, type LearnerMasterAddress } from './leader-connection.ts';
import { LearnedMembers } from './learned-members.ts';
import { LearnerService } from './learner-service.ts';
import { ObserverMasterPort } from './observer-master-port.ts';

/**
 * Role of a follower or observer. It connects the state machine of the learner with the leader, the
 * disk and the clients.
 */
export class LearningRole implements Role, LogListener, CommitListener {
  readonly #parts: RoleParts;
  readonly #kind: 'follower' | 'observer';
  readonly learner: Learner;
  readonly #connection: LeaderConnection;
  readonly proposalSizes: null = null;
  /** Snapshot with which this role started; null if there was none. */
  #snapshot: DatabaseReceiver | null = null;
  /** Null until UPTODATE. */
  #service: LearnerService | null = null;
  /** Null if this server serves no observers. */
  #observers: ObserverMasterPort | null = null;
  /** As in `LearnerEffects.commit`, for the running commit. */
  #designatedLeader: Int64 | null = null;
  #isOver = false;
  #hasWarnedOfLimits = false;
  readonly #times = new TxnTimes();
  readonly #members: LearnedMembers;
  readonly #secrets: SecretReceiver;

  /** @param masters servers that send transactions, tried in this order */
  constructor(
    parts: RoleParts,
    kind: 'follower' | 'observer',
    masters: readonly LearnerMasterAddress[],
  ) {
    this.#parts = parts;
    this.#kind = kind;
    this.#members = new LearnedMembers(parts, kind);
    const { config, ensemble, serverId, replica, epochs, clock } = parts;
    const [master] = masters;
    this.learner = new Learner(
      {
        kind,
        sid: serverId,
        acceptedEpoch: epochs.accepted,
        currentEpoch: epochs.current,
        abstains: replica.isUnreadable,
        lastZxid: replica.syncZxid,
        lineage: {
          hasZnodes: replica.hasZnodes,
          epochIds: epochs.ids,
          committed: epochs.commitRecorder.write,
        },
        isLogging: replica.isLogging,
        retainsClients: parts.clients.state === 'retaining',
        keeper: parts.clients.keeper?.capabilities,
        servesObservers: kind === 'follower' && ensemble.observerMasterPort !== null,
        configVersion: parts.host.membership.versionFor(master?.sid),
        tickTimeMs: config.tickTimeMs,
        initLimitTicks: ensemble.initLimitTicks,
        syncLimitTicks: ensemble.syncLimitTicks,
        startLimitMs: parts.startLimitMs,
      },
      this.#effects(),
      clock.monotonicMs(),
    );
    this.#connection = new LeaderConnection(parts, masters, this.learner);
    this.#secrets = registerMember(this.learner, parts, parts.clients);
  }

  get #running(): LearnerService {
    assert(this.#service !== null, 'a learner that serves must have a service');
    return this.#service;
  }

  get isTentative(): boolean {
    return this.learner.isDiscovering;
  }

  get silentMs(): number {
    return this.learner.silentMs;
  }

  /** The server that sends transactions to this one. */
  get masterId(): ServerId | null {
    return this.#connection.masterId;
  }

  get observers(): readonly ObserverStatus[] {
    return this.#observers?.connections.observers ?? [];
  }

  onSettingsChanged(): void {
    this.#parts.directory.report(this.learner);
  }

  resetObserverStats(): void {
    this.#observers?.connections.resetObserverStats();
  }

  get gauges(): Gauges {
    const observers = this.#observers;
    return observers === null ? {} : { synced_observers: () => observers.syncedCount };
  }

  start(): void {
    this.#parts.replica.subscribe(this);
    this.#connection.start();
  }

  stop(): void {
    this.#end(null);
  }

  onDurable(zxid: Zxid): void {
    whenStored(this.#parts, zxid, () => {
      this.#onAcknowledging(zxid);
      this.#connection.complete(() => this.learner.onDurable(zxid));
    });
  }

  /** Records how long the last transaction of each sync took until it could be acknowledged. */
  #onAcknowledging(zxid: Zxid): void {
    if (this.#kind !== 'follower' || !this.learner.isServing) return;
    const { clock, metrics } = this.#parts;
    const ms = this.#times.since(zxid, clock.wallMs());
    if (ms !== undefined) metrics.proposal_ack_creation_latency.add(ms);
  }

  #effects(): LearnerEffects {
    const { replica, epochs, server, memory, clients, host, log, metrics, clock } = this.#parts;
    const onFailed = (error: Error): void =>
      server.fatal(error, 'cannot store the history of the leader');
    return {
      send: (packets) => this.#connection.send(packets),
      flush: () => this.#connection.flush(),
      writeAcceptedEpoch: (epoch, ids) =>
        epochs.accept(epoch, ids, () =>
          this.#connection.complete(() => this.learner.onAcceptedEpochWritten()),
        ),
      writeCurrentEpoch: (epoch, ids) =>
        epochs.enter(epoch, ids, () =>
          whenEpochStored(this.#parts, () =>
            this.#connection.complete(() => this.learner.onCurrentEpochWritten()),
          ),
        ),
      truncate: (zxid) => {
        if (replica.live.isAfter(zxid)) clients.disconnectClients(NOT_RETAINED.reload);
        log.warn(
          { zxid: zxidToString(zxid), last: zxidToString(replica.lastZxid) },
          'the leader does not have the last transactions of this server: truncating them',
        );
        const { progress, leaderHasCommittedWrites: isRedundant } = this.learner;
        replica.truncate(zxid, { progress, isRedundant }).then((isDone) => {
          if (isDone) host.membership.onTruncated(zxid);
          if (isDone) this.#connection.complete(() => this.learner.onTruncated());
          else if (!this.#isOver)
            this.learner.end('cannot truncate the history: a snapshot is needed');
        }, onFailed);
      },
      receiveSnapshot: (zxid) => {
        clients.disconnectClients(NOT_RETAINED.snapshot);
        log.info({ leader: this.learner.epoch }, 'receiving a snapshot from the leader');
        const snapshot = {
          zxid,
          epochs: { leader: this.learner.epoch, current: epochs.current },
          progress: this.learner.progress,
          isRedundant: this.learner.leaderHasCommittedWrites,
          copy: replica.copySnapshot(() =>
            this.#connection.complete(() => this.learner.progress.onCopied()),
          ),
        };
        if (memory !== null && !memory.hasSpaceForSecondTree) {
          replica.release(snapshot.epochs, () => memory.collectGarbage());
        }
        this.#snapshot = new DatabaseReceiver(replica, snapshot, (error) => {
          if (error === null) host.membership.onTruncated(zxid);
          if (error === null) this.#connection.complete(() => this.learner.onSnapshotStored());
          else onFailed(error);
        });
        this.#connection.receive(this.#snapshot);
      },
      append: (zxid, txn) => {
        this.#compareLimits(txn.length);
        const timeMs = this.#times.note(zxid, txn);
        // During the synchronization, the times of the transactions have no meaning.
        if (this.#kind === 'follower' && this.learner.isServing) {
          metrics.learner_proposal_received_count.add(1);
          metrics.proposal_latency.add(Math.max(0, clock.recent.wallMs() - timeMs));
        }
        this.#members.onProposal(txn);
        replica.receive(zxid, txn);
      },
      commit: (zxid, designatedLeader) => {
        if (!this.learner.isServing && !this.#isOver)
          assert.fail('nothing may be applied before UPTODATE');
        this.#designatedLeader = designatedLeader;
        replica.live.commit(zxid, this);
      },
      activate: (designatedLeader) => this.#endFor(this.#members.onActivated(designatedLeader)),
      configure: (text) => this.#members.onNewLeader(text),
      serve: () => this.#serve(),
      report: () => ({
        touched: this.#running.sessions.takeTouched(),
        ...reportOf(this.#parts),
      }),
      rejected: (why) => host.rejected(why),
      ended: (why) => this.#end(why),
    };
  }

  /** Handles what the leader says about the sessions and syncs of this server's clients. */
  #registerService({ sessions, forwarder }: LearnerService): void {
    const { side } = this.learner;
    // The answer to the question acknowledges the report in the reply to this PING.
    side.on('PING', () => sessions.lease.ask());
    side.on('SYNC', () => forwarder.onSynced());
    side.on('MOVED', (data) => sessions.onMoved(decodeLong(data)));
    side.on('REVALIDATE', (data) => {
      const { id, valid, needsSync } = decodeRevalidated(data);
      if (equalInt64(id, LEASE_QUESTION)) sessions.lease.onAnswer(decodeLeaseAge(data));
      else if (this.#observers?.onRevalidated(id, valid, needsSync) !== true)
        sessions.onRevalidated(id, valid, needsSync);
    });
  }

  /** Warns once if the leader has accepted a longer transaction than this server would have. */
  #compareLimits(txnBytes: number): void {
    const { juteMaxBufferBytes, juteMaxBufferExtraBytes } = this.#parts.config;
    if (this.#hasWarnedOfLimits || txnBytes <= juteMaxBufferBytes + juteMaxBufferExtraBytes) return;
    // It can be a large multi of ClickHouse.
    if (this.#parts.config.keeper !== null) return;
    this.#hasWarnedOfLimits = true;
    this.#parts.log.warn(
      { juteMaxBuffer: juteMaxBufferBytes, txnBytes },
      'this server has accepted a longer transaction than its own clients could write: a leader had ' +
        'a larger jute.maxbuffer, or clickhouse.enabled; set both keys alike on all servers',
    );
  }

  onCommitted(txn: EncodedTxn, result: TxnResult): void {
    const { metrics, clock } = this.#parts;
    if (this.#service === null || this.#isOver) return;
    const tookMs = clock.recent.wallMs() - int64ToNumber(txn.header.time);
    metrics.learner_commit_received_count.add(1);
    metrics.commit_propagation_latency.add(Math.max(0, tookMs));
    this.#service.committed(txn, result);
    // The observers get it from the window, which can be shorter than what one packet commits.
    this.#observers?.onCommitted(this.#designatedLeader);
    if (txn.type === OpCode.closeSession) this.#observers?.onSessionClosed(txn.header.clientId);
  }

  #serve(): void {
    const { replica, serviceParts, host, metrics, clock, ensemble, clients } = this.#parts;
    const { epoch } = this.learner;
    assert(this.#parts.epochs.current === epoch, 'a learner must store its epoch before it serves');
    const syncTime =
      this.#kind === 'follower' ? metrics.follower_sync_time : metrics.observer_sync_time;
    syncTime.add(Math.round(clock.monotonicMs() - this.#connection.connectedMs));
    // As on the leader: clients that were connected to it have seen the first zxid of the epoch.
    replica.database.beginEpoch(firstZxidOf(epoch));
    this.#endSnapshot();
    this.#endFor(this.#members.onUpToDate(replica.database.lastProcessedZxid));
    if (this.#isOver) return;
    this.#secrets.onUpToDate();
    const follow = (): void => clients.keeper?.follow(this.learner.leaderCapabilities);
    follow();
    this.learner.side.on('CAPABILITIES', follow);
    this.#service = new LearnerService(this.#kind, serviceParts(), {
      ...this.learner.leaderCapabilities,
      // Requests of clients whose connections are being closed are not forwarded.
      request: (request, ids) => {
        if (this.learner.isServing) this.learner.request(request, ids);
      },
      revalidate: (sessionId, timeoutMs) => {
        this.#observers?.onRevalidating(sessionId, null);
        this.learner.tell('REVALIDATE', encodeRevalidate(sessionId, timeoutMs));
      },
      askForLease: () => this.learner.tell('REVALIDATE', encodeRevalidate(LEASE_QUESTION, 0)),
      stayed: (sessions) => this.learner.tell('STAYED', encodeTouched(sessions)),
    });
    this.#registerService(this.#service);
    const port = this.#kind === 'follower' ? ensemble.observerMasterPort : null;
    if (port !== null) {
      this.#observers = new ObserverMasterPort(this.#parts, port, {
        learner: this.learner,
        service: this.#service,
        toLeader: this.#connection,
        secrets: this.#secrets,
      });
    }
    const { contention } = this.#service.service.admission.floods;
    const master = this.#observers?.master ?? null;
    shareContention(contention, { toLeader: this.learner, master }, clock);
    host.serve(this.#service.service, epoch);
    this.#observers?.start();
  }

  /**
   * Marks the database as consistent after a snapshot. The leader has committed everything that it
   * had applied while it sent the snapshot before it sends UPTODATE, so that no transaction is
   * incomplete now.
   */
  #endSnapshot(): void {
    const { replica, log } = this.#parts;
    replica.markCommitted();
    if (this.#snapshot !== null) logLostAcls(replica.database.tree, log);
    this.#snapshot = null;
  }

  /** Ends this role if there is a reason; null if there is none. */
  #endFor(why: string | null): void {
    if (why !== null) this.#end(why);
  }

  /** @param why null if the host has stopped this role, and expects no call */
  #end(why: string | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#connection.close();
    this.#snapshot?.abandon();
    this.#observers?.stop();
    this.learner.end(why ?? 'stopped');
    this.#parts.replica.unsubscribe(this);
    this.#parts.replica.restore();
    if (why !== null) this.#parts.host.ended(why);
  }
}

/**
 * Registers the side protocols in which witnesses take part too: profiles, the balance of clients,
 * hand-overs, and secrets, whose receiver it returns.
 *
 * @param clients null for a witness, which has no clients and cannot lead
 */
export function registerMember(
  learner: Learner,
  parts: SharingParts & ReportParts & Pick<RoleParts, 'directory'>,
  clients: RoleParts['clients'] | null,
): SecretReceiver {
  const { directory, host } = parts;
  directory.follow(learner);
  learner.side.on('CLIENTS', (data) => {
    if (data === null) learner.tell('CLIENTS', encodeInt(clients?.moves.balancedCount ?? -1));
    else clients?.moves.balance(decodeInt(data));
  });
  learner.side.on('HANDOVER', (data) => {
    const next = data === null ? null : serverIdFromInt64(decodeLong(data));
    if (next === null) {
      // The reply follows the last request that this server forwards.
      clients?.deferRequests();
      learner.tell('HANDOVER', encodeInt(fitnessOf(reportOf(parts))));
    } else if (next === undefined) {
      clients?.resumeRequests();
    } else {
      host.handedOver(next);
      learner.end(`the leader has handed over to server ${next}`);
    }
  });
  return new SecretReceiver(parts, learner);
}

/**
 * Creates a database from the snapshot that a leader sends, and then replaces the current one by
 * it.
 *
 * Apache's leader reads its tree while the tree changes, so that the snapshot can contain parts of
 * transactions that the leader sends afterwards. The database is consistent once everything that
 * was committed before UPTODATE is applied.
 */
class DatabaseReceiver implements SnapshotReceiver {
  readonly #replica: ReplicaStore;
  readonly #database: ReturnType<ReplicaStore['emptyDatabase']>;
  readonly #loader: SnapshotLoader;
  readonly #epochs: LeaderEpochs;
  readonly #change: SyncChange;
  readonly #onStored: (error: Error | null) => void;
  #isStoring = false;

  constructor(
    replica: ReplicaStore,
    {
      zxid,
      epochs,
      ...change
    }: SyncChange & { readonly zxid: Zxid; readonly epochs: LeaderEpochs },
    onStored: (error: Error | null) => void,
  ) {
    this.#replica = replica;
    this.#epochs = epochs;
    this.#change = change;
    this.#onStored = onStored;
    this.#database = replica.emptyDatabase();
    this.#database.isConsistent = false;
    const options = { file: 'SNAP of the leader', zxid, form: 'body', logsFollow: true } as const;
    this.#loader = new SnapshotLoader(this.#database, options);
  }

  get isDone(): boolean {
    return this.#loader.isDone;
  }

  get isBehind(): boolean {
    return this.#change.copy?.isBehind === true;
  }

  push(chunk: Buffer): number {
    const usedBytes = this.#loader.push(chunk);
    this.#change.copy?.push(chunk.subarray(0, usedBytes));
    this.#replica.garbage?.onInput(usedBytes);
    return usedBytes;
  }

  /** Removes the file of a snapshot that will not be stored. */
  abandon(): void {
    if (!this.#isStoring) void this.#change.copy?.discard();
  }

  store(): void {
    const { copy } = this.#change;
    // The database has a substitute for a lost ACL, but the bytes of the leader do not.
    if (this.#loader.end().lacksAcls) void copy?.discard();
    else copy?.end(this.#database);
    this.#isStoring = true;
    this.#replica.replace(this.#database, this.#epochs, this.#change).then(
      () => this.#onStored(null),
      (error: Error) => this.#onStored(error),
    );
  }
}
