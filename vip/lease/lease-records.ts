import assert from 'node:assert';
import type { LeaseOutput } from './lease-events.ts';
import { decodeRecord, encodeRecord, type LeaseRecord, newRecord } from './lease-record.ts';
import type { LeaseSettings } from './lease-settings.ts';
import { RETRY_MS } from './lease-timing.ts';
import type { WriteResult } from './ports.ts';
import type { WakeUp } from './wake-up.ts';
import { type Observed, WatchedNodes } from './watched-nodes.ts';

/** A write of the record on some nodes. */
export type RecordWrite = {
  readonly paths: readonly string[];
  readonly record: LeaseRecord;
  readonly sentMs: number;
  /** Reason for which the addresses are taken; null if they are not. */
  readonly why: string | null;
};

/** A write that the ensemble has confirmed. */
export type ConfirmedWrite = RecordWrite & {
  /** Time of the write in ms since 1970, by the clock of the ensemble's leader. */
  readonly wallMs: number;
};

/**
 * The records of an instance's addresses. One write at a time replaces them, each in the version in
 * which it was judged.
 */
export class LeaseRecords extends WatchedNodes<LeaseRecord> {
  readonly #settings: Pick<LeaseSettings, 'machine' | 'leaseMs'>;
  readonly #wakeUp: WakeUp;
  /** Write in flight. */
  #write: RecordWrite | null = null;
  #writeAfterMs = 0;

  constructor(settings: LeaseSettings, wakeUp: WakeUp) {
    super(settings.paths, {
      decode: (data) => decodeRecord(data, settings.leaseMs),
      initial: encodeRecord(newRecord(settings.leaseMs)),
    });
    this.#settings = settings;
    this.#wakeUp = wakeUp;
  }

  get isWriting(): boolean {
    return this.#write !== null;
  }

  /** Whether a write is in flight that frees records. */
  get isFreeing(): boolean {
    return this.#write?.record.holder === null;
  }

  /** Latest epoch that this machine knows. */
  get epoch(): number {
    return this.latestOf(this.latest ?? []).epoch;
  }

  isMine({ value }: Observed<LeaseRecord>): boolean {
    return value.holder === this.#settings.machine;
  }

  latestOf(records: readonly Observed<LeaseRecord>[]): LeaseRecord {
    const none = newRecord(this.#settings.leaseMs);
    return records.reduce((last, { value }) => (value.epoch >= last.epoch ? value : last), none);
  }

  /** Writes a record on nodes. Returns false if it must wait. */
  replace(nowMs: number, what: Omit<RecordWrite, 'sentMs'>, out: LeaseOutput[]): boolean {
    if (this.#write !== null || !this.#wakeUp.isDue(nowMs, this.#writeAfterMs)) return false;
    const observed = this.latest?.filter(({ path }) => what.paths.includes(path));
    if (observed === undefined) return false;
    const data = encodeRecord(what.record);
    this.#write = { ...what, paths: observed.map(({ path }) => path), sentMs: nowMs };
    out.push({
      kind: 'write',
      changes: observed.map(({ path, version }) => ({ path, version, data })),
      hasTerm: what.record.heartbeat !== undefined,
    });
    return true;
  }

  /** Receives the result of the write. Returns the write if it is confirmed, otherwise null. */
  onResult(nowMs: number, result: WriteResult): ConfirmedWrite | null {
    const write = this.#write;
    this.#write = null;
    assert(write !== null, 'a result belongs to the write in flight');
    if (result.kind !== 'written') {
      this.#writeAfterMs = nowMs + RETRY_MS;
      if (result.kind !== 'unknown') this.refresh();
      return null;
    }
    const value = write.record;
    write.paths.forEach((path, index) => {
      const version = result.versions[index];
      assert(version !== undefined, 'a confirmed write has a version for each node');
      this.onWritten({ path, version, value, observedMs: nowMs, latencyMs: nowMs - write.sentMs });
    });
    return { ...write, wallMs: result.wallMs };
  }
}
