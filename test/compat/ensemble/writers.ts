/** Clients that write through several members at once, with always new ACLs. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Ensemble } from '../../support/ensemble.ts';
import { Random } from '../../support/random.ts';
import { until } from '../../support/until.ts';
import { Churn } from '../takeover/churn.ts';
import { addressOf } from './members-agree.ts';

/**
 * Servers of 3.8.0 do not apply create2 in a multi, whoever leads (ZOOKEEPER-4026). Their tree
 * differs afterwards.
 */
const OPTIONS = { acls: 'own', create2: false } as const;

/**
 * Writes that a client sends at once, and its pause after them. Without a pause, the writers take
 * the CPU time that a starting member needs.
 */
const BURST = { writeCount: 16, pauseMs: 15 } as const;

export class Writers {
  readonly #churns: readonly Churn[];
  readonly #running: Promise<unknown>;

  private constructor(churns: readonly Churn[]) {
    this.#churns = churns;
    this.#running = Promise.all(churns.map(writeUntilDisconnected));
  }

  /**
   * Starts one writer on each of two running members except `without`, each in its own folder below
   * the root.
   */
  static async begin(ensemble: Ensemble, name: string, without: number): Promise<Writers> {
    const churns: Churn[] = [];
    const members = ensemble.running.filter(({ sid }) => sid !== without);
    for (const member of members.slice(-2)) {
      const random = new Random(member.sid);
      const folder = `/${name}-${member.sid}`;
      churns.push(await Churn.begin(addressOf(member), folder, random, OPTIONS));
    }
    return new Writers(churns);
  }

  /** Resolves when `count` more writes are acknowledged. */
  async untilWritten(count: number): Promise<void> {
    const goal = this.#count + count;
    await until(
      () => this.#count >= goal,
      () => `${this.#count} writes are done, and not ${goal}`,
    );
  }

  /** Stops without waiting for pending writes. */
  async stop(): Promise<void> {
    for (const { session } of this.#churns) session.disconnect();
    await this.#running;
  }

  get #count(): number {
    return this.#churns.reduce((sum, { acknowledgedCount }) => sum + acknowledgedCount, 0);
  }
}

async function writeUntilDisconnected(churn: Churn): Promise<void> {
  while ((await churn.run(BURST.writeCount)) === 'done') await delay(BURST.pauseMs);
}
