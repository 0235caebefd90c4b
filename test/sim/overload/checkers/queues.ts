import { LearnerQueue } from '../../../../election/zab/learner-queue.ts';
import { TxnLog } from '../../../../storage/log/txn-log.ts';
import { Violation } from '../../checkers/violation.ts';
import { wrap } from '../../checkers/wrap.ts';
import { MIB } from '../overload-profile.ts';
import type { Stage } from '../stage.ts';

/** A limit is noticed only when it is passed, and each waiting connection holds a read or two. */
const SLACK_BYTES = 8 * MIB;

/**
 * QueuesAreBounded: no place in which a server keeps writes holds much more than a sixteenth of its
 * memory. Requests and unsent bytes are measured in the network, without the server's accounting.
 */
export class Queues {
  readonly #stage: Stage;
  readonly #restores: readonly (() => void)[];

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#restores = [
      wrap(LearnerQueue.prototype, 'push', (_args, original, queue) => {
        this.#judge("a learner's queue", queue.bytes);
        return original();
      }),
      wrap(TxnLog.prototype, 'append', (_args, original, log) => {
        this.#judge("a log's queue", log.queuedBytes);
        return original();
      }),
    ];
  }

  check(): void {
    const { machines, clients, run } = this.#stage;
    for (const { name } of machines.all) {
      const own = clients.filter(({ server, isConnected }) => isConnected && server === name);
      const requestBytes = own.reduce((sum, client) => sum + client.heldBytes, 0);
      this.#judge(`the unanswered requests on ${name}`, requestBytes);
      for (const { outgoing } of run.ensemble.network.hostOf(name)?.links ?? []) {
        this.#judge(`the output of ${name} for ${outgoing?.to}`, outgoing?.waitingBytes ?? 0);
      }
    }
  }

  end(): void {
    for (const restore of this.#restores) restore();
  }

  #judge(place: string, bytes: number): void {
    const { world, profile } = this.#stage;
    if (bytes <= profile.memoryBytes / 16 + SLACK_BYTES) return;
    world.fail(new Violation('QueuesAreBounded', `${bytes} bytes are in ${place}`));
  }
}
