import { CreateMode } from '../../../protocol/create-mode.ts';
import { pathsDownTo } from '../../support/shapes.ts';
import type { ClientOperation } from '../ensemble/client-operation.ts';
import type { Ensemble } from '../ensemble/ensemble.ts';
import { type ClientObserver, SimClient } from '../ensemble/sim-client.ts';
import { Workload } from '../ensemble/workload.ts';
import type { World } from '../ensemble/world.ts';

/** The longer one outlasts a restore. */
const SESSION_TIMEOUTS_MS = [3000, 10_000] as const;
const MAX_VALUE_BYTES = 100;

/** Clients that know nothing of accidents. */
export class Clients {
  all: readonly SimClient[] = [];
  isIdle = false;
  readonly #thinkMs: number;
  readonly #world: World;
  readonly #ensemble: Ensemble;
  readonly #observer: ClientObserver;
  readonly #workload: Workload;
  #count = 0;

  constructor(thinkMs: number, world: World, ensemble: Ensemble, observer: ClientObserver) {
    this.#thinkMs = thinkMs;
    this.#world = world;
    this.#ensemble = ensemble;
    this.#observer = observer;
    this.#workload = new Workload(world.random.fork(), MAX_VALUE_BYTES);
  }

  /** Replaces all clients by ones that have seen no zxid. */
  restart(): void {
    for (const client of this.all) client.die();
    this.all = SESSION_TIMEOUTS_MS.map((ms) => this.#start(ms));
  }

  /** Has no effect if no client is connected. */
  send(operation: ClientOperation): void {
    this.all.find(({ isConnected }) => isConnected)?.send(operation);
  }

  add(): void {
    this.all = [...this.all, this.#start(SESSION_TIMEOUTS_MS[0])];
  }

  #start(sessionTimeoutMs: number): SimClient {
    const { members, network } = this.#ensemble;
    const servers = members.map(({ name }) => name);
    const options = {
      name: `10.0.0.${++this.#count}`,
      sessionTimeoutMs,
      servers,
      restartsXids: true,
    };
    const client = new SimClient(options, this.#world, network, this.#observer);
    client.start();
    this.#drive(client, this.#workload.paths.slice(0, 2));
    return client;
  }

  /** @param parents those that it has yet to create */
  #drive(client: SimClient, parents: string[]): void {
    this.#world.in(this.#world.random.below(this.#thinkMs), () => {
      if (client.isOver) return;
      this.#drive(client, parents);
      if (this.isIdle || !client.isConnected || client.sentCount > 3) return;
      for (const parent of parents.splice(0)) {
        const create = { kind: 'create', data: '', mode: CreateMode.PERSISTENT } as const;
        client.send({
          kind: 'multi',
          ops: pathsDownTo(parent).map((path) => ({ ...create, path })),
        });
      }
      client.send(this.#workload.next());
    });
  }
}
