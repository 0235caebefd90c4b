import type { EpochIds } from '../../../../election/membership/lineage.ts';
import { MajorityVerifier } from '../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { CommittedLog } from '../../../../election/zab/committed-log.ts';
import { Leader } from '../../../../election/zab/leader.ts';
import type { LeaderOptions, LeaderProposal } from '../../../../election/zab/leader-effects.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import type { EnsembleChange } from '../../../../election/zab/quorum-in-force.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import {
  decodeRevalidate,
  encodeEpochAck,
  encodeLearnerInfo,
  encodeRevalidated,
  visitTouched,
} from '../../../../protocol/quorum-bodies.ts';
import { encodePacket } from '../../../../protocol/quorum-packet.ts';
import { firstZxidOf } from '../../../../protocol/zxid.ts';
import { packetTexts, zxid, zxidText } from './packet-text.ts';

export type LeaderScriptOptions = Partial<LeaderOptions> & {
  readonly voters?: number;
  /** Whether the Okapi learners know COMMITTED and DURABLE, which those of 0.5.0 do not. */
  readonly hasWatermarks?: boolean;
  /** Txns in the window, as `2:1 2:2`. The last one is the leader's last zxid. */
  readonly history?: string;
};

/** Half a tick of these leaders in ms. */
const HALF_TICK_MS = 50;

/**
 * Server 1 leads. The test simulates its learners, its disk and its clock, and reads its actions,
 * one line each.
 */
export class LeaderScript {
  readonly leader: Leader<LeaderProposal>;
  readonly window: CommittedLog = new CommittedLog({ limitCount: 100, limitBytes: 1 << 20 });
  /** Whether all requests of clients have results. */
  isIdle = true;
  /** Epochs of the histories of voters that have started an election. */
  readonly historyEpochs: Map<number, number> = new Map();
  /** Ids of the epochs that the leader has stored. */
  storedIds: EpochIds = new Map();
  readonly #learners = new Map<number, LearnerHandler>();
  readonly #hasWatermarks: boolean;
  #lines: string[] = [];
  #nowMs = 1000;

  constructor(options: LeaderScriptOptions = {}) {
    const { voters = 3, history = '', hasWatermarks = false } = options;
    this.#hasWatermarks = hasWatermarks;
    for (const text of history.split(' ').filter((part) => part !== '')) {
      this.window.add({ zxid: zxid(text), packet: proposal(text).packet });
    }
    this.leader = new Leader(
      {
        sid: toServerId(1),
        verifier: new MajorityVerifier(Array.from({ length: voters }, (_, i) => toServerId(i + 1))),
        acceptedEpoch: 1,
        currentEpoch: 1,
        lastZxid: this.window.maxZxid ?? zxid('0:0'),
        epochIds: new Map([[1, '00000001']]),
        newEpochId: 'ffffffff',
        configVersion: zxid('0:7'),
        configText: null,
        tickTimeMs: 2 * HALF_TICK_MS,
        initLimitTicks: 5,
        syncLimitTicks: 2,
        silenceLimitMs: null,
        maxConcurrentSnapSyncs: 10,
        maxConcurrentDiffSyncs: 100,
        learnerQueueLimitBytes: 10_000,
        maxLearners: 10,
        forceSnapshotSync: false,
        servers: {
          admits: () => true,
          historyEpochOf: (voter) => this.historyEpochs.get(voter) ?? null,
          isEmpty: () => false,
          refusesHistoryOf: () => false,
          endangers: () => false,
        },
        ...options,
      },
      this.window,
      {
        isReady: () => true,
        writeAcceptedEpoch: (epoch, ids) => {
          this.storedIds = ids;
          this.#note(`write acceptedEpoch ${epoch}`);
        },
        writeCurrentEpoch: (epoch) => this.#note(`write currentEpoch ${epoch}`),
        hasZnodes: () => true,
        examineLog: (learner, id) => this.#note(`look for ${zxidText(id)} of ${learner.sid}`),
        beginSnapshot: (learner, id) => this.#note(`snapshot ${zxidText(id)} for ${learner.sid}`),
        synchronizing: () => {},
        acknowledged: () => {},
        established: (id) => this.#note(`established ${zxidText(id)}`),
        apply: ({ zxid: id, packet }) => this.window.add({ zxid: id, packet }),
        committed: ({ zxid: id }) => this.#note(`commit ${zxidText(id)}`),
        activate: ({ zxid: id }, sid) => this.#note(`activate ${zxidText(id)}, ${sid} leads`),
        onRequest: (learner, { type, body }) =>
          this.#note(`request ${type} ${body.toString()} of ${learner.sid}`),
        capabilities: () => ({
          canRaise: true,
          fencesSessions: true,
          knowsContention: false,
          keeper: 'none',
          largeMultis: 'none',
        }),
        whenProposed: (run) => run(),
        isIdle: () => this.isIdle,
        report: () => ({
          isMemoryLow: false,
          isDiskLow: false,
          isDiskExhausted: false,
          cannotLead: false,
          diskWaitMs: 0,
        }),
        handedOver: (next) => this.#note(`handed over to ${next}`),
        handOverCancelled: (why) => this.#note(`leads on: ${why}`),
        rejected: ({ sid }, epoch) => this.#note(`reject ${sid}: history of epoch ${epoch}`),
        wake: () => {},
        close: (learner, why) => this.#note(`close ${learner.sid ?? '?'}: ${why}`),
        ended: (why) => this.#note(`ended: ${why}`),
      },
      this.#nowMs,
    );
    const { side } = this.leader;
    side.on('PING', (_, data) =>
      visitTouched(data, ({ lo }, timeoutMs) => this.#note(`touched ${lo} ${timeoutMs}`)),
    );
    side.on('REVALIDATE', (learner, data) => {
      const { id } = decodeRevalidate(data);
      learner.tell('REVALIDATE', encodeRevalidated(id, id.lo % 2 === 0));
    });
    this.leader.start();
  }

  /** Returns the actions since the last call: first its own, then the packets to each learner. */
  take(): string[] {
    const lines = this.#lines;
    this.#lines = [];
    for (const [sid, learner] of this.#learners) {
      let packets: Buffer[] = [];
      const flush = (): void => {
        const texts = packetTexts(Buffer.concat(packets));
        lines.push(...texts.map((text) => `to ${sid}: ${text}`));
        packets = [];
      };
      for (let item = learner.queue.shift(); item !== undefined; item = learner.queue.shift()) {
        if (item instanceof Uint8Array) {
          packets.push(item);
          continue;
        }
        flush();
        if (item === 'snapshot') lines.push(`to ${sid}: snapshot`);
        else {
          lines.push(`to ${sid}: log above ${zxidText(item.after)} below ${zxidText(item.before)}`);
        }
      }
      flush();
    }
    return lines;
  }

  /** Connects a learner, which is named by its sid here. */
  connect(sid: number): LearnerHandler {
    const learner = this.leader.connect();
    if (learner === null) throw new Error('turned away');
    this.#learners.set(sid, learner);
    return learner;
  }

  learner(sid: number): LearnerHandler {
    return this.#learners.get(sid)!;
  }

  says(sid: number, type: PacketType, id: string, data: Buffer | null = null): void {
    const packet = { type, zxid: zxid(id), data, authinfo: null };
    this.leader.onPacket(this.learner(sid), packet);
  }

  /** Connects a learner and sends its LearnerInfo. */
  greets(
    sid: number,
    acceptedEpoch: number,
    type: PacketType = PacketType.FOLLOWERINFO,
    configVersion = '0:0',
  ): void {
    this.connect(sid);
    const info = encodeLearnerInfo({
      serverid: int64FromNumber(sid),
      protocolVersion: 0x10000,
      configVersion: zxid(configVersion),
    });
    this.says(sid, type, zxidText(firstZxidOf(acceptedEpoch)), info);
  }

  /** @param isOkapi false for Apache's server */
  acksEpoch(
    sid: number,
    currentEpoch: number,
    lastZxid: string,
    isOkapi = true,
    isWitness = false,
    knowsWatermarks: boolean = isOkapi && this.#hasWatermarks,
  ): void {
    const capabilities = {
      truncatesExactly: isOkapi,
      knowsSilenceLimit: isOkapi,
      knowsHandOver: isOkapi,
      knowsProfiles: isOkapi,
      knowsProgress: false,
      knowsSecrets: false,
      knowsWatermarks,
      knowsContention: false,
      retainsClients: false,
      isWitness,
      storesHistory: isOkapi && !isWitness,
    };
    const data = encodeEpochAck({
      currentEpoch,
      keeper: 'none',
      largeMultis: 'none',
      ...capabilities,
    });
    this.says(sid, PacketType.ACKEPOCH, lastZxid, data);
  }

  acks(sid: number, id: string): void {
    this.says(sid, PacketType.ACK, id);
  }

  proposes(id: string, change: EnsembleChange | null = null): void {
    this.leader.propose(proposal(id), () => change);
  }

  /** Proposes what only the leader may commit, such as the creation of a session. */
  proposesBarrier(id: string): void {
    this.leader.propose({ ...proposal(id), isBarrier: true });
  }

  halfTicks(count: number): void {
    for (let i = 0; i < count; i++) {
      this.#nowMs += HALF_TICK_MS;
      this.leader.onTimeout(this.#nowMs);
    }
  }

  /** Lets deadlines of the leader pass. */
  steps(count: number): void {
    for (let i = 0; i < count; i++) {
      this.#nowMs = this.leader.deadlineMs;
      this.leader.onTimeout(this.#nowMs);
    }
  }

  /** Establishes the leader with follower 2, which has the whole history. */
  establish(history: string): void {
    this.greets(2, 1);
    this.leader.onAcceptedEpochWritten();
    this.acksEpoch(2, 1, history);
    this.leader.onCurrentEpochWritten();
    this.acks(2, '2:0');
    this.take();
  }

  /** Connects a follower that has the whole history to the established leader. */
  joins(sid: number, history: string, isOkapi = true): void {
    this.greets(sid, 1);
    this.acksEpoch(sid, 1, history, isOkapi);
    this.acks(sid, '2:0');
    this.take();
  }

  #note(line: string): void {
    this.#lines.push(line);
  }
}

function proposal(id: string): LeaderProposal {
  const packet = encodePacket(PacketType.PROPOSAL, zxid(id), Buffer.from(`txn ${id}`));
  return { zxid: zxid(id), packet };
}
