import assert from 'node:assert';
import type { LeaseOutput } from './lease-events.ts';
import { RETRY_MS } from './lease-timing.ts';
import type { ReadResult } from './ports.ts';

/** Pause after a rejection by the ACL, which only a change of a password ends. */
const REFUSED_RETRY_MS = 1000;

/** Content of a node as this machine has last observed it. */
export type Observed<T> = {
  readonly path: string;
  readonly version: number;
  readonly value: T;
  /** Time at which this machine first observed this version. */
  readonly observedMs: number;
  /** Duration of the read or write by which it was observed. */
  readonly latencyMs: number;
};

export type NodeFormat<T> = {
  readonly decode: (data: Uint8Array) => T;
  /** Data with which a missing node is created. */
  readonly initial: Uint8Array;
};

type Node<T> = {
  readonly path: string;
  observed: Observed<T> | null;
  isStale: boolean;
  isReading: boolean;
  /** Time at which the last read was sent. */
  sentMs: number;
  /** Time before which a failed read is not repeated; Infinity while the node is created. */
  readAtMs: number;
};

/** Nodes that are read again after each change. Missing ones are created. */
export class WatchedNodes<T> {
  readonly #nodes: ReadonlyMap<string, Node<T>>;
  readonly #format: NodeFormat<T>;

  constructor(paths: readonly string[], format: NodeFormat<T>) {
    this.#format = format;
    this.#nodes = new Map(
      paths.map((path) => [
        path,
        { path, observed: null, isStale: true, isReading: false, sentMs: 0, readAtMs: 0 },
      ]),
    );
  }

  has(path: string): boolean {
    return this.#nodes.has(path);
  }

  /** The last observed contents, stale or not; null if a node was never read. */
  get latest(): readonly Observed<T>[] | null {
    const all = [...this.#nodes.values()].flatMap(({ observed }) =>
      observed === null ? [] : [observed],
    );
    return all.length === this.#nodes.size ? all : null;
  }

  /** The contents; null while a node is stale or is being read. */
  get current(): readonly Observed<T>[] | null {
    const isCurrent = [...this.#nodes.values()].every((node) => !node.isStale && !node.isReading);
    return isCurrent ? this.latest : null;
  }

  /** Reads the stale nodes. Returns when to call it again; Infinity if an input comes before. */
  read(nowMs: number, out: LeaseOutput[]): number {
    let againMs = Number.POSITIVE_INFINITY;
    for (const node of this.#nodes.values()) {
      if (!node.isStale || node.isReading) continue;
      if (nowMs < node.readAtMs) {
        againMs = Math.min(againMs, node.readAtMs);
        continue;
      }
      node.isStale = false;
      node.isReading = true;
      node.sentMs = nowMs;
      out.push({ kind: 'read', path: node.path });
    }
    return againMs;
  }

  /** Returns the new content if the node has changed since it was read before; otherwise null. */
  onRead(nowMs: number, path: string, result: ReadResult, out: LeaseOutput[]): Observed<T> | null {
    const node = this.#nodes.get(path);
    if (node === undefined) return null;
    assert(node.isReading, 'a result belongs to a read in flight');
    node.isReading = false;
    // The node was changed in the meantime, and the result may be older than that.
    if (node.isStale) return null;
    if (result.kind !== 'node') {
      node.isStale = true;
      node.readAtMs = nowMs + (result.kind === 'refused' ? REFUSED_RETRY_MS : RETRY_MS);
      if (result.kind === 'missing') {
        // The versions of a new node begin again, so that they prove nothing about the old one.
        node.observed = null;
        // Each further create would cost a slow ensemble another flush.
        node.readAtMs = Number.POSITIVE_INFINITY;
        out.push({ kind: 'create', path, data: this.#format.initial });
      }
      return null;
    }
    const before = node.observed;
    // The first observation of a version counts.
    if (before?.version === result.version) return null;
    const { version, data } = result;
    const value = this.#format.decode(data);
    node.observed = { path, version, value, observedMs: nowMs, latencyMs: nowMs - node.sentMs };
    return before === null ? null : node.observed;
  }

  onCreated(nowMs: number, path: string): void {
    const node = this.#nodes.get(path);
    if (node !== undefined) node.readAtMs = Math.max(nowMs, node.sentMs + RETRY_MS);
  }

  onChanged(path: string): void {
    const node = this.#nodes.get(path);
    if (node !== undefined) node.isStale = true;
  }

  /** Records what this machine has written. A read that was sent before may be older. */
  onWritten(observed: Observed<T>): void {
    const node = this.#nodes.get(observed.path);
    assert(node !== undefined, 'only watched nodes are written');
    node.observed = observed;
    node.isStale ||= node.isReading;
  }

  /** Marks all nodes as stale, so that they are read again. */
  refresh(): void {
    for (const node of this.#nodes.values()) node.isStale = true;
  }
}
