import { equalInt64, INT64_ZERO, int64ToHex } from '../../../protocol/int64.ts';
import type { Random } from '../../support/random.ts';
import type { Ensemble } from './ensemble.ts';
import type { EnsembleCheckers } from './ensemble-checkers.ts';
import type { SimClient } from './sim-client.ts';
import type { World } from './world.ts';

export type SessionEndsParts = {
  readonly world: World;
  readonly ensemble: Ensemble;
  readonly checkers: EnsembleCheckers;
  readonly clients: () => readonly SimClient[];
};

/** Maximum time between two actions, in ms. */
const PAUSE_MS = 1500;
const OPERATOR = { user: 'super', ip: '10.0.1.1' };

/** Ends the sessions of clients at random moments, as an operator does. `ToldOwners` judges it. */
export class SessionEnds {
  readonly #parts: SessionEndsParts;
  readonly #random: Random;
  #isOver = false;

  constructor(parts: SessionEndsParts) {
    this.#parts = parts;
    this.#random = parts.world.random.fork();
  }

  start(): void {
    this.#parts.world.in(this.#random.between(100, PAUSE_MS), () => {
      if (this.#isOver) return;
      this.#endOne();
      this.start();
    });
  }

  end(): void {
    this.#isOver = true;
  }

  #endOne(): void {
    const { world, ensemble, checkers, clients } = this.#parts;
    const ids = clients().map(({ sessionId }) => sessionId);
    const id = this.#random.pick(ids);
    if (equalInt64(id, INT64_ZERO)) return;
    for (const { name, peer, ops } of ensemble.members) {
      if (peer?.mode !== 'leader') continue;
      world.tell(name, `is to end session ${int64ToHex(id)}`);
      checkers.life.onClosing(id);
      ops!.http.commands.endSession(id, OPERATOR).then(
        (result) => world.count(`operator's end: ${result}`),
        (error) => world.fail(error),
      );
    }
  }
}
