import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import type { DataTree, LargeNode } from '../../../storage/tree/data-tree.ts';
import type { Clock } from '../../ports.ts';

/** Interval between two checks. The first one is at the start. */
const LOOK_MS = 60_000;
const SAME_NODE_MS = 24 * 3_600_000;
/** Number of nodes that each check logs by name. For further nodes, only their number is logged. */
const MAX_NAMED = 10;

const MESSAGES = {
  data:
    'the data of this znode is longer than Java clients accept: they lose their connection when they read it; ' +
    'set a larger jute.maxbuffer on the clients, or store less',
  children:
    'the list of children of this znode is longer than Java clients accept: they lose their connection when they ' +
    'read it; set a larger jute.maxbuffer on the clients, or spread the children over several parents',
} as const;

export type LargeNodeLogParts = {
  /** Returns the tree that is served now. */
  readonly tree: () => DataTree;
  /** `jute.maxbuffer` of this server. */
  readonly maxReplyBytes: number;
  readonly clock: Clock;
  readonly log: Log;
};

/**
 * Logs znodes that Java clients cannot read. The server returns them nevertheless, as Apache
 * ZooKeeper does: other clients can read them, and so can Java clients with a larger
 * `jute.maxbuffer`.
 */
export class LargeNodeLog {
  readonly #parts: LargeNodeLogParts;
  readonly #repeats: LogRateLimiter = new LogRateLimiter({ intervalMs: SAME_NODE_MS });
  #timer: Timer | null = null;

  constructor(parts: LargeNodeLogParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#look();
    this.#timer = this.#parts.clock.setTimer(LOOK_MS, () => this.start());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #look(): void {
    const { tree, clock, log, maxReplyBytes } = this.#parts;
    const nowMs = clock.monotonicMs();
    let count = 0;
    for (const { path, kind, childCount, replyBytes } of tree().largeNodes()) {
      if (!this.#repeats.passes(`${kind} ${path}`, nowMs)) continue;
      count++;
      if (count > MAX_NAMED) continue;
      const facts = kind === 'data' ? { path } : { path, children: childCount };
      log.warn({ ...facts, replyBytes, maxReplyBytes }, MESSAGES[kind satisfies LargeNode['kind']]);
    }
    if (count <= MAX_NAMED) return;
    log.warn(
      { count: count - MAX_NAMED },
      'further znodes are longer than Java clients accept; `okapi doctor` names the longest ones',
    );
  }
}
