import assert from 'node:assert';
import { asBuffer } from '../../lib/as-buffer.ts';
import type { Id } from '../../protocol/generated/data.ts';
import type { QuorumPacket } from '../../protocol/generated/quorum.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE, INT64_ZERO } from '../../protocol/int64.ts';
import { NO_KEEPER } from '../../protocol/keeper.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import type { LeaderCapabilities } from '../../protocol/peer-capabilities.ts';
import {
  decodeLeaderCapabilities,
  decodeLeaderLineage,
  decodeSilenceLimit,
  encodeEpochAck,
  encodeLearnerInfo,
  encodeRequestPacket,
  encodeTouched,
  type LearnerRequest,
  PROTOCOL_VERSION,
} from '../../protocol/quorum-bodies.ts';
import { encodeIds, encodePacket, encodePingReply } from '../../protocol/quorum-packet.ts';
import { QuorumPacketError } from '../../protocol/quorum-packet-reader.ts';
import { epochOf, firstZxidOf, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { isAcrossRecovery, parseLineage } from '../membership/lineage.ts';
import { serverIdToInt64 } from '../membership/server-id.ts';
import { invalidPacket } from './invalid-packet.ts';
import { LeaderLineage } from './leader-lineage.ts';
import type { LearnerEffects, LearnerOptions, Rejection } from './learner-effects.ts';
import { ReceivedHistory } from './received-history.ts';
import { type SidePacket, SideProtocols } from './side-protocols.ts';
import { LeaderSilence, silenceLimitOf } from './silence.ts';
import { CANNOT_TRUNCATE } from './sync-plan.ts';
import { SyncProgress } from './sync-progress.ts';

/** Processing of the leader's stream that the learner needs next. */
export type LearnerWants =
  /** Split the stream into packets, and pass each to `onPacket`. */
  | 'packets'
  /** Receive the announced snapshot. */
  | 'snapshot'
  /**
   * Do not read from the connection, because this server is writing to its disk. This keeps
   * received data from accumulating in memory.
   */
  | 'nothing';

/** States of a learner, with the processing of the stream that each needs. */
const WANTS = {
  /** FOLLOWERINFO or OBSERVERINFO is sent; LEADERINFO is expected. */
  identifying: 'packets',
  'writing the accepted epoch': 'nothing',
  /** ACKEPOCH is sent; DIFF, TRUNC or SNAP is expected. */
  accepted: 'packets',
  /** The leader has begun to send a history that replaces one of the same epoch. */
  'writing the epoch ids': 'nothing',
  truncating: 'nothing',
  'receiving a snapshot': 'snapshot',
  'storing a snapshot': 'nothing',
  /** The history is being received, up to NEWLEADER. */
  synchronizing: 'packets',
  /** The history is complete, but not on disk. */
  'syncing the history': 'nothing',
  'writing the current epoch': 'nothing',
  /** The ACK of NEWLEADER is sent; UPTODATE is expected. */
  synchronized: 'packets',
  serving: 'packets',
  ended: 'nothing',
} as const satisfies Record<string, LearnerWants>;

type State = keyof typeof WANTS;

/** Bytes in a step without a PING from which on a learner reports that it is receiving. */
const BUSY_STEP_BYTES = 4096;
const NOTHING: Buffer = Buffer.alloc(0);
const ALIVE: Buffer = encodePacket(PacketType.ALIVE, INT64_MINUS_ONE, null);

/** States between the start of the leader's history and the ACK of NEWLEADER. */
const SYNCHRONIZING: ReadonlySet<State> = new Set([
  'truncating',
  'receiving a snapshot',
  'storing a snapshot',
  'synchronizing',
  'syncing the history',
  'writing the current epoch',
]);

/**
 * A server that is connected to a leader, as follower or observer. It accepts the leader's epoch,
 * receives its history, and then its transactions. A state machine without I/O; see LearnerEffects.
 *
 * Nothing is applied before UPTODATE. Until then, a quorum may not have the leader's history, and
 * the next leader may have another one. Therefore a server never has to undo applied transactions
 * unless it restarts. deviates: Apache's server applies transactions before UPTODATE, and for TRUNC
 * it loads its database from disk.
 */
export class Learner {
  /** Receives packets while this server serves; SECRETS from the start of the history on. */
  readonly side: SideProtocols<[data: Buffer | null]> = new SideProtocols();
  /** The driver reports here how far it is with `truncate`, or with storing a snapshot. */
  readonly progress: SyncProgress = new SyncProgress();
  readonly #options: LearnerOptions;
  readonly #effects: LearnerEffects;
  readonly #history: ReceivedHistory;
  #state: State = 'identifying';
  /** Always `WANTS[#state]`. It is stored because it is read for each packet. */
  #wants: LearnerWants = WANTS.identifying;
  #epoch = 0;
  #leaderCapabilities: LeaderCapabilities = decodeLeaderCapabilities(null);
  readonly #lineage: LeaderLineage;
  /** Time of the last step. The next one comes sooner once the leader announces a limit. */
  #stepAtMs: number;
  readonly #silence: LeaderSilence;
  #hasLeftSilentLeader = false;
  /** Whether the leader knows the packet PROGRESS. */
  #isProgressWanted = false;
  /** Whether the leader has sent ALIVE, and so expects it until UPTODATE. */
  #isAliveWanted = false;
  readonly #createdMs: number;
  #answerMs = 0;
  /** Number of bytes that have arrived in this step; −∞ if they include a PING. */
  #stepBytes = 0;
  #isLogBehind = false;
  /** All requests of a connection share its list of identities. */
  readonly #encodedIds = new WeakMap<readonly Id[], Buffer>();
  /** First packet of the synchronization, while it waits for the epoch ids; see `#mayBeRival`. */
  #syncStart: QuorumPacket | null = null;

  constructor(options: LearnerOptions, effects: LearnerEffects, nowMs: number) {
    this.#options = options;
    this.#effects = effects;
    this.#lineage = new LeaderLineage(options);
    this.#history = new ReceivedHistory(options, effects);
    this.#silence = new LeaderSilence(options);
    this.#createdMs = nowMs;
    if (this.startLimitMs !== null) this.#silence.setLimit(silenceLimitOf(options));
    this.#stepAtMs = nowMs;
  }

  /** As in LearnerOptions. */
  get startLimitMs(): number | null {
    return this.#options.startLimitMs ?? null;
  }

  /** Time in ms that the connection and the leader's first packet have taken, in whole steps. */
  get answerMs(): number {
    return this.#answerMs;
  }

  /** Sends the first packet on a new connection. */
  start(): void {
    const { kind, sid, acceptedEpoch, configVersion } = this.#options;
    const type = kind === 'observer' ? PacketType.OBSERVERINFO : PacketType.FOLLOWERINFO;
    const serverid = serverIdToInt64(sid);
    const info = encodeLearnerInfo(
      { serverid, protocolVersion: PROTOCOL_VERSION, configVersion },
      this.startLimitMs !== null,
    );
    this.#effects.send(encodePacket(type, firstZxidOf(acceptedEpoch), info));
  }

  get wants(): LearnerWants {
    return this.#wants;
  }

  /** Time at which `onTimeout` is due, in ms of the clock given to it. */
  get deadlineMs(): number {
    return this.#stepAtMs + this.#silence.stepMs;
  }

  /** Epoch of the leader; 0 until LEADERINFO was received. */
  get epoch(): number {
    return this.#epoch;
  }

  /** None until UPTODATE was received. */
  get leaderCapabilities(): LeaderCapabilities {
    return this.#leaderCapabilities;
  }

  /** Whether the leader is known to have this server's committed writes; valid during a sync. */
  get leaderHasCommittedWrites(): boolean {
    return this.#lineage.hasCommittedWrites;
  }

  /** Whether the leader has not sent its epoch yet. */
  get isDiscovering(): boolean {
    return this.#state === 'identifying';
  }

  /** Whether this server is receiving or storing the history of the leader. */
  get isSynchronizing(): boolean {
    return SYNCHRONIZING.has(this.#state);
  }

  get isServing(): boolean {
    return this.#state === 'serving';
  }

  /** Whether this server has left the leader because it was silent. */
  get hasLeftSilentLeader(): boolean {
    return this.#hasLeftSilentLeader;
  }

  /** Time for which nothing was received from the leader, in ms. */
  get silentMs(): number {
    return this.#silence.silentMs;
  }

  /** Zxid of the last transaction in the history, which may not be on disk yet. */
  get lastZxid(): Zxid {
    return this.#history.lastZxid;
  }

  /**
   * Handles a packet. Must only be called while `wants` is 'packets'. Effects receive views of the
   * packet's data, which must not be changed afterwards.
   */
  onPacket(packet: QuorumPacket): void {
    assert(this.wants === 'packets', 'packets must be requested');
    this.#silence.end();
    try {
      this.#onPacket(packet);
    } catch (error) {
      if (!(error instanceof QuorumPacketError)) throw error;
      this.end(error.message);
    }
  }

  /**
   * Records received bytes of a snapshot or packet. They show that the leader is alive, even if the
   * rest takes long.
   */
  onBytes(count: number): void {
    this.#silence.end();
    if (this.#state !== 'serving') this.progress.onReceived(count);
    else this.#stepBytes += count;
  }

  /**
   * Records whether the leader is not read because of the log. If the log then stalls for the
   * silence limit, this learner ends, so that its clients can move while their sessions last.
   */
  setLogBehind(isLogBehind: boolean): void {
    if (!isLogBehind && !this.#isLogBehind) return;
    this.#isLogBehind = isLogBehind;
    // Each call follows received bytes or a completed write.
    this.#silence.end();
  }

  // -- completions --------------------------------------------------------------------------------

  onAcceptedEpochWritten(): void {
    if (this.#syncStart === null) {
      if (this.#isStill('writing the accepted epoch')) this.#ackEpoch();
    } else if (this.#isStill('writing the epoch ids')) {
      this.#enter('accepted');
      this.onPacket(this.#syncStart);
    }
  }

  onTruncated(): void {
    if (this.#isStill('truncating')) this.#enter('synchronizing');
  }

  onSnapshotReceived(): void {
    if (this.#isStill('receiving a snapshot')) this.#enter('storing a snapshot');
  }

  onSnapshotStored(): void {
    if (this.#isStill('storing a snapshot')) this.#enter('synchronizing');
  }

  /** Records that the history is on disk up to `zxid`. */
  onDurable(zxid: Zxid): void {
    if (this.#state === 'ended') return;
    this.#history.onDurable(zxid);
    if (this.#state !== 'serving') this.progress.onLogged(zxid);
    if (this.#state === 'syncing the history') this.#writeCurrentEpochIfDurable();
  }

  onCurrentEpochWritten(): void {
    if (!this.#isStill('writing the current epoch')) return;
    this.#enter('synchronized');
    this.#ackNewLeader();
    this.#history.acknowledge();
  }

  /** Returns whether a requested operation still matters: false if this learner has ended. */
  #isStill(state: State): boolean {
    if (this.#state === 'ended') return false;
    assert(this.#state === state, `completed in the wrong state: ${state}`);
    return true;
  }

  // -- requests and timeouts ----------------------------------------------------------------------

  /** Forwards a client's request to the leader. */
  request(request: LearnerRequest, ids: readonly Id[]): void {
    assert(this.#state === 'serving', 'only a serving learner may forward requests');
    let authinfo = this.#encodedIds.get(ids);
    if (authinfo === undefined) {
      authinfo = encodeIds(ids);
      this.#encodedIds.set(ids, authinfo);
    }
    this.#effects.send(encodeRequestPacket(request, authinfo));
  }

  /** Sends a packet of a side protocol, which the leader must know. */
  tell(type: SidePacket, data: Buffer): void {
    if (this.#state === 'ended') return;
    this.#effects.send(encodePacket(PacketType[type], INT64_MINUS_ONE, data));
  }

  /** Handles a passed deadline. */
  onTimeout(nowMs: number): void {
    this.#stepAtMs = nowMs;
    if (this.isDiscovering && !this.#isAliveWanted) this.#answerMs = nowMs - this.#createdMs;
    const hasNews = this.isSynchronizing && this.progress.takeNews();
    if (hasNews && this.#isProgressWanted) this.tell('PROGRESS', Buffer.from(this.progress.text));
    else if (this.#isAliveWanted && !this.isServing) this.#effects.send(ALIVE);
    // The PINGs wait behind proposals, so the leader would hear nothing from this server.
    const isReceiving = this.#stepBytes >= BUSY_STEP_BYTES || this.#isLogBehind;
    if (isReceiving && this.isServing && this.#isProgressWanted) this.tell('PROGRESS', NOTHING);
    this.#stepBytes = 0;
    // The connection is not read while this server waits for its disk, so the leader is not silent.
    if (this.wants === 'nothing' || (this.#isLogBehind && !this.isServing)) return;
    this.#silence.step();
    this.#leaveIfSilent();
  }

  /** As in LeaderSilence. */
  onVoterLooking(): void {
    this.#silence.onVoterLooking();
    this.#leaveIfSilent();
  }

  /** Voters do not notify an observer when they look for a leader, so it cannot wait for that. */
  #setSilenceLimit({ data }: QuorumPacket): void {
    const limitMs = decodeSilenceLimit(asBuffer(data));
    this.#silence.setLimit(this.#options.kind === 'observer' ? Math.abs(limitMs ?? 0) : limitMs);
  }

  #leaveIfSilent(): void {
    const { initLimitTicks, syncLimitTicks } = this.#options;
    const isOver = this.isServing
      ? this.#silence.isTooLong(syncLimitTicks, 0)
      : this.#silence.isTooLong(initLimitTicks, this.startLimitMs ?? 0);
    if (!isOver) return;
    if (this.#isLogBehind) this.end('the disk of the log of this server is full or too slow');
    else this.end('nothing was received from the leader in time', true);
  }

  /**
   * Stops following, because the connection was closed or the leader has sent an invalid packet.
   *
   * @param isSilent whether the reason is that the leader does not answer
   */
  end(why: string, isSilent = false): void {
    if (this.#state === 'ended') return;
    this.#hasLeftSilentLeader = isSilent;
    this.#enter('ended');
    this.#effects.ended(why);
  }

  // -- by state -----------------------------------------------------------------------------------

  #onPacket(packet: QuorumPacket): void {
    if (packet.type === PacketType.ALIVE) {
      this.#isAliveWanted = true;
      this.#setSilenceLimit(packet);
      this.progress.onReceived(-ALIVE.length - (packet.data?.length ?? 0));
      return;
    }
    // Secrets count only from a leader whose history this server has accepted.
    const hasHistory = this.#state !== 'identifying' && this.#state !== 'accepted';
    if (packet.type === PacketType.SECRETS && hasHistory) {
      this.side.emit(packet.type, asBuffer(packet.data));
      return;
    }
    switch (this.#state) {
      case 'identifying':
        this.#onLeaderInfo(packet);
        break;
      case 'accepted':
        if (packet.type === PacketType.PROGRESS) this.#isProgressWanted = true;
        else this.#onSyncStart(packet);
        break;
      case 'synchronizing':
        if (packet.type === PacketType.NEWLEADER) this.#onNewLeader(packet);
        else this.#history.onPacket(packet);
        break;
      case 'synchronized':
        if (packet.type === PacketType.UPTODATE) this.#onUpToDate(packet);
        else this.#history.onPacket(packet);
        break;
      case 'serving':
        this.#onServing(packet);
        break;
      default:
        assert.fail('packets must be requested');
    }
  }

  #onLeaderInfo(packet: QuorumPacket): void {
    if (packet.type !== PacketType.LEADERINFO) {
      throw invalidPacket('the leader', packet, 'expected LEADERINFO');
    }
    // A leader that has sent no ALIVE is silent while it waits for its disk or for other learners.
    if (!this.#isAliveWanted) this.#silence.setLimit(null);
    const epoch = epochOf(packet.zxid);
    const { acceptedEpoch, kind } = this.#options;
    // No leader steps down for an observer, so its promise would keep it out for good. It only
    // learns what a quorum has committed, and keeps the promise for the time when it votes.
    const isExempt =
      kind === 'observer' && this.#historyEpoch <= epoch && !isAcrossRecovery(acceptedEpoch, epoch);
    if (epoch < acceptedEpoch && !isExempt) {
      if (this.#historyEpoch > epoch) this.#reject('later epoch', epoch);
      this.end(`the leader's epoch is ${epoch}, but this server has accepted ${acceptedEpoch}`);
      return;
    }
    this.#epoch = epoch;
    const lineage = this.#lineage;
    lineage.compare(parseLineage(decodeLeaderLineage(asBuffer(packet.data)) ?? ''));
    // The stored id can be that of a candidate that has lost this epoch. After a crash during its
    // first synchronization, a server would take it for the id of what it has received.
    const isEmpty = this.#options.currentEpoch === 0 && !this.#options.lineage.hasZnodes;
    if (epoch > acceptedEpoch || isEmpty || (lineage.discardsHistory && !this.#mayBeRival)) {
      this.#enter('writing the accepted epoch');
      this.#effects.writeAcceptedEpoch(epoch, lineage.acceptedIds);
    } else {
      this.#ackEpoch();
    }
  }

  /**
   * Whether the leader has another id for the epoch of this server's history. It is then from
   * another ensemble, or a candidate of this one that has chosen the same epoch and has lost. Only
   * the former has a quorum and sends a history, so this server keeps its ids until then.
   */
  get #mayBeRival(): boolean {
    return this.#lineage.discardsHistory && this.#epoch === this.#options.currentEpoch;
  }

  get #isWitness(): boolean {
    return this.#options.kind === 'witness';
  }

  /** Last zxid of this server's own history, as the leader receives it. */
  get #ownZxid(): Zxid {
    if (!this.#lineage.discardsHistory) return this.#options.lastZxid;
    // This server has no data to lose, but its zxids cannot be compared with those of the leader.
    return this.#isWitness ? INT64_ZERO : CANNOT_TRUNCATE;
  }

  /** Epoch of this server's history. */
  get #historyEpoch(): number {
    const { currentEpoch, lastZxid } = this.#options;
    const isKnown = !equalInt64(lastZxid, CANNOT_TRUNCATE);
    return Math.max(currentEpoch, isKnown ? epochOf(lastZxid) : 0);
  }

  #reject(conflict: Rejection['conflict'], leaderEpoch: number): void {
    this.#effects.rejected({ conflict, leaderEpoch, historyEpoch: this.#historyEpoch });
  }

  #ackEpoch(): void {
    const { acceptedEpoch, currentEpoch, abstains = false } = this.#options;
    const historyEpoch = this.#lineage.discardsHistory ? 0 : currentEpoch;
    // If the epoch was accepted before, that may have been for another leader. The acknowledgement
    // is then no vote for this one, so that two leaders of an epoch cannot both get a quorum.
    const vote = this.#epoch > acceptedEpoch && !abstains ? historyEpoch : -1;
    const isWritten = this.#state === 'writing the accepted epoch';
    assert(vote === -1 || isWritten, 'an epoch must be on disk before it gets a vote');
    this.#enter('accepted');
    const capabilities = {
      truncatesExactly: true,
      knowsSilenceLimit: this.#options.servesObservers !== true,
      knowsHandOver: true,
      knowsProfiles: true,
      knowsProgress: true,
      knowsSecrets: true,
      knowsWatermarks: true,
      knowsContention: true,
      retainsClients: this.#options.retainsClients === true,
      ...(this.#options.keeper ?? NO_KEEPER),
      isWitness: this.#isWitness,
      storesHistory: this.#options.isLogging,
    };
    const data = encodeEpochAck({ currentEpoch: vote, ...capabilities });
    this.#effects.send(encodePacket(PacketType.ACKEPOCH, this.#ownZxid, data));
  }

  #onSyncStart(packet: QuorumPacket): void {
    // The conflict is not reported earlier, because a leader with a shorter history must first
    // receive the ACKEPOCH and end.
    this.#lineage.compareSyncStart(packet, this.#epoch);
    const { conflict } = this.#lineage;
    if (conflict !== null) {
      this.#reject(conflict, this.#epoch);
      this.end(
        conflict === 'lost writes'
          ? 'the leader lacks committed writes'
          : 'the leader has the history of another ensemble',
      );
      return;
    }
    if (this.#mayBeRival && this.#syncStart === null && packet.type !== PacketType.PING) {
      const { type, zxid, data } = packet;
      this.#syncStart = { type, zxid, data, authinfo: null };
      this.#enter('writing the epoch ids');
      this.#effects.writeAcceptedEpoch(this.#epoch, this.#lineage.acceptedIds);
      return;
    }
    if (this.#isWitness) {
      this.#onWitnessSyncStart(packet);
      return;
    }
    switch (packet.type) {
      case PacketType.DIFF:
        this.#history.begin(this.#ownZxid, this.#epoch);
        this.#enter('synchronizing');
        break;
      case PacketType.TRUNC:
        if (compareInt64(packet.zxid, this.#ownZxid) >= 0) {
          throw invalidPacket(
            'the leader',
            packet,
            `the history ends with ${zxidToString(this.#ownZxid)}`,
          );
        }
        this.#history.begin(packet.zxid, this.#epoch);
        this.#enter('truncating');
        this.#effects.truncate(packet.zxid);
        break;
      case PacketType.SNAP:
        this.#history.beginWithSnapshot(packet.zxid, this.#epoch);
        this.#enter('receiving a snapshot');
        this.#effects.receiveSnapshot(packet.zxid);
        break;
      case PacketType.PING:
        break;
      default:
        throw invalidPacket('the leader', packet, 'expected DIFF, TRUNC or SNAP');
    }
  }

  /**
   * Accepts the end of the leader's history. Leaders that do not know witnesses, as Apache's, send
   * a history instead. A witness cannot follow them: they ask for acknowledgements before any
   * server has the transaction on its disk.
   */
  #onWitnessSyncStart(packet: QuorumPacket): void {
    if (packet.type !== PacketType.DIFF || packet.data === null) {
      this.end('the leader does not support witnesses; only Okapi does');
      return;
    }
    // After another connection to the same leader, its earlier questions still count.
    const hasBoth = this.#options.currentEpoch === this.#epoch;
    const isLater = !hasBoth || compareInt64(packet.zxid, this.#ownZxid) > 0;
    this.#history.begin(isLater ? packet.zxid : this.#ownZxid, this.#epoch);
    this.#enter('synchronizing');
  }

  #onNewLeader(packet: QuorumPacket): void {
    if (!equalInt64(packet.zxid, firstZxidOf(this.#epoch))) {
      throw invalidPacket('the leader', packet, `the epoch of this leader is ${this.#epoch}`);
    }
    this.#effects.configure(asBuffer(packet.data));
    this.#enter('syncing the history');
    this.#writeCurrentEpochIfDurable();
  }

  /**
   * Writes the current epoch when the history is on disk. The epoch identifies the history, so the
   * history must be durable first (ZOOKEEPER-4643, ZOOKEEPER-4646).
   */
  #writeCurrentEpochIfDurable(): void {
    if (!this.#history.isDurable) return;
    this.#enter('writing the current epoch');
    this.#effects.writeCurrentEpoch(this.#epoch, this.#lineage.epochIds);
  }

  #onUpToDate({ data }: QuorumPacket): void {
    this.#leaderCapabilities = decodeLeaderCapabilities(asBuffer(data));
    this.#enter('serving');
    // Apache's learner sends this ACK twice, and its leader requires both.
    this.#ackNewLeader();
    // This includes the history at NEWLEADER and all transactions committed since.
    this.#history.apply();
    this.#effects.serve();
  }

  #ackNewLeader(): void {
    this.#effects.send(encodePacket(PacketType.ACK, firstZxidOf(this.#epoch), null));
  }

  #onServing(packet: QuorumPacket): void {
    switch (packet.type) {
      case PacketType.PROPOSAL:
      case PacketType.COMMIT:
      case PacketType.COMMITTED:
      case PacketType.DURABLE:
      case PacketType.COMMITANDACTIVATE:
      case PacketType.INFORM:
      case PacketType.INFORMANDACTIVATE:
        this.#history.onPacket(packet);
        return;
      case PacketType.PING: {
        this.#stepBytes = Number.NEGATIVE_INFINITY;
        this.#setSilenceLimit(packet);
        const report = this.#effects.report();
        this.#effects.send(encodePingReply(packet.zxid, encodeTouched(report.touched), report));
        break;
      }
      case PacketType.CAPABILITIES:
        this.#leaderCapabilities = decodeLeaderCapabilities(asBuffer(packet.data));
        break;
      default:
    }
    this.side.emit(packet.type, asBuffer(packet.data));
  }

  #enter(state: State): void {
    this.#state = state;
    this.#wants = WANTS[state];
  }
}
