import type { SimPeerNetwork } from '../peer-network.ts';
import type { ClientOperation } from './client-operation.ts';
import type { Profile } from './profile.ts';
import { type ClientObserver, SimClient } from './sim-client.ts';
import type { World } from './world.ts';

export type ClientLoadParts = {
  readonly world: World;
  readonly network: SimPeerNetwork;
  readonly observer: ClientObserver;
  readonly profile: Pick<
    Profile,
    'sessionTimeoutMs' | 'restartsXids' | 'thinkMs' | 'movesPermille' | 'sparesSessions'
  >;
  /** Returns the hosts to which clients connect at present. */
  readonly servers: () => readonly string[];
};

export type NextOperation = (client: SimClient) => ClientOperation;

/** Maximum number of pending requests of a client. */
const MAX_SENT = 4;

/** Clients that send requests, move, pause and die. One that has ended is replaced. */
export class ClientLoad {
  /**
   * Clients pause and die only while `faulty`. From `well` on, no earlier fault can cost a session.
   * When `over`, they send nothing.
   */
  phase: 'faulty' | 'calm' | 'well' | 'over' = 'faulty';
  readonly #parts: ClientLoadParts;
  #clients: SimClient[] = [];
  readonly #operations = new WeakMap<SimClient, NextOperation>();
  #clientCount = 0;

  constructor(parts: ClientLoadParts) {
    this.#parts = parts;
  }

  get clients(): readonly SimClient[] {
    return this.#clients;
  }

  add(next: NextOperation): void {
    const { world, network, observer, profile, servers } = this.#parts;
    const options = {
      name: `10.0.0.${++this.#clientCount}`,
      sessionTimeoutMs: profile.sessionTimeoutMs,
      get servers() {
        return servers();
      },
      restartsXids: profile.restartsXids,
    };
    const client = new SimClient(options, world, network, observer);
    this.#clients.push(client);
    this.#operations.set(client, next);
    client.start();
    this.#drive(client, next);
  }

  /** Lets a client send its next request now, if it may have another one pending. */
  prompt(client: SimClient): void {
    const next = this.#operations.get(client)!;
    if (client.isConnected && client.sentCount < MAX_SENT) client.send(next(client));
  }

  #drive(client: SimClient, next: NextOperation): void {
    const { world, profile } = this.#parts;
    world.in(world.random.below(profile.thinkMs), () => {
      if (client.isOver) {
        this.#clients = this.#clients.filter((each) => each !== client);
        if (this.phase !== 'over') this.add(next);
        return;
      }
      if (client.isConnected && this.phase !== 'over') this.#act(client);
      this.#drive(client, next);
    });
  }

  /** Stops a client forever, or for about the duration of its session timeout. */
  #vanish(client: SimClient): void {
    const { random } = this.#parts.world;
    if (random.chance(40)) client.die();
    else client.rest(Math.floor((client.timeoutMs * random.between(80, 150)) / 100));
  }

  #act(client: SimClient): void {
    const { random } = this.#parts.world;
    const { movesPermille, sparesSessions = false } = this.#parts.profile;
    const mayVanish = this.phase === 'faulty' && !sparesSessions;
    if (mayVanish && random.below(1000) < 10) this.#vanish(client);
    else if (random.below(1000) < (this.phase === 'well' ? 20 : movesPermille)) client.move();
    else if (random.below(1000) < 4) client.send({ kind: 'close' });
    else this.prompt(client);
  }
}
