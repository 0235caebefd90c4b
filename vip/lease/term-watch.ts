import type { Timer } from '../../lib/clock.ts';
import { decodeHeartbeat, encodeHeartbeat, type HeartbeatNode } from './heartbeat-node.ts';
import { type Term, termKey } from './lease-record.ts';
import { guardMs, RETRY_MS } from './lease-timing.ts';
import type { Clock, Ensemble, ReadResult } from './ports.ts';

type Ports = { readonly clock: Clock; readonly ensemble: Ensemble };

/**
 * Watches the heartbeats of other machines for all instances of this one, and reports when a term
 * extends no lease any more. It concludes nothing from a read that may be stale:
 * - A term is over when it is revoked. Only a version of the node that has not changed for the
 *   lease time and a guard is revoked, so the last beat has run out, and the next one fails.
 * - A term is over a lease time and a guard after a later term was observed.
 */
export class TermWatch {
  readonly #ports: Ports;
  readonly #terms = new Map<string, WatchedTerm>();

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Calls `onOver` later, and perhaps again. Returns the function that ends the watch. */
  watch(term: Term, onOver: () => void): () => void {
    const key = termKey(term);
    const watched = this.#terms.get(key) ?? new WatchedTerm(term, this.#ports);
    this.#terms.set(key, watched);
    watched.add(onOver);
    return () => {
      if (watched.remove(onOver)) this.#terms.delete(key);
    };
  }
}

class WatchedTerm {
  readonly #term: Term;
  readonly #ports: Ports;
  readonly #listeners = new Set<() => void>();
  #state: 'watching' | 'ending' | 'over' | 'stopped' = 'watching';
  /** Version of the node that has the term, and the time from which it may be revoked. */
  #observed: { readonly version: number; readonly revokeAtMs: number } | null = null;
  /** Number of reads so far. Only the last one counts. */
  #readCount = 0;
  #timer: Timer | null = null;

  constructor(term: Term, ports: Ports) {
    this.#term = term;
    this.#ports = ports;
    this.#read();
  }

  add(onOver: () => void): void {
    this.#listeners.add(onOver);
    if (this.#state === 'over') this.#after(0, () => this.#end());
  }

  /** Returns whether this was the last listener, which ends the watch. */
  remove(onOver: () => void): boolean {
    if (!this.#listeners.delete(onOver) || this.#listeners.size > 0) return false;
    this.#state = 'stopped';
    this.#timer?.cancel();
    return true;
  }

  #read(): void {
    const count = ++this.#readCount;
    const isCurrent = (): boolean => count === this.#readCount && this.#state === 'watching';
    this.#ports.ensemble.read(
      this.#term.path,
      (result) => isCurrent() && this.#onRead(result),
      () => isCurrent() && this.#read(),
    );
  }

  #onRead(result: ReadResult): void {
    const { term, leaseMs } = this.#term;
    if (result.kind !== 'node') {
      this.#after(result.kind === 'unknown' ? RETRY_MS : leaseMs / 3, () => this.#read());
      return;
    }
    const node = decodeHeartbeat(result.data);
    const waitMs = leaseMs + guardMs(leaseMs);
    if (node.term > term) {
      this.#state = 'ending';
      this.#after(waitMs, () => this.#end());
    } else if (node.term < term) this.#timer?.cancel();
    else if (node.isRevoked) this.#end();
    else {
      const nowMs = this.#ports.clock.monotonicMs();
      const { version } = result;
      // The first observation of a version counts.
      if (this.#observed?.version !== version)
        this.#observed = { version, revokeAtMs: nowMs + waitMs };
      this.#revokeAt(this.#observed.revokeAtMs, node, version);
    }
  }

  #revokeAt(atMs: number, node: HeartbeatNode, version: number): void {
    const { clock, ensemble } = this.#ports;
    const delayMs = atMs - clock.monotonicMs();
    if (delayMs > 0) {
      this.#after(delayMs, () => this.#revokeAt(atMs, node, version));
      return;
    }
    this.#timer?.cancel();
    const data = encodeHeartbeat({ ...node, isRevoked: true });
    ensemble.write([{ path: this.#term.path, version, data }], ({ kind }) => {
      if (this.#state !== 'watching') return;
      if (kind === 'written') this.#end();
      else this.#after(RETRY_MS, () => this.#read());
    });
  }

  #end(): void {
    this.#state = 'over';
    this.#timer?.cancel();
    for (const onOver of [...this.#listeners]) onOver();
  }

  #after(delayMs: number, run: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#ports.clock.setTimer(delayMs, run);
  }
}
