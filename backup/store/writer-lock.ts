import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { BOOLEAN, INTEGER, objectOf, parseShaped, TEXT } from '../../lib/json-shape.ts';
import { BackupError } from '../backup-error.ts';
import { type BackupStore, LOCK_NAME } from './store.ts';

/** A job that writes a backup. `id` is random and hexadecimal. */
export type WriterName = { readonly id: string; readonly host: string };

type Holder = WriterName & {
  readonly format: number;
  /** Makes each record of a holder differ from its earlier ones. */
  readonly beat: number;
  readonly isAsked: boolean;
};

type Seen = { readonly holder: Holder | null; readonly version: string | null };

const HOLDER = objectOf<Holder>({
  format: INTEGER,
  id: TEXT,
  host: TEXT,
  beat: INTEGER,
  isAsked: BOOLEAN,
});
/** Interval at which the holder looks for a question. */
const LOOK_MS = 3000;
/** Time for its answer: two looks, and the requests. */
const ANSWER_MS = 8000;
const POLL_MS = 500;

/**
 * Refuses a second writer. A lease would need regular writes, but an idle job must upload nothing.
 * So a newcomer *asks*, by a mark in the lock record. A living holder removes the mark; otherwise
 * the newcomer takes over. No clocks are compared.
 *
 * A paused holder loses the lock without knowing it. The compare-and-swap of the manifest, not this
 * lock, keeps it from doing harm.
 */
export class WriterLock {
  readonly #store: BackupStore;
  readonly #name: WriterName;
  readonly #clock: MonotonicClock;
  #beat = 0;
  #isHeld = false;
  /** Whether the record may name this writer. */
  #hasWritten = false;
  #timer: Timer | null = null;
  #looking: Promise<void> | null = null;

  constructor(store: BackupStore, name: WriterName, clock: MonotonicClock) {
    this.#store = store;
    this.#name = name;
    this.#clock = clock;
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Returns whether the record names a writer, which may have died. */
  async isTaken(): Promise<boolean> {
    return (await this.#read()).holder !== null;
  }

  /** @throws BackupError OTHER_WRITER */
  async acquire(): Promise<void> {
    if (this.#isHeld) return;
    const version = await this.#whenFree();
    const bytes = this.#ownRecord();
    this.#hasWritten = true;
    if ((await this.#store.writeRecord(LOCK_NAME, bytes, version)) === null) {
      throw otherWriter(this.#store, null);
    }
    await this.#store.onLocked(bytes);
    this.#isHeld = true;
    this.#lookLater();
  }

  /** Never rejects: a lock that stays only delays the next writer. */
  async release(): Promise<void> {
    this.#isHeld = false;
    this.#timer?.cancel();
    await this.#looking;
    if (!this.#hasWritten) return;
    this.#hasWritten = false;
    await this.#clear().catch(() => {});
  }

  async #clear(): Promise<void> {
    const { holder, version } = await this.#read();
    if (holder?.id === this.#name.id)
      await this.#store.writeRecord(LOCK_NAME, Buffer.of(), version);
  }

  /** Returns the version of a record that names no living writer. */
  async #whenFree(): Promise<string | null> {
    const { holder, version } = await this.#read();
    if (holder === null || holder.id === this.#name.id) return version;
    // A living writer on this machine would have the lock of the directory.
    if (this.#store.isFolder && holder.host === this.#name.host) return version;
    const question = Buffer.from(JSON.stringify({ ...holder, isAsked: true }));
    const asked = await this.#store.writeRecord(LOCK_NAME, question, version);
    for (let waitedMs = 0; waitedMs < ANSWER_MS; waitedMs += POLL_MS) {
      await new Promise<void>((resolve) => this.#clock.setTimer(POLL_MS, resolve));
      const now = await this.#read();
      if (now.holder === null) return now.version;
      if (now.version !== asked) throw otherWriter(this.#store, now.holder.host);
    }
    return asked;
  }

  #lookLater(): void {
    this.#timer = this.#clock.setTimer(LOOK_MS, () => {
      // The runs report a store that fails.
      this.#looking = this.#answer()
        .catch(() => true)
        .then((isOwn) => {
          this.#isHeld &&= isOwn;
          if (this.#isHeld) this.#lookLater();
        });
    });
  }

  /** Returns whether the record still names this writer. */
  async #answer(): Promise<boolean> {
    const { holder, version } = await this.#read();
    if (holder?.id !== this.#name.id) return false;
    if (holder.isAsked) await this.#store.writeRecord(LOCK_NAME, this.#ownRecord(), version);
    return true;
  }

  #ownRecord(): Buffer {
    const holder: Holder = { format: 1, ...this.#name, beat: this.#beat++, isAsked: false };
    return Buffer.from(JSON.stringify(holder));
  }

  async #read(): Promise<Seen> {
    const record = await this.#store.readRecord(LOCK_NAME);
    const holder = parseShaped(record?.bytes.toString() ?? '', HOLDER);
    return { holder, version: record?.version ?? null };
  }
}

/** Returns the id in a lock record; null if it has none. */
export function holderOf(record: Buffer): string | null {
  return parseShaped(record.toString(), HOLDER)?.id ?? null;
}

export function otherWriter({ name }: BackupStore, host: string | null): BackupError {
  return new BackupError(
    'OTHER_WRITER',
    `${name} is in use by another okapi backup${host === null ? '' : `, on ${host}`}; name another destination, or stop that job if this one replaces it`,
  );
}
