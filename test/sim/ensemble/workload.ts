import type { Int64 } from 'jute-ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import type { Random } from '../../support/random.ts';
import type { ClientOperation, WriteOperation } from './client-operation.ts';

/**
 * Parents, which are created first, and names of their children. There are only few, so that
 * clients use the same nodes.
 */
const PARENTS = ['/a', '/b'] as const;
const NAMES = ['x', 'y', 'z'] as const;

/**
 * Generates the requests of clients, determined by one seed. Most of them use the same few nodes.
 */
export class Workload {
  readonly #random: Random;
  readonly #dataBytes: number;
  #textCount = 0;
  #holder: Int64 = INT64_ZERO;

  /** @param dataBytes size of the larger data */
  constructor(random: Random, dataBytes: number) {
    this.#random = random;
    this.#dataBytes = dataBytes;
  }

  next(): ClientOperation {
    const random = this.#random;
    return random.weighted<() => ClientOperation>([
      [30, () => this.#write()],
      [12, () => ({ kind: 'getData', path: this.#path(), watch: random.chance(40) })],
      [10, () => ({ kind: 'exists', path: this.#path(), watch: random.chance(40) })],
      [10, () => ({ kind: 'getChildren', path: random.pick(PARENTS), watch: random.chance(40) })],
      [5, () => ({ kind: 'sync', path: this.#path() })],
      [6, () => this.#multi()],
    ])();
  }

  /**
   * Returns the next request of a client that takes a lock in each session, and then only reads.
   * Unlike a writer, it goes on getting replies from a server that is cut off.
   */
  nextOfHolder(sessionId: Int64): ClientOperation {
    const path = this.#path();
    if (equalInt64(sessionId, this.#holder)) return { kind: 'exists', path, watch: false };
    this.#holder = sessionId;
    return { kind: 'create', path, data: this.#data(), mode: CreateMode.EPHEMERAL };
  }

  #write(): WriteOperation {
    const random = this.#random;
    const path = this.#path();
    return random.weighted<WriteOperation>([
      [6, this.#create(random.chance(15) ? random.pick(PARENTS) : path)],
      [6, { kind: 'setData', path, data: this.#data(), version: random.pick([-1, -1, 0, 1]) }],
      [5, { kind: 'delete', path, version: -1 }],
    ]);
  }

  #create(path: string): WriteOperation {
    const random = this.#random;
    const isParent = !path.includes('/', 1);
    const mode = isParent
      ? CreateMode.PERSISTENT
      : random.weighted([
          [4, CreateMode.PERSISTENT],
          [4, CreateMode.EPHEMERAL],
          [1, CreateMode.EPHEMERAL_SEQUENTIAL],
        ]);
    return { kind: 'create', path, data: this.#data(), mode };
  }

  #multi(): ClientOperation {
    const random = this.#random;
    const ops = Array.from({ length: random.between(1, 3) }, () =>
      random.chance(20)
        ? ({ kind: 'check', path: this.#path(), version: -1 } as const)
        : this.#write(),
    );
    return { kind: 'multi', ops };
  }

  #path(): string {
    return `${this.#random.pick(PARENTS)}/${this.#random.pick(NAMES)}`;
  }

  /** Returns unique data, so that an old state cannot be mistaken for a new one. */
  #data(): string {
    const text = `${this.#textCount++}`;
    return this.#random.chance(10) ? text.padEnd(this.#dataBytes, '.') : text;
  }
}
