import type { LearnerHandler } from '../../../election/zab/learner-handler.ts';
import type { Log } from '../../../lib/log.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { GrowthLimit } from '../request/write/prepare-context.ts';

type Follower = Pick<LearnerHandler, 'name' | 'isObserver' | 'isMemoryLow'>;

/**
 * Prevents a leader from adding data while a follower has too little memory. A follower with less
 * memory than the leader cannot reject what a quorum has committed, and the system would end its
 * process. Followers report low memory with their replies to PING. Observers do not count, because
 * no write depends on them.
 */
export class FollowersMemory implements GrowthLimit {
  readonly #ports: { readonly log: Log; readonly metrics: ServerMetrics };
  #isLow = false;

  constructor(ports: { readonly log: Log; readonly metrics: ServerMetrics }) {
    this.#ports = ports;
  }

  get isLow(): boolean {
    return this.#isLow;
  }

  onRefused(): void {
    this.#ports.metrics.memory_low_refused_count.add(1);
  }

  /** Updates the state with the reports of the learners. */
  update(learners: Iterable<Follower>): void {
    const low = [...learners].filter((learner) => learner.isMemoryLow && !learner.isObserver);
    const isLow = low.length > 0;
    if (isLow === this.#isLow) return;
    this.#isLow = isLow;
    const { log } = this.#ports;
    if (isLow) {
      log.error(
        { followers: low.map(({ name }) => name) },
        'the memory of a follower is almost full: clients of all servers cannot add data (they get SYSTEMERROR) until it has enough again; reads, deletes and sessions continue; delete znodes, or give it as much memory as the leader',
      );
    } else {
      log.info({}, 'all followers have enough memory again: clients can add data');
    }
  }
}
