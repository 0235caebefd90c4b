/**
 * A CheckpointStore in memory, which guarantees no more than the interface. After `crash`,
 * uncommitted changes are lost, and a pending commit has either completed or not.
 *
 * A commit waits until `step` executes it, so that a test controls what happens in the meantime.
 */
import { damagedCheckpoint } from '../../storage/checkpoint/checkpoint-reader.ts';
import { CheckpointsUnavailableError } from '../../storage/checkpoints-unavailable-error.ts';
import type {
  CheckpointStore,
  CheckpointTable,
  CheckpointTransaction,
  VisitRecord,
} from '../../storage/ports.ts';
import type { Random } from '../support/random.ts';

type Key = { readonly table: CheckpointTable; readonly hi: number; readonly lo: number };
type Entry = Key & { readonly bytes: Buffer };
type Change = { readonly key: Key; readonly bytes: Buffer | null };

/** Content that only `setAside` removes. */
type Content = { readonly records: ReadonlyMap<string, Entry>; readonly meta: Buffer | null };

const NOTHING: Content = { records: new Map(), meta: null };

type SimCheckpointPlaces = {
  readonly path?: string;
  readonly aside?: ReadonlyMap<string, Content>;
};

const DEFAULT_PATH = '/data/version-2/checkpoint';

function nameOf({ table, hi, lo }: Key): string {
  return `${table}:${hi}:${lo}`;
}

function compareKeys(a: Entry, b: Entry): number {
  return a.hi === b.hi ? (a.lo >>> 0) - (b.lo >>> 0) : (a.hi >>> 0) - (b.hi >>> 0);
}

export class SimCheckpointStore implements CheckpointStore {
  readonly path: string;
  /** Damage that reads report; null if there is none. */
  damage: string | null = null;
  /** Error that makes all checkpoints unusable; null if there is none. */
  unavailable: CheckpointsUnavailableError | null = null;
  /** Error of the next commit; null if it succeeds. */
  failure: Error | null = null;
  /** Number of successful commits. */
  commitCount = 0;
  /** Number of calls of `setAside` without a path. */
  removalCount = 0;
  /** Number of bytes that a transaction reports as queued for the disk. */
  queuedBytes = 0;
  /** A test sets it; `setAside` resets it. */
  fileBytes = 0;
  readonly #random: Random;
  #content: Content;
  #transaction: SimTransaction | null = null;
  /** Contents that were set aside, by path. */
  readonly #aside: Map<string, Content>;

  constructor(
    random: Random,
    content: Content = NOTHING,
    { path = DEFAULT_PATH, aside = new Map() }: SimCheckpointPlaces = {},
  ) {
    this.path = path;
    this.#random = random;
    this.#content = content;
    this.#aside = new Map(aside);
  }

  /** Whether a commit waits for `step`. */
  get isCommitting(): boolean {
    return this.#transaction?.isCommitting === true;
  }

  /** Executes the pending commit. Returns false if there is none. */
  step(): boolean {
    const transaction = this.#transaction;
    if (transaction === null || !transaction.isCommitting) return false;
    this.#transaction = null;
    const failure = this.unavailable ?? this.failure ?? this.#mismatch(transaction);
    this.failure = null;
    if (failure === null) {
      this.#content = transaction.result(this.#content);
      this.commitCount++;
    }
    transaction.settle(failure);
    return true;
  }

  /**
   * Returns the store as it is after the machine or process has stopped. This store must not be
   * used afterwards.
   */
  crash(): SimCheckpointStore {
    const transaction = this.#transaction;
    this.#transaction = null;
    const isThrough = transaction?.isCommitting === true && this.#random.chance(50);
    const content = isThrough ? transaction.result(this.#content) : this.#content;
    return new SimCheckpointStore(this.#random, content, this.#places);
  }

  /**
   * Returns the store as it would be after a stop at this moment, with a pending commit completed
   * or not. This store remains usable.
   */
  imageAfter(event: 'commit' | 'no commit', random: Random): SimCheckpointStore {
    const transaction = this.#transaction;
    const isThrough = event === 'commit' && transaction?.isCommitting === true;
    const content = isThrough ? transaction.result(this.#content) : this.#content;
    return new SimCheckpointStore(random, content, this.#places);
  }

  /** Returns the store at a path: this one, one that was set aside there, or an empty one. */
  storeAt(path: string): SimCheckpointStore {
    const content = path === this.path ? this.#content : this.#aside.get(path);
    return new SimCheckpointStore(this.#random, content, { path });
  }

  /** Content of the store, for comparison and for `restore`. It never changes. */
  get content(): object {
    return this.#content;
  }

  /** Restores an earlier `content`. */
  restore(content: object): void {
    this.#content = content as Content;
  }

  get recordCount(): number {
    return this.#content.records.size;
  }

  /** Flips a bit of a record, which only checksums can detect. */
  rot(): void {
    const records = new Map(this.#content.records);
    const name = this.#random.pick([...records.keys()]);
    const entry = records.get(name)!;
    const bytes = Buffer.from(entry.bytes);
    bytes[this.#random.below(bytes.length)]! ^= 1 << this.#random.below(8);
    records.set(name, { ...entry, bytes });
    this.#content = { ...this.#content, records };
  }

  /** Flips a bit of the meta record. */
  rotMeta(): void {
    const meta = Buffer.from(this.#content.meta!);
    meta[this.#random.below(meta.length)]! ^= 1 << this.#random.below(8);
    this.#content = { ...this.#content, meta };
  }

  /** Removes a record. */
  lose(): void {
    const records = new Map(this.#content.records);
    records.delete(this.#random.pick([...records.keys()]));
    this.#content = { ...this.#content, records };
  }

  /** Number of contents that were set aside. */
  get asideCount(): number {
    return this.#aside.size;
  }

  /** Makes all operations fail, as on a file system without locks. */
  refuse(): void {
    const stored = { meta: this.#content.meta };
    const facts = { path: this.path, problem: 'no locks available', code: 'ENOLCK', stored };
    this.unavailable = new CheckpointsUnavailableError(facts);
  }

  async prepare(): Promise<void> {
    if (this.unavailable !== null) throw this.unavailable;
  }

  async open(): Promise<Buffer | null> {
    await this.prepare();
    this.#checkDamage();
    return this.#content.meta;
  }

  async read(table: CheckpointTable, visit: VisitRecord): Promise<void> {
    this.#checkDamage();
    const entries = [...this.#content.records.values()].filter((entry) => entry.table === table);
    for (const { hi, lo, bytes } of entries.sort(compareKeys)) {
      // As in the real store, records are views of a larger buffer that is reused.
      const place = Buffer.concat([Buffer.from('before'), bytes, Buffer.from('after')]);
      visit(hi, lo, place, 6, 6 + bytes.length, false);
      place.fill(0xee);
    }
  }

  begin(base: Buffer | null): CheckpointTransaction {
    if (this.#transaction !== null) throw new Error('one transaction at a time');
    const transaction = new SimTransaction(base, {
      queuedBytes: () => this.queuedBytes,
      onAbort: () => {
        this.#transaction = null;
      },
    });
    this.#transaction = transaction;
    return transaction;
  }

  async setAside(path: string | null): Promise<void> {
    if (path !== null && this.#content.meta !== null) {
      if (this.#aside.has(path)) throw new Error(`${path} is not free`);
      this.#aside.set(path, this.#content);
    }
    this.#content = NOTHING;
    this.fileBytes = 0;
    if (path === null) this.removalCount++;
    this.damage = null;
  }

  async close(): Promise<void> {
    this.#transaction = null;
  }

  get #places(): SimCheckpointPlaces {
    return { path: this.path, aside: this.#aside };
  }

  #mismatch({ base }: SimTransaction): Error | null {
    const { meta } = this.#content;
    const isSame = meta === null || base === null ? meta === base : meta.equals(base);
    return isSame ? null : new Error(`another process has changed ${this.path}`);
  }

  #checkDamage(): void {
    if (this.damage !== null) throw damagedCheckpoint(this.path, this.damage);
  }
}

/** The part of its store that a transaction uses. */
type SimTransactionStore = { queuedBytes(): number; onAbort(): void };

class SimTransaction implements CheckpointTransaction {
  readonly base: Buffer | null;
  readonly #changes: Change[] = [];
  readonly #store: SimTransactionStore;
  #commit: {
    readonly meta: Buffer;
    readonly resolve: () => void;
    readonly reject: (error: Error) => void;
  } | null = null;

  constructor(base: Buffer | null, store: SimTransactionStore) {
    this.base = base === null ? null : Buffer.from(base);
    this.#store = store;
  }

  get queuedBytes(): number {
    return this.#store.queuedBytes();
  }

  get isCommitting(): boolean {
    return this.#commit !== null;
  }

  result({ records }: Content): Content {
    const next = new Map(records);
    for (const { key, bytes } of this.#changes) {
      if (bytes === null) next.delete(nameOf(key));
      else next.set(nameOf(key), { ...key, bytes });
    }
    return { records: next, meta: this.#commit?.meta ?? null };
  }

  settle(failure: Error | null): void {
    if (failure === null) this.#commit?.resolve();
    else this.#commit?.reject(failure);
  }

  put(
    table: CheckpointTable,
    hi: number,
    lo: number,
    bytes: Buffer,
    start: number,
    end: number,
  ): void {
    const copy = Buffer.from(bytes.subarray(start, end));
    this.#changes.push({ key: { table, hi, lo }, bytes: copy });
  }

  remove(table: CheckpointTable, hi: number, lo: number): void {
    this.#changes.push({ key: { table, hi, lo }, bytes: null });
  }

  commit(meta: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#commit = { meta: Buffer.from(meta), resolve, reject };
    });
  }

  async abort(): Promise<void> {
    this.#store.onAbort();
  }
}
