import path from 'node:path';
import type { TestContext } from 'node:test';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { MachineNetwork } from './machine-network.ts';
import { Member } from './member.ts';

/** Each member has its own machine, so that all can use the same ports. */
const CLIENT_PORT = 2181;
const QUORUM_PORT = 2888;
const ELECTION_PORT = 3888;

export type EnsembleOptions = {
  /** Names of the machines of the members. The first member has the id 1. */
  readonly machines: readonly string[];
  /** Lines of zoo.cfg for all members. */
  readonly config: Readonly<Record<string, string>>;
  /** Data directories by machine, instead of temporary ones. */
  readonly dataDirs?: Readonly<Record<string, string>>;
  /** Ids of the members that are servers of Apache ZooKeeper. Default none. */
  readonly apaches?: readonly number[];
  /** Additional environment variables of all members. */
  readonly env?: Readonly<Record<string, string>>;
};

/** Servers that are members of one ensemble, each on its own machine. */
export class Ensemble {
  readonly members: readonly Member[];
  /** Client addresses of the members that are Apache ZooKeeper's. */
  readonly apacheServers: readonly string[];
  readonly #machines: readonly string[];
  /** Id of the member without data; undefined if there is none. */
  readonly #witness: string | undefined;
  readonly #isReconfigurable: boolean;
  readonly #network: MachineNetwork;

  /** Starts all members, and stops them at the end of the test. */
  static async start(
    t: Pick<TestContext, 'after'>,
    network: MachineNetwork,
    options: EnsembleOptions,
  ): Promise<Ensemble> {
    const temp = await makeTempDir('ensemble');
    const ensemble = new Ensemble(network, options, temp.path);
    t.after(async () => {
      await Promise.all(ensemble.members.map((member) => member.stop()));
      await temp.remove();
    });
    await Promise.all(ensemble.members.map((member) => member.start()));
    return ensemble;
  }

  private constructor(network: MachineNetwork, options: EnsembleOptions, folder: string) {
    const { machines, config, dataDirs, apaches = [], env = {} } = options;
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    this.#machines = machines;
    this.#witness = config['witness'];
    this.#isReconfigurable = config['reconfigEnabled'] === 'true';
    this.#network = network;
    this.apacheServers = apaches.map(
      (id) => `${network.addressOf(machines[id - 1]!)}:${CLIENT_PORT}`,
    );
    const servers = machines.map((machine, index) => [
      `server.${index + 1}`,
      this.#addressesOf(machine),
    ]);
    this.members = machines.map(
      (machine, index) =>
        new Member({
          id: index + 1,
          dataDir: dataDirs?.[machine] ?? path.join(folder, machine),
          isApache: apaches.includes(index + 1),
          config: {
            clientPort: String(CLIENT_PORT),
            'admin.enableServer': 'false',
            ...config,
            ...Object.fromEntries(servers),
          },
          commandFor: (program, args) =>
            network.commandOn(machine, 'env', [...variables, program, ...args]),
        }),
    );
  }

  /** Connect string with all members that have data. */
  get servers(): string {
    const machines = this.#machines.filter((_, index) => String(index + 1) !== this.#witness);
    return machines.map((it) => `${this.#network.addressOf(it)}:${CLIENT_PORT}`).join(',');
  }

  /**
   * The leader. Undefined if there is none, or while a former leader still considers itself the
   * leader.
   */
  get leader(): Member | undefined {
    const leaders = this.members.filter(({ mode }) => mode === 'leader');
    return leaders.length === 1 ? leaders[0] : undefined;
  }

  machineOf(member: Member): string {
    return this.#machines[member.id - 1]!;
  }

  /** Returns the address at which clients reach a member. */
  clientAddressOf(member: Member): string {
    return `${this.#network.addressOf(this.machineOf(member))}:${CLIENT_PORT}`;
  }

  /** Returns the line of a member in zoo.cfg. */
  serverLineOf(member: Member): string {
    return `server.${member.id}=${this.#addressesOf(this.machineOf(member))}`;
  }

  /** Resolves when one member leads and all others follow it. Rejects after `timeoutMs`. */
  async whenWhole(timeoutMs: number): Promise<void> {
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      while (this.leader === undefined || this.members.some(({ mode }) => mode === null)) {
        // A member that serves now may start another election before the last one serves.
        await Promise.all(this.members.map((member) => member.whenServing(signal)));
        if (this.leader === undefined)
          await Promise.race(this.members.map((it) => it.whenMode(signal)));
      }
    } catch (error) {
      if (!signal.aborted) throw error;
      const modes = this.members.map(({ id, state }) => `${id}: ${state}`);
      throw new Error(`the ensemble is not whole after ${timeoutMs} ms: ${modes.join(', ')}`);
    }
  }

  #addressesOf(machine: string): string {
    // `reconfig` accepts only lines with a client port.
    const client = this.#isReconfigurable ? `;${CLIENT_PORT}` : '';
    return `${this.#network.addressOf(machine)}:${QUORUM_PORT}:${ELECTION_PORT}${client}`;
  }
}
