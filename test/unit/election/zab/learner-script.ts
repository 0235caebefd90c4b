import { type EpochIds, formatEpochIds } from '../../../../election/membership/lineage.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { Learner } from '../../../../election/zab/learner.ts';
import type { LearnerOptions } from '../../../../election/zab/learner-effects.ts';
import type { PacketType } from '../../../../protocol/packet-type.ts';
import { decodeRevalidated } from '../../../../protocol/quorum-bodies.ts';
import { packetTexts, zxid, zxidText } from './packet-text.ts';

/** Half a tick of these learners in ms. */
const HALF_TICK_MS = 50;

/**
 * Server 3 learns. The test simulates its leader, its disk and its clock, and reads its actions,
 * one line each.
 */
export class LearnerScript {
  readonly learner: Learner;
  #lines: string[] = [];
  #nowMs = 1000;

  constructor(options: Partial<LearnerOptions> & { readonly last?: string } = {}) {
    const { last = '1:5' } = options;
    this.learner = new Learner(
      {
        kind: 'follower',
        sid: toServerId(3),
        acceptedEpoch: 1,
        currentEpoch: 1,
        lastZxid: zxid(last),
        lineage: { hasZnodes: true, epochIds: new Map() },
        isLogging: true,
        configVersion: zxid('0:7'),
        tickTimeMs: 2 * HALF_TICK_MS,
        initLimitTicks: 5,
        syncLimitTicks: 2,
        ...options,
      },
      {
        send: (packets) => this.#lines.push(...packetTexts(packets)),
        flush: () => this.#note('flush'),
        writeAcceptedEpoch: (epoch, ids) =>
          this.#note(`write acceptedEpoch ${epoch}${idsText(ids)}`),
        writeCurrentEpoch: (epoch, ids) => this.#note(`write currentEpoch ${epoch}${idsText(ids)}`),
        truncate: (id) => this.#note(`truncate ${zxidText(id)}`),
        receiveSnapshot: (id) => this.#note(`receive snapshot ${zxidText(id)}`),
        append: (id, txn) => this.#note(`append ${zxidText(id)} ${txn.toString()}`),
        commit: (id) => this.#note(`commit ${zxidText(id)}`),
        activate: ({ lo }) => this.#note(`activate, ${lo} leads`),
        configure: (text) => this.#note(`configure ${text?.toString() ?? 'nothing'}`),
        serve: () => this.#note('serve'),
        report: () => ({
          touched: [{ id: { hi: 0, lo: 4 }, timeoutMs: 400 }],
          isMemoryLow: false,
          isDiskLow: false,
          isDiskExhausted: false,
          cannotLead: false,
          diskWaitMs: null,
        }),
        rejected: ({ conflict, leaderEpoch, historyEpoch }) =>
          this.#note(`rejected: ${conflict}, leader at ${leaderEpoch}, history at ${historyEpoch}`),
        ended: (why) => this.#note(`ended: ${why}`),
      },
      this.#nowMs,
    );
    const { side } = this.learner;
    side.on('REVALIDATE', (data) => {
      const { id, valid } = decodeRevalidated(data);
      this.#note(`revalidated ${id.lo} ${valid}`);
    });
    side.on('SYNC', () => this.#note('synced'));
    side.on('CAPABILITIES', () =>
      this.#note(`abilities: ${this.learner.leaderCapabilities.keeper}`),
    );
    this.learner.start();
  }

  /** Returns the actions since the last call. */
  take(): string[] {
    const lines = this.#lines;
    this.#lines = [];
    return lines;
  }

  /** Passes a packet of the leader to the learner. Text stands for its bytes. */
  hears(type: PacketType, id: string, data: string | Buffer | null = null): void {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    this.learner.onPacket({ type, zxid: zxid(id), data: bytes, authinfo: null });
  }

  durable(id: string): void {
    this.learner.onDurable(zxid(id));
  }

  halfTicks(count: number): void {
    for (let i = 0; i < count; i++) {
      this.#nowMs += HALF_TICK_MS;
      this.learner.onTimeout(this.#nowMs);
    }
  }

  /** Lets the learner's deadlines pass, and returns how long that took in ms. */
  steps(count: number): number {
    const startMs = this.#nowMs;
    for (let i = 0; i < count; i++) {
      this.#nowMs = this.learner.deadlineMs;
      this.learner.onTimeout(this.#nowMs);
    }
    return this.#nowMs - startMs;
  }

  #note(line: string): void {
    this.#lines.push(line);
  }
}

function idsText(ids: EpochIds): string {
  return ids.size === 0 ? '' : `, ids ${formatEpochIds(ids)}`;
}
