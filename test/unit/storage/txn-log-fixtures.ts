import { deepStrictEqual } from 'node:assert';
import type { Int64 } from 'jute-ts';
import type { Log } from '../../../lib/log.ts';
import { int64Key } from '../../../protocol/int64.ts';
import { adler32 } from '../../../storage/adler32.ts';
import {
  type AbandonedTxns,
  TxnLog,
  type TxnLogEvents,
  type TxnLogOptions,
} from '../../../storage/log/txn-log.ts';
import { TxnLogReader } from '../../../storage/log/txn-log-reader.ts';
import type { Disk, LogClock } from '../../../storage/ports.ts';
import { SimDisk } from '../../sim/disk.ts';
import { Random } from '../../support/random.ts';

/** Directory of the logs on the simulated disk. */
export const DIR = '/data/version-2';

export function zxid(lo: number, hi = 0): Int64 {
  return { hi, lo };
}

/**
 * Returns a txn as far as the log reads it: a header with this zxid, and `bodyBytes` of any
 * content.
 */
export function txnOf(id: Int64, bodyBytes = 20): Buffer {
  const txn = Buffer.alloc(32 + bodyBytes, (id.lo * 7 + 1) & 0xff);
  txn.writeInt32BE(id.hi, 12);
  txn.writeInt32BE(id.lo, 16);
  return txn;
}

/** Returns an entry, written by the grammar of the format and not by the code under test. */
export function entryOf(txn: Buffer): Buffer {
  const entry = Buffer.alloc(txn.length + 13);
  entry.writeInt32BE(adler32(txn, 0, txn.length), 4);
  entry.writeInt32BE(txn.length, 8);
  txn.copy(entry, 12);
  entry.write('B', txn.length + 12);
  return entry;
}

export const LOG_HEADER: Buffer = Buffer.from('5a4b4c47000000020000000000000000', 'hex');

/** Returns a log file with these entries, followed by zeros. */
export function logFileOf(txns: readonly Buffer[], zeros = 0): Buffer {
  return Buffer.concat([LOG_HEADER, ...txns.map(entryOf), Buffer.alloc(zeros)]);
}

/** Returns `txnOf` for zxids `from` to `to` of epoch 0. */
export function txnRange(from: number, to: number): Buffer[] {
  return Array.from({ length: to - from + 1 }, (_, i) => txnOf(zxid(from + i)));
}

/** A clock that a test advances. */
export class ManualClock implements LogClock {
  #nowMs = 1000;
  readonly #timers = new Set<{ atMs: number; fire: () => void }>();

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return 1_700_000_000_000 + this.#nowMs;
  }

  setTimer(delayMs: number, fire: () => void): { cancel(): void } {
    const timer = { atMs: this.#nowMs + delayMs, fire };
    this.#timers.add(timer);
    return { cancel: () => this.#timers.delete(timer) };
  }

  get timerCount(): number {
    return this.#timers.size;
  }

  advance(ms: number): void {
    this.#nowMs += ms;
    for (const timer of [...this.#timers]) {
      if (timer.atMs <= this.#nowMs && this.#timers.delete(timer)) timer.fire();
    }
  }
}

/** Records the events of a log, in order. */
export class NotedEvents implements TxnLogEvents {
  readonly notes: string[] = [];
  durable: Int64 = zxid(0);

  onDurable(id: Int64): void {
    this.durable = id;
    this.notes.push(`durable ${int64Key(id)}`);
  }

  onFailed(error: Error): void {
    this.notes.push(`failed ${(error as NodeJS.ErrnoException).code}`);
  }

  onPaused(error: Error): void {
    this.notes.push(`held ${(error as NodeJS.ErrnoException).code}`);
  }

  onResumed(ms: number): void {
    this.notes.push(`resumed ${ms}`);
  }

  onAbandoned({ count, firstZxid, lastZxid }: AbandonedTxns): void {
    this.notes.push(`abandoned ${count}: ${int64Key(firstZxid)} to ${int64Key(lastZxid)}`);
  }

  onSlowSync(ms: number): void {
    this.notes.push(`slow ${ms}`);
  }

  onRoll(name: string): void {
    this.notes.push(`roll ${name}`);
  }
}

/** Records warnings and errors, and ignores other messages. */
export class NotedLog implements Log {
  readonly notes: string[] = [];
  debug(): void {}
  info(): void {}
  warn(_fields: object, message: string): void {
    this.notes.push(message);
  }
  error(_fields: object, message: string): void {
    this.notes.push(message);
  }
}

export const LOG_OPTIONS: TxnLogOptions = {
  dir: DIR,
  preAllocBytes: 8192,
  sizeLimitBytes: null,
  forceSync: true,
  fsyncWarningMs: 1000,
  maxBatchCount: 1000,
  flushDelayMs: 0,
  maxWriteQueuePollMs: 0,
};

export function openLog(
  disk: Disk,
  options: Partial<TxnLogOptions> = {},
): { log: TxnLog; events: NotedEvents; clock: ManualClock } {
  const events = new NotedEvents();
  const clock = new ManualClock();
  const log = new TxnLog({ ...LOG_OPTIONS, ...options }, { disk, clock, events });
  return { log, events, clock };
}

/** Returns all txns of a file, and how the file ended. */
export async function readAll(
  disk: Disk,
  path: string,
  options: { readonly chunkBytes?: number; readonly afterZxid?: Int64 } = {},
): Promise<{ txns: Buffer[]; offsets: number[]; end: string; endOffset: number }> {
  const reader = await TxnLogReader.open(path, disk, { afterZxid: zxid(-1, -1), ...options });
  const txns: Buffer[] = [];
  const offsets: number[] = [];
  try {
    do {
      while (reader.next()) {
        txns.push(Buffer.from(reader.txn));
        offsets.push(reader.offset);
      }
    } while (await reader.fill());
    return { txns, offsets, end: reader.end?.kind ?? 'none', endOffset: reader.end?.offset ?? -1 };
  } finally {
    await reader.close();
  }
}

/** Fails unless the file holds exactly these txns and ends cleanly. */
export async function assertHolds(disk: Disk, path: string, txns: Buffer[]): Promise<void> {
  const read = await readAll(disk, path);
  deepStrictEqual(
    read.txns.map((txn) => txn.toString('hex')),
    txns.map((txn) => txn.toString('hex')),
  );
  deepStrictEqual(read.end, 'clean');
}

/** Returns a disk with these files in `DIR`. */
export function diskWith(files: Readonly<Record<string, Buffer>>): SimDisk {
  const disk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR]);
  for (const [name, bytes] of Object.entries(files)) disk.putFile(`${DIR}/${name}`, bytes);
  return disk;
}
