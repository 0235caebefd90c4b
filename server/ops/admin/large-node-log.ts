import type { Timer } from '../../../lib/clock.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import type { QuorumPeer, QuorumPeerPorts } from '../../quorum-peer.ts';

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

/**
 * Logs znodes that Java clients cannot read. The server returns them nevertheless, as Apache
 * ZooKeeper does: other clients can read them, and so can Java clients with a larger
 * `jute.maxbuffer`.
 */
export class LargeNodeLog {
  readonly #peer: Pick<QuorumPeer, 'config' | 'replica'>;
  readonly #ports: Pick<QuorumPeerPorts, 'clock' | 'log'>;
  readonly #repeats = new LogRateLimiter({ intervalMs: SAME_NODE_MS });
  #timer: Timer | null = null;

  constructor(peer: QuorumPeer, ports: QuorumPeerPorts) {
    this.#peer = peer;
    this.#ports = ports;
  }

  start(): void {
    this.#look();
    this.#timer = this.#ports.clock.setTimer(LOOK_MS, () => this.start());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #look(): void {
    const { config, replica } = this.#peer;
    const { clock, log } = this.#ports;
    const maxReplyBytes = config.juteMaxBufferBytes;
    const nowMs = clock.monotonicMs();
    let count = 0;
    for (const { path, kind, childCount, replyBytes } of replica.database.tree.largeNodes()) {
      if (!this.#repeats.passes(`${kind} ${path}`, nowMs)) continue;
      count++;
      if (count > MAX_NAMED) continue;
      const facts = kind === 'data' ? { path } : { path, children: childCount };
      log.warn({ ...facts, replyBytes, maxReplyBytes }, MESSAGES[kind]);
    }
    if (count <= MAX_NAMED) return;
    log.warn(
      { count: count - MAX_NAMED },
      'further znodes are longer than Java clients accept; `okapi doctor` names the longest ones',
    );
  }
}
