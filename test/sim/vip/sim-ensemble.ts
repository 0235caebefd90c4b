import { type ACL, Permission } from '../../../client/index.ts';
import { ownerOf } from '../../../vip/lease/node-owner.ts';
import type { NodeChange, ReadResult, WriteResult } from '../../../vip/lease/ports.ts';
import type { ChangeResult } from '../../../vip/lease/server-connection.ts';
import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';

export const SERVER_COUNT = 3;

/** A state of a node, from `atMs` until the next one. */
type NodeState = { readonly atMs: number; readonly version: number; readonly data: Uint8Array };

/**
 * The servers of an ensemble. Writes are linearizable; reads may be stale. The disk does one flush
 * at a time, for all transactions that have waited for it. As in ZooKeeper, a write that fails is a
 * transaction, too, and so are the start and the end of a session.
 */
export class SimEnsemble {
  readonly #clock: SimClock;
  readonly #random: Random;
  readonly #nodes = new Map<string, NodeState[]>();
  /** The ACL that a node has, or gets when it is created. A node without one is open. */
  readonly acls: Map<string, readonly ACL[]> = new Map();
  #watches: { readonly path: string; readonly fire: () => void }[] = [];
  /** What runs after the present flush; null while the disk is idle. */
  #flushing: (() => void)[] | null = null;
  /** What runs after the next flush. */
  #queued: (() => void)[] = [];
  /** Time until which there is no leader. */
  downUntilMs = 0;
  /** For each server, the time until which no packet reaches or leaves it. */
  readonly silentUntilMs: number[] = Array.from({ length: SERVER_COUNT }, () => 0);
  /** Time by which followers may be behind. */
  lagMs = 5;
  /** Percentage of replies that are lost with their connection. */
  lossPercent = 0;
  /** Duration of a flush of the disk. */
  flushMs = 0;
  /** Number of transactions so far. */
  txnCount = 0;

  constructor(clock: SimClock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  /** Logs a transaction, and calls `apply` when it is durable. */
  log(apply: () => void): void {
    this.txnCount += 1;
    this.#queued.push(apply);
    if (this.#flushing === null) this.#flush();
  }

  /** Calls `run` when the transactions that are logged so far are applied. */
  sync(run: () => void): void {
    if (this.#queued.length > 0) this.#queued.push(run);
    else if (this.#flushing !== null) this.#flushing.push(run);
    else run();
  }

  /** Reads a node, and watches it if it exists. */
  read(path: string, onChanged: () => void): ReadResult {
    const lagMs = this.#random.between(0, this.lagMs);
    const asOfMs = this.#clock.monotonicMs() - lagMs;
    const states = this.#nodes.get(path) ?? [];
    const seen = states.findLast(({ atMs }) => atMs <= asOfMs);
    if (seen === undefined) return { kind: 'missing' };
    const fire = (): void => {
      this.#clock.setTimer(this.#random.between(0, this.lagMs), onChanged);
    };
    if (seen === states.at(-1)) this.#watches.push({ path, fire });
    else this.#clock.setTimer(lagMs, fire);
    return { kind: 'node', version: seen.version, data: seen.data };
  }

  write(changes: readonly NodeChange[]): WriteResult {
    const versions = changes.map(({ path }) => this.versionOf(path));
    const isExpected = changes.every(({ version }, index) => {
      const found = versions[index];
      return found !== null && (version === -1 || version === found);
    });
    if (!isExpected) return { kind: 'conflict' };
    const next = versions.map((version) => (version ?? 0) + 1);
    changes.forEach(({ path, data }, index) => {
      this.#commit(path, next[index] ?? 0, data);
    });
    return { kind: 'written', versions: next, wallMs: this.#clock.wallMs() };
  }

  create(path: string, data: Uint8Array | null): ChangeResult {
    if (!this.#nodes.has(path)) this.#commit(path, 0, data ?? new Uint8Array());
    return { kind: 'done' };
  }

  /** Deletes a node, as a person does. */
  delete(path: string): void {
    this.#nodes.delete(path);
    this.#fire(path);
  }

  /** Whether a password may read and write a node. */
  admits(path: string, password: string | null): boolean {
    if (!this.#nodes.has(path)) return true;
    const isAdmitted = ({ perms, id }: ACL): boolean =>
      (perms & Permission.WRITE) !== 0 &&
      (id.scheme === 'world' || (password !== null && id.id === ownerOf(password).id.id));
    return this.acls.get(path)?.some(isAdmitted) ?? true;
  }

  /** Returns the present version of a node; null if it is missing. */
  versionOf(path: string): number | null {
    return this.#nodes.get(path)?.at(-1)?.version ?? null;
  }

  /** Returns the present data of a node; null if it is missing. */
  dataOf(path: string): Uint8Array | null {
    return this.#nodes.get(path)?.at(-1)?.data ?? null;
  }

  #flush(): void {
    const batch = this.#queued;
    this.#queued = [];
    this.#flushing = batch;
    this.#clock.setTimer(this.flushMs, () => {
      for (const run of batch) run();
      this.#flushing = null;
      if (this.#queued.length > 0) this.#flush();
    });
  }

  #commit(path: string, version: number, data: Uint8Array): void {
    const states = this.#nodes.get(path) ?? [];
    const state = { atMs: this.#clock.monotonicMs(), version, data };
    this.#nodes.set(path, [...states.slice(-50), state]);
    this.#fire(path);
  }

  #fire(path: string): void {
    const fired = this.#watches.filter((watch) => watch.path === path);
    this.#watches = this.#watches.filter((watch) => watch.path !== path);
    for (const { fire } of fired) fire();
  }
}
