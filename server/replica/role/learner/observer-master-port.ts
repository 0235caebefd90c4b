import { type Int64, JuteWriter } from 'jute-ts';
import { serverIdToInt64 } from '../../../../election/membership/server-id.ts';
import { listeningEndpointsOfLine } from '../../../../election/membership/server-line.ts';
import type { Listener } from '../../../../election/ports.ts';
import type { Learner } from '../../../../election/zab/learner.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import {
  ObserverMaster,
  type ObserverMasterEffects,
} from '../../../../election/zab/observer-master.ts';
import { listenQuorum } from '../../../../election/zab/quorum-link.ts';
import type { Timer } from '../../../../lib/clock.ts';
import { DeadlineTimer } from '../../../../lib/deadline-timer.ts';
import { RetryDelay } from '../../../../lib/retry-delay.ts';
import { writeDeleteRequest } from '../../../../protocol/generated/proto.ts';
import { equalInt64, int64Key } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import {
  decodeLong,
  decodeRevalidate,
  encodeLeaseAnswer,
  encodeRelayedObservers,
  encodeRevalidate,
  encodeRevalidated,
  LEASE_QUESTION,
  type LearnerRequest,
  type TouchedSession,
  visitTouched,
} from '../../../../protocol/quorum-bodies.ts';
import { SESSION_GONE } from '../../../clients/request/request.ts';
import type { ContentionLinks } from '../contention-sharing.ts';
import { announceCapabilities } from '../leader/keeper-members.ts';
import { LearnerConnections } from '../leader/learner-connections.ts';
import type { RoleParts } from '../role.ts';
import type { SecretReceiver } from '../secret-sharing.ts';
import type { LeaderConnection } from './leader-connection.ts';
import type { LearnerService } from './learner-service.ts';

const MAX_OBSERVERS = 1000;

/** This server as a follower. */
export type Following = {
  readonly learner: Learner;
  readonly service: LearnerService;
  readonly toLeader: Pick<LeaderConnection, 'isFull' | 'onDrain'>;
  readonly secrets: SecretReceiver;
};

/**
 * Port on which a follower serves observers (`observerMasterPort`). It forwards requests and
 * replies between them and the leader.
 */
export class ObserverMasterPort {
  readonly #parts: RoleParts;
  readonly #port: number;
  readonly #learner: Learner;
  readonly #service: LearnerService;
  readonly #toLeader: Following['toLeader'];
  readonly #master: ObserverMaster;
  readonly connections: LearnerConnections;
  /**
   * Observers that have asked about a session, by its key, in the order in which the leader was
   * asked. Null stands for a question of this server.
   */
  readonly #revalidations = new Map<string, (LearnerHandler | null)[]>();
  /**
   * Observer to which a session's client was last connected, by the session's key. Null if the
   * client has resumed its session on this server since, or if that observer has disconnected.
   */
  readonly #owners = new Map<string, LearnerHandler | null>();
  /** Observers that have asked for the lease before. */
  readonly #leased = new WeakSet<LearnerHandler>();
  #listener: Listener | null = null;
  readonly #timer: DeadlineTimer;
  #listenTimer: Timer | null = null;
  readonly #listenDelay: RetryDelay = new RetryDelay({ firstMs: 1000, maxMs: 60_000 });

  constructor(parts: RoleParts, port: number, { learner, service, toLeader, secrets }: Following) {
    this.#toLeader = toLeader;
    toLeader.onDrain = () => this.connections.resumeAll();
    this.#parts = parts;
    this.#port = port;
    this.#learner = learner;
    this.#service = service;
    const { config, ensemble, serverId, replica, clock } = parts;
    const { membership } = parts.host;
    this.#master = new ObserverMaster(
      {
        sid: serverId,
        epoch: learner.epoch,
        get leaderCapabilities() {
          return learner.leaderCapabilities;
        },
        lineage: () => ({ hasZnodes: replica.hasZnodes, epochIds: parts.epochs.ids }),
        get configVersion() {
          return membership.current.version;
        },
        get configText() {
          return Buffer.from(membership.current.text);
        },
        tickTimeMs: config.tickTimeMs,
        initLimitTicks: ensemble.initLimitTicks,
        syncLimitTicks: ensemble.syncLimitTicks,
        get maxConcurrentSnapSyncs() {
          return ensemble.maxConcurrentSnapSyncs;
        },
        get maxConcurrentDiffSyncs() {
          return ensemble.maxConcurrentDiffSyncs;
        },
        maxLearners: MAX_OBSERVERS,
        forceSnapshotSync: ensemble.forceSnapshotSync,
        get queueLimitBytes() {
          return ensemble.observerMasterLimitBytes;
        },
      },
      replica.live.window,
      replica.database.lastTxnZxid,
      this.#effects(),
      clock.monotonicMs(),
    );
    const host = this.#master;
    this.#timer = new DeadlineTimer(
      clock,
      () => host.deadlineMs,
      (nowMs) => {
        // The clients of this server can keep the connection from draining.
        if (!toLeader.isFull) this.connections.resumeAll();
        host.onTimeout(nowMs);
        this.#touchDelayed();
        // A reconfig can have made an observer a member.
        secrets.sender.update();
        this.connections.logProgress();
      },
    );
    const { memory } = parts.serviceParts();
    this.connections = new LearnerConnections({ ...parts, host, memory });
    this.#register(secrets);
  }

  /** Registers the side protocols, which this server relays between leader and observers. */
  #register(secrets: SecretReceiver): void {
    const learner = this.#learner;
    const { side, observers } = this.#master;
    secrets.sender.register(side, () => secrets.report());
    const reportObservers = ({ hasAcceptedEpoch }: LearnerHandler): void => {
      if (!hasAcceptedEpoch) return;
      secrets.report();
      if (learner.leaderCapabilities.largeMultis === 'none') return;
      const relayed = [...observers]
        .filter((it) => it.hasAcceptedEpoch)
        .map(({ sid, capabilities }) => ({ sid: serverIdToInt64(sid!), ...capabilities }));
      learner.tell('CAPABILITIES', encodeRelayedObservers(relayed));
    };
    side.on('accepted', reportObservers);
    side.on('closed', reportObservers);
    side.on('PING', (_, data) =>
      visitTouched(data, (id, timeoutMs) => this.#service.sessions.relayTouched(id, timeoutMs)),
    );
    side.on('REVALIDATE', (observer, data) => this.#revalidate(observer, decodeRevalidate(data)));
    learner.side.on('CAPABILITIES', () =>
      announceCapabilities(observers, learner.leaderCapabilities),
    );
    learner.side.on('MOVED', (data) => {
      for (const observer of observers) observer.sessionMoved(decodeLong(data));
    });
  }

  get master(): ContentionLinks['master'] {
    return { side: this.#master.side, learners: this.#master.observers };
  }

  get syncedCount(): number {
    return this.#master.syncedCount;
  }

  start(): void {
    this.#listen();
    this.#timer.start();
  }

  #listen(): void {
    const { network, ensemble, host, log, clock } = this.#parts;
    this.#listener = listenQuorum(
      network,
      listeningEndpointsOfLine(host.membership.own, () => this.#port, ensemble.listensOnAllIps),
      {
        accept: (link, remote) => this.connections.accept(link, remote),
        onListening: (port) => log.info({ port }, 'waiting for observers'),
        // Observers can connect to another server in the meantime.
        onFailed: (reason) => {
          const retryMs = this.#listenDelay.next();
          log.error({ port: this.#port, reason, retryMs }, 'cannot listen on observerMasterPort');
          this.#listenTimer = clock.setTimer(retryMs, () => this.#listen());
        },
      },
    );
  }

  stop(): void {
    this.#listener?.close();
    this.#timer.stop();
    this.#listenTimer?.cancel();
    this.#master.end('this server no longer follows a leader');
  }

  /** Called when a transaction was committed. For the argument, see `LearnerEffects.commit`. */
  onCommitted(designatedLeader: Int64 | null): void {
    const { clock, metrics } = this.#parts;
    const beganMs = clock.monotonicMs();
    this.#master.onCommitted(designatedLeader);
    metrics.om_commit_process_time_ms.add(clock.monotonicMs() - beganMs);
  }

  /** Records a question to the leader about a session; `observer` is null for this server's own. */
  onRevalidating(sessionId: Int64, observer: LearnerHandler | null): void {
    const key = int64Key(sessionId);
    this.#revalidations.set(key, [...(this.#revalidations.get(key) ?? []), observer]);
  }

  /** Handles the leader's reply about a session. Returns false if it is not for an observer. */
  onRevalidated(sessionId: Int64, isValid: boolean, needsSync: boolean): boolean {
    const key = int64Key(sessionId);
    const [observer = null, ...others] = this.#revalidations.get(key) ?? [];
    if (others.length > 0) this.#revalidations.set(key, others);
    else this.#revalidations.delete(key);
    if (observer === null) {
      if (isValid && others.length === 0) this.#owners.set(key, null);
      return false;
    }
    // The session may have been closed before the question, or never have existed.
    const isGone = !isValid && this.#parts.replica.database.sessions.get(key) === undefined;
    if (isGone && others.length === 0) this.#owners.delete(key);
    observer.tell('REVALIDATE', encodeRevalidated(sessionId, isValid, needsSync));
    return true;
  }

  /** Called when a session was closed on all servers. */
  onSessionClosed(sessionId: Int64): void {
    this.#owners.delete(int64Key(sessionId));
  }

  /**
   * Whether the client has moved from the observer to another observer of this follower, or to the
   * follower itself. To the leader, all of them are the same server, so that it would execute a
   * late request from the old connection.
   *
   * deviates: Apache's observer masters forward such a request, after later requests of the client.
   */
  #hasMoved(observer: LearnerHandler, { sessionId, type }: LearnerRequest): boolean {
    const key = int64Key(sessionId);
    if (type === OpCode.createSession) {
      this.#owners.set(key, observer);
      return false;
    }
    const owner = this.#owners.get(key);
    const isElsewhere = owner !== undefined && owner !== observer;
    return isElsewhere || this.#service.sessions.connectionOf(sessionId) !== null;
  }

  /** Reports the sessions of observers that cannot do so in time; see `areReportsDelayed`. */
  #touchDelayed(): void {
    const { sessions } = this.#parts.replica.database;
    for (const [key, observer] of this.#owners) {
      const session = observer?.areReportsDelayed === true ? sessions.get(key) : undefined;
      if (session !== undefined) this.#service.sessions.relayTouched(session.id, session.timeoutMs);
    }
  }

  /** Passes an observer's question about a session on, because only the leader can answer it. */
  #revalidate(observer: LearnerHandler, { id, timeoutMs }: TouchedSession): void {
    if (equalInt64(id, LEASE_QUESTION)) {
      this.#onLeaseQuestion(observer);
      return;
    }
    this.onRevalidating(id, observer);
    this.#owners.set(int64Key(id), observer);
    // To the leader, this server and its observers are the same server, so that it would not notice
    // that the client has moved.
    this.#service.sessions.connectionOf(id)?.close(SESSION_GONE);
    this.#learner.tell('REVALIDATE', encodeRevalidate(id, timeoutMs));
  }

  /** Answers an observer with the lease of this server, when the leader has its reports. */
  #onLeaseQuestion(observer: LearnerHandler): void {
    const { lease } = this.#service.sessions;
    const answer = (ms: number | null): void => observer.tell('REVALIDATE', encodeLeaseAnswer(ms));
    // The first question comes before the first PING, and the first clients wait for its answer.
    if (this.#leased.has(observer)) lease.answerAfterReport(answer);
    else lease.answer(answer);
    this.#leased.add(observer);
  }

  #effects(): ObserverMasterEffects {
    const { log } = this.#parts;
    return {
      examineLog: (observer, zxid) => this.connections.examineLog(observer, zxid),
      beginSnapshot: (observer) => this.connections.beginSnapshot(observer),
      onRequest: (observer, request, ids) => {
        if (!this.#learner.isServing) return;
        const passedOn = this.#hasMoved(observer, request) ? failing(request) : request;
        this.#service.forwarder.relay(passedOn, ids, () => this.#master.onSynced(observer));
        if (this.#toLeader.isFull) this.connections.throttle(observer, true);
      },
      wake: (observer) => this.connections.wake(observer),
      close: (observer, why) => {
        log.info({ learner: observer.name, why }, 'observer disconnected');
        for (const [key, owner] of this.#owners)
          if (owner === observer) this.#owners.set(key, null);
        this.connections.close(observer);
      },
    };
  }
}

/**
 * Returns a request without effect, to forward in place of one that must not be executed. An Apache
 * observer does not reply to its clients until each request that it has forwarded has returned, as
 * a transaction or as the reply to a sync.
 */
function failing(request: LearnerRequest): LearnerRequest {
  return request.type === OpCode.sync
    ? request
    : { ...request, type: OpCode.delete, body: DELETE_ROOT };
}

/** Every server rejects this request with BADARGUMENTS. */
const DELETE_ROOT: Buffer = encodeDelete('/');

function encodeDelete(path: string): Buffer {
  const writer = new JuteWriter().reset(Buffer.allocUnsafe(4 + path.length + 4));
  writeDeleteRequest(writer, { path, version: -1 });
  return writer.buffer;
}
