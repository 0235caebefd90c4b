import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { asBuffer } from '../../lib/as-buffer.ts';
import type { Id } from '../../protocol/generated/data.ts';
import type { QuorumPacket } from '../../protocol/generated/quorum.ts';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import {
  fromCapabilityBits,
  LEARNER_BITS,
  type LeaderCapabilities,
  type LearnerCapabilities,
} from '../../protocol/peer-capabilities.ts';
import {
  decodeEpochAck,
  decodeLearnerInfo,
  decodeRequest,
  decodeWantsAlive,
  encodeLeaderCapabilities,
  encodeLeaderInfo,
  encodeLong,
  type LearnerRequest,
  PROTOCOL_VERSION,
} from '../../protocol/quorum-bodies.ts';
import {
  decodeLearnerReport,
  encodePacket,
  type LearnerReport,
} from '../../protocol/quorum-packet.ts';
import { QuorumPacketError } from '../../protocol/quorum-packet-reader.ts';
import { epochOf, firstZxidOf, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { formatLineage, type Lineage } from '../membership/lineage.ts';
import { type ServerId, serverIdFromInt64 } from '../membership/server-id.ts';
import { invalidPacket } from './invalid-packet.ts';
import { type LearnerItem, LearnerQueue } from './learner-queue.ts';
import type { SidePacket, SideProtocols } from './side-protocols.ts';

/** Content of a learner's first packet. */
export type LearnerInfo = {
  readonly kind: 'follower' | 'observer';
  /** Null if the learner has no sid. It then gets a negative one. */
  readonly sid: ServerId | null;
  readonly acceptedEpoch: number;
  readonly configVersion: Int64;
  /** Whether it expects ALIVE until UPTODATE, and sends it in return; see `silence.ts`. */
  readonly wantsAlive: boolean;
};

/** A PING: its round (see `PendingSyncs`), and a time in ms at which it was not sent yet. */
export type SentPing = { readonly round: number; readonly sentMs: number };

/**
 * State of a learner's connection. The leader, or the follower that serves observers, starts each
 * transition that does not follow from a packet.
 */
export type LearnerState =
  /** Connected; no packet was received. */
  | 'connected'
  /** FOLLOWERINFO or OBSERVERINFO was received. The epoch is not determined, or not on disk. */
  | 'identified'
  /** LEADERINFO is sent. */
  | 'informed'
  /**
   * ACKEPOCH was received. The learner waits for a quorum, for its turn, or for a search of the
   * log.
   */
  | 'accepted'
  /** The history is being sent, followed by NEWLEADER. */
  | 'synchronizing'
  /** The ACK of NEWLEADER was received. */
  | 'synchronized'
  /** UPTODATE is sent. */
  | 'active'
  | 'closed';

/** Steps of a learner's connection for which side protocols can register. They have no data. */
type LearnerEvent =
  /** ACKEPOCH has shown the learner's capabilities. Its synchronization has not begun. */
  | 'accepted'
  /** The learner's queue has its history. NEWLEADER follows what the handlers send. */
  | 'history sent'
  /** A leader has sent UPTODATE; 'joined' follows if it was established before. */
  | 'active'
  | 'joined'
  /** An observer master has lost or refused the learner. */
  | 'closed';

/** The side protocols of a leader or an observer master. Only SECRETS precedes NEWLEADER's ACK. */
export type MasterSide = SideProtocols<[from: LearnerHandler, data: Buffer | null], LearnerEvent>;

/**
 * Receives the events of a LearnerHandler. The name is Apache's, for a server that serves learners.
 * Events only occur in the state that they belong to. A packet that does not fit the state closes
 * the connection.
 */
export interface LearnerMaster {
  readonly side: MasterSide;
  onLearnerInfo(learner: LearnerHandler, learnerInfo: LearnerInfo): void;
  /**
   * `currentEpoch` is −1 if the learner had accepted this epoch before. It is then no vote for this
   * leader.
   */
  onEpochAck(learner: LearnerHandler, currentEpoch: number): void;
  onNewLeaderAck(learner: LearnerHandler): void;
  /** The learner has `zxid` and all earlier transactions on disk. */
  onAck(learner: LearnerHandler, zxid: Zxid): void;
  /** A client's request. Its body is a view of received bytes, which do not change. */
  onRequest(learner: LearnerHandler, request: LearnerRequest, ids: readonly Id[]): void;
  /** A follower has answered a PING; see `answeredPing`. */
  onPingAnswered(learner: LearnerHandler): void;
  /** The learner's queue is not empty. */
  wake(learner: LearnerHandler): void;
  /** The learner has sent an invalid packet. */
  refuse(learner: LearnerHandler, why: string): void;
}

/**
 * The leader's side of the connection with one learner: the state reported by the learner, and the
 * queue of packets to it.
 */
export class LearnerHandler {
  readonly queue: LearnerQueue = new LearnerQueue();
  readonly traffic: LearnerTraffic = new LearnerTraffic();
  /** Whether the driver does not read from the learner. Its timeouts are then suspended. */
  isThrottled = false;
  readonly #master: LearnerMaster;
  #state: LearnerState = 'connected';
  #learnerInfo: LearnerInfo | null = null;
  #sid: ServerId | null = null;
  /** Zxid of the learner's last transaction, from ACKEPOCH. */
  #lastZxid: Zxid = INT64_MINUS_ONE;
  #capabilities: LearnerCapabilities = NOT_ANNOUNCED;
  #reportedProgress: string | null = null;
  #epoch = 0;
  #silentHalfTicks = 0;
  /** Number of calls of `onStep` since anything was received. */
  #silentSteps = 0;
  #progress = 0;
  readonly #acks = new AwaitedAcks();
  #isLate = false;
  /** What has arrived in this half tick. */
  #arrived: 'nothing' | 'a part' | 'packets' = 'nothing';
  /** Number of half ticks since the last answer to a PING. */
  #unansweredHalfTicks = 0;
  /** Unanswered PINGs. The learner answers them in order. */
  readonly #pings: SentPing[] = [];
  #answeredPing: SentPing = { round: 0, sentMs: Number.NEGATIVE_INFINITY };
  #report: LearnerReport | null = null;
  #keepsProposals = false;
  #released: Zxid = INT64_MINUS_ONE;
  /** Zxid for the next COMMITTED, which precedes every later packet; null if none is due. */
  #unsentCommit: Zxid | null = null;

  constructor(master: LearnerMaster) {
    this.#master = master;
  }

  get state(): LearnerState {
    return this.#state;
  }

  /** Null until the first packet. */
  get sid(): ServerId | null {
    return this.#sid;
  }

  /** Whether the learner is heard at each step in every state, unless it is frozen or cut off. */
  get sendsAlive(): boolean {
    return this.#learnerInfo?.wantsAlive === true;
  }

  get isObserver(): boolean {
    return this.#learnerInfo?.kind === 'observer';
  }

  /** Zxid of the learner's last transaction, from ACKEPOCH. */
  get lastZxid(): Zxid {
    return this.#lastZxid;
  }

  /** What the learner has announced in ACKEPOCH; none before that. */
  get capabilities(): LearnerCapabilities {
    return this.#capabilities;
  }

  /** Whether the learner votes without data. */
  get isWitness(): boolean {
    return this.#capabilities.isWitness;
  }

  /** Whether the learner is a follower with data that knows COMMITTED and DURABLE. */
  get takesWatermarks(): boolean {
    return this.#capabilities.knowsWatermarks && !this.isObserver && !this.isWitness;
  }

  /** Zxid of the last DURABLE on this connection; −1 if there was none. */
  get released(): Zxid {
    return this.#released;
  }

  /** Whether the learner has connected with outstanding proposals, and has not truncated them. */
  get keepsProposals(): boolean {
    return this.#keepsProposals;
  }

  get retainsClients(): boolean {
    return this.#capabilities.retainsClients;
  }

  /** Whether the learner has acknowledged all proposals that it was sent. */
  get hasAcknowledgedAll(): boolean {
    return this.#acks.awaited === null;
  }

  hasAcknowledged(zxid: Zxid): boolean {
    return compareInt64(this.#acks.acknowledged, zxid) >= 0;
  }

  /** Whether an ACK has been awaited for more than `syncLimit`. */
  get isLate(): boolean {
    return this.#isLate;
  }

  /** Whether the learner is still heard, although it has answered no PING for a tick. */
  get areReportsDelayed(): boolean {
    const silent = this.#silentHalfTicks;
    return this.#state === 'active' && silent <= 2 && this.#unansweredHalfTicks - silent >= 2;
  }

  /** Whether ACKEPOCH was received, also after the connection is closed. */
  get hasAcceptedEpoch(): boolean {
    return this.#capabilities !== NOT_ANNOUNCED;
  }

  /** Whether the learner has read or reported a part of its history within the last two ticks. */
  get isAdvancing(): boolean {
    return this.#state === 'synchronizing' && this.#silentHalfTicks <= 4;
  }

  /** What the learner has last said about its synchronization; null if it has said nothing. */
  get reportedProgress(): string | null {
    return this.#reportedProgress;
  }

  /** Zxid of the last proposal that was sent to the learner; −1 if there was none. */
  get lastProposed(): Zxid {
    return this.#acks.lastProposed;
  }

  /** Number of steps of the leader since the oldest proposal without an ACK. */
  get awaitedSteps(): number {
    return this.#acks.steps;
  }

  /** The last PING that the learner has answered. */
  get answeredPing(): SentPing {
    return this.#answeredPing;
  }

  /** What the learner has said about itself with that answer; null before the first one. */
  get report(): LearnerReport | null {
    return this.#report;
  }

  /** Zxid of the last proposal that the learner has acknowledged; −1 if there was none. */
  get lastAcknowledged(): Zxid {
    return this.#acks.acknowledged;
  }

  /**
   * Whether the learner receives proposals and commits. True from the start of its synchronization.
   */
  get isForwarding(): boolean {
    const state = this.#state;
    return state === 'synchronizing' || state === 'synchronized' || state === 'active';
  }

  /** Whether the learner has the whole history on disk. */
  get isSynchronized(): boolean {
    return this.#state === 'synchronized' || this.#state === 'active';
  }

  /** Name of the learner in messages. */
  get name(): string {
    return this.#sid === null ? 'a learner' : `${this.#learnerInfo?.kind} ${this.#sid}`;
  }

  /** Handles a packet. An invalid one closes the connection. */
  onPacket(packet: QuorumPacket): void {
    if (this.#state === 'closed') return;
    this.#silentSteps = 0;
    // ALIVE shows no progress, so a learner whose disk hangs is still disconnected.
    if (packet.type === PacketType.ALIVE && this.sendsAlive) return;
    this.#silentHalfTicks = 0;
    this.#arrived = 'packets';
    this.traffic.onReceived(packet);
    try {
      this.#onPacket(packet);
    } catch (error) {
      if (!(error instanceof QuorumPacketError)) throw error;
      this.#master.refuse(this, error.message);
    }
  }

  #onPacket(packet: QuorumPacket): void {
    switch (this.#state) {
      case 'connected':
        this.#onLearnerInfo(packet);
        break;
      case 'informed':
        this.#onEpochAck(packet);
        break;
      case 'synchronizing':
        if (packet.type === PacketType.PROGRESS) this.#onProgress(packet);
        else if (packet.type === PacketType.SECRETS) this.#passOn(packet);
        else this.#onNewLeaderAck(packet);
        break;
      case 'synchronized':
      case 'active':
        this.#onActive(packet);
        break;
      case 'identified':
      case 'accepted':
        throw invalidPacket('it', packet, 'the packet is not expected yet');
      case 'closed':
    }
  }

  /**
   * Records received bytes, which may be part of a long packet. Until the learner is synchronized,
   * only complete packets reset its timeout.
   */
  onBytes(): void {
    if (this.isSynchronized) this.#silentHalfTicks = 0;
    if (this.#arrived === 'nothing') this.#arrived = 'a part';
    this.#silentSteps = 0;
  }

  /** Counts a step of the leader; see `silence.ts`. */
  onStep(): void {
    if (!this.isThrottled) this.#silentSteps++;
    this.#acks.onStep();
  }

  /** Returns whether nothing was received for more than `limitSteps`, each of which has a PING. */
  isSilent(limitSteps: number): boolean {
    return this.#silentSteps > limitSteps;
  }

  // -- transitions and packets --------------------------------------------------------------------

  /** No step may be skipped: epoch, history, UPTODATE. A closed connection stays closed. */
  #advance(from: LearnerState, to: LearnerState): void {
    assert.equal(this.#state, from, `a learner must be ${from} before it is ${to}`);
    this.#state = to;
  }

  /** Sets the sid of the learner: its own, or an assigned one. */
  admit(sid: ServerId): void {
    this.#sid = sid;
    this.#advance('connected', 'identified');
  }

  /** Sends the epoch, which is on the leader's disk. */
  inform(epoch: number, lineage: Lineage): void {
    this.#epoch = epoch;
    assert(this.#state === 'identified', 'the epoch is sent once, to an admitted learner');
    this.#advance('identified', 'informed');
    const info = encodeLeaderInfo(formatLineage(lineage));
    this.send(encodePacket(PacketType.LEADERINFO, firstZxidOf(epoch), info));
  }

  /** Starts synchronization. The history follows in the queue. */
  synchronize(): void {
    assert(this.#state === 'accepted', 'a learner must accept the epoch before its history');
    this.#advance('accepted', 'synchronizing');
    if (this.#capabilities.knowsProgress) this.send(PROGRESS);
  }

  /** Leaves the learner its outstanding proposals. Its ACK of NEWLEADER acknowledges them. */
  keepProposals(): void {
    this.#keepsProposals = true;
    this.#acks.onProposed(this.#lastZxid);
  }

  /** Ends the history with the encoded NEWLEADER. */
  endHistory(newLeader: Buffer): void {
    this.#master.side.emit('history sent', this, null);
    this.send(newLeader);
  }

  /**
   * Keeps a learner connected that waits for the synchronization of another one: for its own turn,
   * or for UPTODATE. All learners ignore a PING after NEWLEADER, but Apache's server exits at an
   * unexpected packet before its history.
   */
  keepWaiting(): void {
    if (this.#state === 'synchronized') this.send(EMPTY_PING);
    else if (this.#state === 'accepted' && this.#capabilities.knowsProgress) this.send(PROGRESS);
  }

  /** Shows a learner that gets no PINGs yet that this server is running, and the silence limit. */
  keepAlive(silenceLimit: Buffer | null): void {
    // A learner whose own ALIVE does not arrive must not wait for a leader that cannot hear it.
    if (!this.sendsAlive || this.#state === 'closed' || this.isSilent(1)) return;
    this.queue.alive = encodePacket(PacketType.ALIVE, INT64_MINUS_ONE, silenceLimit);
    this.#master.wake(this);
  }

  /** Lets the learner serve clients, because it belongs to the established quorum. */
  activate(capabilities: LeaderCapabilities): void {
    assert(this.#state === 'synchronized', 'a learner must have the history before it serves');
    this.#advance('synchronized', 'active');
    this.send(
      encodePacket(PacketType.UPTODATE, INT64_MINUS_ONE, encodeLeaderCapabilities(capabilities)),
    );
  }

  /** Sends a packet of a side protocol, which the learner must know. */
  tell(type: SidePacket, data: Buffer | null): void {
    if (this.#state !== 'closed') this.send(encodePacket(PacketType[type], INT64_MINUS_ONE, data));
  }

  /** Tells the learner that a client of its has connected to another server. */
  sessionMoved(sessionId: Int64): void {
    if (this.#state !== 'active' || !this.#capabilities.knowsHandOver) return;
    this.tell('MOVED', encodeLong(sessionId));
  }

  /** Closes this side. No packet is handled or sent afterwards. */
  close(): void {
    this.#state = 'closed';
    this.#unsentCommit = null;
    this.queue.clear();
  }

  /** Sends encoded packets. */
  send(packets: Buffer): void {
    this.push(packets);
  }

  /** Adds an item to the queue. */
  push(item: LearnerItem): void {
    if (this.#unsentCommit !== null) this.sendCommits();
    this.queue.push(item);
    this.traffic.queuedCount++;
    this.#master.wake(this);
  }

  /** @param silenceLimit encoded time in ms after which the learner leaves a silent leader */
  ping(lastProposed: Zxid, ping: SentPing, silenceLimit: Buffer | null): void {
    this.#pings.push(ping);
    const data = this.#capabilities.knowsSilenceLimit ? silenceLimit : null;
    this.send(encodePacket(PacketType.PING, lastProposed, data));
  }

  /** Sends a proposal, whose ACK is awaited from now on. */
  propose(packet: Buffer, zxid: Zxid): void {
    this.#acks.onProposed(zxid);
    this.send(packet);
  }

  /** Lets a follower commit up to `zxid` as soon as it has that on disk; see FollowerCommits. */
  release(zxid: Zxid): void {
    this.#released = zxid;
    this.send(encodePacket(PacketType.DURABLE, zxid, null));
  }

  /** Records a commit for a follower that takes watermarks; `sendCommits` must follow. */
  commitUpTo(zxid: Zxid): void {
    this.#unsentCommit = zxid;
  }

  /** Sends one packet for the recorded commits, unless the follower has made them itself. */
  sendCommits(): void {
    const zxid = this.#unsentCommit;
    if (zxid === null) return;
    this.#unsentCommit = null;
    if (this.hasAcknowledged(zxid) && compareInt64(zxid, this.#released) <= 0) return;
    this.send(encodePacket(PacketType.COMMITTED, zxid, null));
  }

  /**
   * Counts half a tick. Returns the reason if the learner has timed out; else null.
   *
   * deviates: Apache's server disconnects a learner that has not answered within initLimit, even if
   * the learner is still reading a snapshot, or reports that it is storing one. It also disconnects
   * a follower whose ACKs are late, even if they keep coming and the quorum needs them.
   */
  onHalfTick(limits: {
    readonly initHalfTicks: number;
    readonly syncHalfTicks: number;
    /** Whether this half tick does not count for the limit of an ACK. */
    readonly excusesAcks?: boolean;
  }): string | null {
    if (this.#state === 'active') this.#unansweredHalfTicks++;
    if (this.isThrottled) return null;
    this.#silentHalfTicks++;
    if (this.queue.progress !== this.#progress && this.#state !== 'active') {
      this.#progress = this.queue.progress;
      this.#silentHalfTicks = 0;
    }
    const limit = this.#state === 'active' ? limits.syncHalfTicks : limits.initHalfTicks;
    if (this.#silentHalfTicks > limit) return 'nothing was received from it in time';
    if (this.#state !== 'active') return null;
    const acks = this.#acks;
    // An ACK can wait behind a long request.
    if (this.#arrived === 'a part') acks.stalledHalfTicks = 0;
    this.#arrived = 'nothing';
    if (limits.excusesAcks !== true) acks.onHalfTick();
    this.#isLate = acks.halfTicks > limit;
    if (acks.awaited === null || acks.stalledHalfTicks <= limit) return null;
    return `it has not acknowledged ${zxidToString(acks.awaited)} in time`;
  }

  // -- by state -----------------------------------------------------------------------------------

  #onLearnerInfo(packet: QuorumPacket): void {
    const { type, zxid, data } = packet;
    if (type !== PacketType.FOLLOWERINFO && type !== PacketType.OBSERVERINFO) {
      throw invalidPacket('it', packet, 'expected FOLLOWERINFO or OBSERVERINFO');
    }
    const info = decodeLearnerInfo(asBuffer(data));
    if (info !== null && info.protocolVersion < PROTOCOL_VERSION) {
      // deviates: Apache's server accepts learners older than 3.4, which cannot send their accepted
      // epoch.
      const version = info.protocolVersion;
      throw new QuorumPacketError(`its protocol version is ${version}, from before ZooKeeper 3.4`);
    }
    const sid = info === null ? null : serverIdFromInt64(info.serverid);
    if (sid === undefined) throw new QuorumPacketError('its sid is out of range');
    this.#learnerInfo = {
      kind: type === PacketType.FOLLOWERINFO ? 'follower' : 'observer',
      sid,
      acceptedEpoch: epochOf(zxid),
      configVersion: info?.configVersion ?? INT64_MINUS_ONE,
      wantsAlive: decodeWantsAlive(asBuffer(data)),
    };
    this.#master.onLearnerInfo(this, this.#learnerInfo);
  }

  #onEpochAck(packet: QuorumPacket): void {
    if (packet.type !== PacketType.ACKEPOCH) {
      throw invalidPacket('it', packet, 'expected ACKEPOCH');
    }
    this.#lastZxid = packet.zxid;
    const ack = decodeEpochAck(asBuffer(packet.data));
    this.#capabilities = ack;
    this.#state = 'accepted';
    this.#master.side.emit('accepted', this, null);
    this.#master.onEpochAck(this, ack.currentEpoch);
  }

  #onProgress({ data }: QuorumPacket): void {
    this.#reportedProgress = asBuffer(data)?.toString('utf8', 0, MAX_REPORT_BYTES) ?? null;
  }

  #onNewLeaderAck(packet: QuorumPacket): void {
    if (packet.type !== PacketType.ACK) {
      throw invalidPacket('it', packet, 'expected an ACK of NEWLEADER');
    }
    if (compareInt64(packet.zxid, firstZxidOf(this.#epoch)) !== 0) {
      throw invalidPacket(
        'it',
        packet,
        `expected the zxid of NEWLEADER, ${zxidToString(firstZxidOf(this.#epoch))}`,
      );
    }
    this.#state = 'synchronized';
    this.#acks.steps = 0;
    if (this.#keepsProposals) this.#onAck(this.#lastZxid);
    if (this.isSynchronized) this.#master.onNewLeaderAck(this);
  }

  #onActive(packet: QuorumPacket): void {
    switch (packet.type) {
      case PacketType.ACK:
        this.#onAck(packet.zxid);
        break;
      case PacketType.PING:
        this.#unansweredHalfTicks = 0;
        this.#report = decodeLearnerReport(packet);
        this.#answeredPing = this.#pings.shift() ?? this.#answeredPing;
        // The sessions in the data count as active before the answer confirms the leader.
        this.#passOn(packet);
        if (!this.isObserver) this.#master.onPingAnswered(this);
        break;
      case PacketType.PROGRESS:
        this.#acks.stalledHalfTicks = 0;
        break;
      case PacketType.REQUEST:
        this.#master.onRequest(this, decodeRequest(asBuffer(packet.data)), packet.authinfo ?? []);
        break;
      default:
        this.#passOn(packet);
    }
  }

  #onAck(zxid: Zxid): void {
    // This is the second ACK of NEWLEADER, which follows UPTODATE.
    if (zxid.lo === 0) return;
    this.#acks.onAck(zxid);
    this.#isLate &&= this.#acks.halfTicks > 0;
    this.#master.onAck(this, zxid);
  }

  #passOn({ type, data }: QuorumPacket): void {
    this.#master.side.emit(type, this, asBuffer(data));
  }
}

const NOT_ANNOUNCED: LearnerCapabilities = fromCapabilityBits(LEARNER_BITS, 0);
/** Longest part of a learner's report that is logged. */
const MAX_REPORT_BYTES = 200;
const PROGRESS: Buffer = encodePacket(PacketType.PROGRESS, INT64_MINUS_ONE, null);
const EMPTY_PING: Buffer = encodePacket(PacketType.PING, INT64_MINUS_ONE, null);

/** What a follower has acknowledged, and for how long its leader has waited for the rest. */
class AwaitedAcks {
  /** Zxids of the last proposal and of the last ACK; −1 if there was none. */
  lastProposed: Zxid = INT64_MINUS_ONE;
  acknowledged: Zxid = INT64_MINUS_ONE;
  /** The proposal whose ACK is timed; null if all are acknowledged. */
  awaited: Zxid | null = null;
  /** Time for which it has been awaited, in steps of the leader and in half ticks. */
  steps = 0;
  halfTicks = 0;
  /** Number of these half ticks since the follower has last made progress. */
  stalledHalfTicks = 0;

  onProposed(zxid: Zxid): void {
    this.lastProposed = zxid;
    this.awaited ??= zxid;
  }

  onAck(zxid: Zxid): void {
    if (compareInt64(zxid, this.acknowledged) <= 0) return;
    this.acknowledged = zxid;
    this.stalledHalfTicks = 0;
    if (this.awaited === null || compareInt64(zxid, this.awaited) < 0) return;
    this.awaited = compareInt64(this.lastProposed, zxid) > 0 ? this.lastProposed : null;
    this.steps = 0;
    this.halfTicks = 0;
  }

  onStep(): void {
    if (this.awaited !== null) this.steps++;
  }

  onHalfTick(): void {
    if (this.awaited === null) return;
    this.halfTicks++;
    this.stalledHalfTicks++;
  }
}

/** Counts the packets of one learner since it connected, or since the last reset. */
class LearnerTraffic {
  receivedCount = 0;
  /** Number of received requests of clients. */
  requestCount = 0;
  /** Number of packets added to the queue, and possibly sent. */
  queuedCount = 0;

  onReceived({ type }: QuorumPacket): void {
    this.receivedCount++;
    if (type === PacketType.REQUEST) this.requestCount++;
  }

  reset(): void {
    this.receivedCount = 0;
    this.requestCount = 0;
    this.queuedCount = 0;
  }
}
