import type { EnsembleRun } from '../ensemble/ensemble-run.ts';
import { SimClient } from '../ensemble/sim-client.ts';
import type { World } from '../ensemble/world.ts';
import { Machines } from './machines.ts';
import type { OverloadProfile } from './overload-profile.ts';

/** What the loads, the troubles and the checkers of a run share. */
export class Stage {
  readonly run: EnsembleRun;
  readonly world: World;
  readonly profile: OverloadProfile;
  readonly machines: Machines;
  readonly clients: SimClient[] = [];
  #writeCount = 0;
  #isOver = false;

  constructor(run: EnsembleRun, profile: OverloadProfile) {
    this.run = run;
    this.world = run.world;
    this.profile = profile;
    this.machines = new Machines(run, profile);
  }

  /** Starts a client that knows all servers, and tries `firstServer` first. */
  addClient(firstServer: string): SimClient {
    const { world, ensemble, checkers } = this.run;
    const options = {
      name: `10.0.1.${this.clients.length + 1}`,
      sessionTimeoutMs: this.profile.sessionTimeoutMs,
      servers: ensemble.members.map(({ name }) => name),
      takesTurns: true,
      restartsXids: false,
    };
    const client = new SimClient(options, world, ensemble.network, checkers);
    this.clients.push(client);
    client.start(firstServer);
    return client;
  }

  /** Returns data that no other write has, as the safety checkers need it. */
  newData(length: number): string {
    return `w${this.#writeCount++}`.padEnd(length, '.');
  }

  /** Repeats `act` until `end` is called. */
  every(intervalMs: number, act: () => void): void {
    this.world.in(intervalMs, () => {
      if (this.#isOver) return;
      act();
      this.every(intervalMs, act);
    });
  }

  end(): void {
    this.#isOver = true;
    for (const client of this.clients) if (!client.isOver) client.die();
  }
}
