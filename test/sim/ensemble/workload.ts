import type { Int64 } from 'jute-ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { parentPath } from '../../../protocol/path.ts';
import type { Random } from '../../support/random.ts';
import {
  drawName,
  drawPath,
  drawValueBytes,
  MAX_DEPTH,
  MAX_NAME_BYTES,
  MAX_VALUE_BYTES,
  pathsDownTo,
} from '../../support/shapes.ts';
import type { ClientOperation, WriteOperation } from './client-operation.ts';

/**
 * Generates the requests of clients, determined by one seed. Most of them use the same few nodes.
 */
export class Workload {
  readonly #random: Random;
  readonly #maxValueBytes: number;
  /** Two parents, and three children of each. They are few, so that clients use the same nodes. */
  readonly #parents: readonly string[];
  readonly #children: readonly string[];
  #textCount = 0;
  #holder: Int64 = INT64_ZERO;

  constructor(random: Random, maxValueBytes: number) {
    this.#random = random;
    this.#maxValueBytes = maxValueBytes;
    this.#parents = drawParents(random);
    this.#children = this.#parents.flatMap((parent) => {
      // Two names differ only in their last byte.
      const [twin, other] = [
        drawName(random, MAX_NAME_BYTES - 1),
        drawName(random, MAX_NAME_BYTES - 1),
      ];
      return [`${parent}/${twin}x`, `${parent}/${twin}y`, `${parent}/${other}z`];
    });
  }

  /** The parents and their children. */
  get paths(): readonly string[] {
    return [...this.#parents, ...this.#children];
  }

  next(): ClientOperation {
    const random = this.#random;
    return random.weighted<() => ClientOperation>([
      [28, () => this.#write()],
      [2, () => this.#createParent()],
      [12, () => ({ kind: 'getData', path: this.#path(), watch: random.chance(40) })],
      [10, () => ({ kind: 'exists', path: this.#path(), watch: random.chance(40) })],
      [
        10,
        () => ({ kind: 'getChildren', path: random.pick(this.#parents), watch: random.chance(40) }),
      ],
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
    const version = random.pick([-1, -1, 0, 1]);
    return random.weighted<() => WriteOperation>([
      [5, () => this.#create(path)],
      [6, () => ({ kind: 'setData', path, data: this.#data(), version })],
      [5, () => ({ kind: 'delete', path, version: -1 })],
    ])();
  }

  /** Creates a parent with its ancestors, which have no data. */
  #createParent(): ClientOperation {
    const parent = this.#random.pick(this.#parents);
    const ops = pathsDownTo(parent).map((path) => {
      const data = path === parent ? this.#data() : '';
      return { kind: 'create', path, data, mode: CreateMode.PERSISTENT } as const;
    });
    return { kind: 'multi', ops };
  }

  #create(path: string): WriteOperation {
    const mode = this.#random.weighted([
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
    // Two of the largest values would exceed `jute.maxbuffer`.
    let dataBytes = 0;
    const fitting = ops.filter((op) => {
      dataBytes += 'data' in op ? op.data.length : 0;
      return dataBytes <= MAX_VALUE_BYTES;
    });
    const count = this.#textCount;
    if (count % 3 !== 0 || dataBytes > MAX_VALUE_BYTES / 2) return { kind: 'multi', ops: fitting };
    // Most znodes are below the first minimum, and many are above the second.
    const minimum = count % 2 === 0 ? count + 1 : 3;
    return { kind: 'multi', ops, raise: { path: parentPath(ops[0]!.path), minimum } };
  }

  #path(): string {
    return this.#random.pick(this.#children);
  }

  /** Returns unique data, so that an old state cannot be mistaken for a new one. */
  #data(): string {
    return `${this.#textCount++}`.padEnd(drawValueBytes(this.#random, this.#maxValueBytes), '.');
  }
}

/** Draws two paths that have no ancestor in common. */
function drawParents(random: Random): string[] {
  for (;;) {
    const [a, b] = [drawPath(random, MAX_DEPTH - 1), drawPath(random, MAX_DEPTH - 1)];
    if (pathsDownTo(a)[0] !== pathsDownTo(b)[0]) return [a, b];
  }
}
