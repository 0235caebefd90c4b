import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import type { ClientOperation } from './client-operation.ts';
import { Ensemble, type EnsembleOptions, QUIET_ENSEMBLE } from './ensemble.ts';
import { EnsembleCheckers } from './ensemble-checkers.ts';
import { type Answer, SimClient } from './sim-client.ts';
import type { SimMember } from './sim-member.ts';
import { World } from './world.ts';

/** Time limit for each expected event, in ms of virtual time. */
const PATIENCE_MS = 20_000;

/** An ensemble that is controlled by a test, with all checkers active. */
export class Scenario {
  readonly world: World = new World(new Random(1), 500);
  readonly checkers: EnsembleCheckers = new EnsembleCheckers(this.world);
  readonly ensemble: Ensemble;
  #clientCount = 0;

  constructor(options: Partial<EnsembleOptions> = {}) {
    this.ensemble = new Ensemble({ ...QUIET_ENSEMBLE, ...options }, this.world, this.checkers);
  }

  /** Starts all servers, and waits until all of them serve clients. */
  static async start(options: Partial<EnsembleOptions> = {}): Promise<Scenario> {
    const scenario = new Scenario(options);
    scenario.ensemble.start();
    await scenario.until('all serve', () => scenario.ensemble.members.every(scenario.serves));
    return scenario;
  }

  /** Returns whether a server serves clients, as leader or with one. */
  readonly serves = (member: SimMember): boolean => this.checkers.probeOf(member)?.service != null;

  readonly leads = (member: SimMember): boolean =>
    this.checkers.probeOf(member)?.isLeading === true;

  get leader(): SimMember {
    const leaders = this.ensemble.members.filter(this.leads);
    if (leaders.length !== 1) throw new Error(`${leaders.length} servers lead`);
    return leaders[0]!;
  }

  get followers(): readonly SimMember[] {
    return this.ensemble.members.filter((member) => this.serves(member) && !this.leads(member));
  }

  /**
   * Waits until `isSo` returns true.
   * @throws Violation with the last events if it does not in time
   */
  async until(what: string, isSo: () => boolean): Promise<void> {
    if (await this.world.runUntil(isSo, PATIENCE_MS)) return;
    throw new Violation(
      what,
      `not within ${PATIENCE_MS} ms\n${this.world.narrative.lines.join('\n')}`,
    );
  }

  /** Returns a client with a session on one of these servers. */
  async client(servers: readonly SimMember[], sessionTimeoutMs = 5000): Promise<SimClient> {
    const { checkers, world, ensemble } = this;
    const client = new SimClient(
      {
        name: `10.0.0.${++this.#clientCount}`,
        sessionTimeoutMs,
        servers: servers.map(({ name }) => name),
        restartsXids: true,
      },
      world,
      ensemble.network,
      checkers,
    );
    client.start();
    await this.until('a session', () => client.isConnected);
    return client;
  }

  /** Sends a request and returns the reply. */
  async ask(client: SimClient, operation: ClientOperation): Promise<Answer> {
    await this.until('a connection', () => client.isConnected);
    let answer: Answer | undefined;
    client.send(operation, (given) => {
      answer = given;
    });
    await this.until('an answer', () => answer !== undefined);
    return answer!;
  }
}
