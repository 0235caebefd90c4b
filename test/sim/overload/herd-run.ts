import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode, errorCodeName } from '../../../protocol/error-code.ts';
import { MemoryBudget } from '../../../server/clients/connection/memory-budget.ts';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import { wrap } from '../checkers/wrap.ts';
import { type Applications, EnsembleRun } from '../ensemble/ensemble-run.ts';
import type { SimClient } from '../ensemble/sim-client.ts';
import { MIB, type OverloadProfile, toEnsembleProfile } from './overload-profile.ts';
import { NO_BURST, PLAIN } from './plain-profile.ts';
import { Stage } from './stage.ts';

export type HerdProfile = {
  /** Number of large znodes. With one, all replies are equal. */
  readonly nodeCount: number;
  /** Number of further clients that request them, and do not read. */
  readonly deafCount: number;
  /** The member of the herd that is killed while it reads. */
  readonly killed: 'none' | 'leader' | 'follower';
};

const READER_COUNT = 40;
const VALUE_BYTES = 800_000;
/** The budget of a server with `PLAIN.memoryBytes`, and one reply that overdraws it. */
const MAX_USED_BYTES = 18 * MIB;
/** Time for the herd. A client that does not read has a much longer session. */
const HERD_MS = 20_000;
const SESSION_MS = 40_000;
const SMALL_PATH = '/small';

/** Returns a run in which many clients of one member read large znodes, and watch a small one. */
export function herdRun(seed: number, settings: Partial<HerdProfile> = {}): EnsembleRun {
  const random = new Random(seed).fork();
  const herd: HerdProfile = {
    nodeCount: seed % 4 === 0 ? 1 : READER_COUNT,
    deafCount: seed % 2 === 0 ? 0 : READER_COUNT,
    killed: (['none', 'leader', 'follower'] as const)[seed % 3]!,
    ...settings,
  };
  const profile: OverloadProfile = {
    ...PLAIN,
    burst: NO_BURST,
    tickTimeMs: 2000,
    sessionTimeoutMs: SESSION_MS,
    diskRate: 200_000,
    linkRate: random.pick([25_000, 125_000]),
    socketBufferBytes: random.pick([32 << 10, 128 << 10]),
  };
  return new EnsembleRun({
    seed,
    profile: toEnsembleProfile(profile),
    applications: (run) => new Herd(new Stage(run, profile), herd),
  });
}

/**
 * The usual checkers judge the values, and the order of replies and events. This one adds:
 *
 * - HerdsComplete: each client that reads gets its replies in time, on its first connection unless
 *   its own member is killed (docs/guarantees.md#failover).
 * - MemoryIsBounded: the budget of no server is exceeded by more than one reply.
 */
class Herd implements Applications {
  readonly filter = 'overload';
  readonly hosts = [];
  readonly #stage: Stage;
  readonly #profile: HerdProfile;

  constructor(stage: Stage, profile: HerdProfile) {
    this.#stage = stage;
    this.#profile = profile;
  }

  start(): void {}

  async runFaults(): Promise<void> {
    const { world } = this.#stage;
    const restore = wrap(MemoryBudget.prototype, 'onWritten', (_args, original, { usedBytes }) => {
      if (usedBytes > MAX_USED_BYTES) {
        world.fail(new Violation('MemoryIsBounded', `clients hold ${usedBytes} bytes`));
      }
      return original();
    });
    try {
      await this.#read(await this.#createNodes());
    } finally {
      restore();
      world.tell('world', `the profile was ${JSON.stringify(this.#profile)}`);
    }
  }

  endFaults(): void {
    this.#stage.machines.set(this.#stage.machines.all, 'well');
    this.#stage.end();
  }

  async finish(): Promise<void> {}

  /** Returns the client that has created them. */
  async #createNodes(): Promise<SimClient> {
    const stage = this.#stage;
    const { all, serves } = stage.machines;
    await this.#until('the members do not serve', () => all.every(serves));
    const writer = stage.addClient(all[0]!.name);
    await this.#until('there is no session', () => writer.isConnected);
    for (let node = -1; node < this.#profile.nodeCount; node++) {
      const [path, bytes] = node < 0 ? [SMALL_PATH, 0] : [`/herd-${node}`, VALUE_BYTES];
      writer.send({
        kind: 'create',
        path,
        data: stage.newData(bytes),
        mode: CreateMode.PERSISTENT,
      });
      await this.#until('no writes go through', () => writer.sentCount === 0);
    }
    return writer;
  }

  async #read(writer: SimClient): Promise<void> {
    const stage = this.#stage;
    const { world, machines } = stage;
    const { nodeCount, deafCount, killed } = this.#profile;
    // So that each member has all znodes.
    await world.run(2000);
    const follower = machines.all.find((it) => it !== machines.leader)!;
    const connect = (length: number): SimClient[] =>
      Array.from({ length }, () => stage.addClient(follower.name));
    const [deaf, readers] = [connect(deafCount), connect(READER_COUNT)];
    await this.#until('there is no session', () => stage.clients.every((it) => it.isConnected));
    const largeRead = (i: number) =>
      ({ kind: 'getData', path: `/herd-${i % nodeCount}`, watch: false }) as const;
    for (const [i, client] of deaf.entries()) {
      client.stopReading();
      client.send(largeRead(i));
    }
    const unserved = new Set(readers);
    const asked = new Set<SimClient>();
    const ask = (client: SimClient): void => {
      if (asked.has(client) && killed !== 'follower') {
        world.fail(new Violation('HerdsComplete', `${client.name} was disconnected`));
      }
      asked.add(client);
      client.send({ kind: 'getData', path: SMALL_PATH, watch: true });
      if (world.random.chance(30)) client.send(this.#smallWrite());
      client.send(largeRead(readers.indexOf(client)));
      client.send({ kind: 'getData', path: SMALL_PATH, watch: true }, ({ err }) => {
        if (err === ErrorCode.OK) unserved.delete(client);
        else world.fail(new Violation('HerdsComplete', `a read fails with ${errorCodeName(err)}`));
      });
    };
    stage.every(50, () => {
      for (const client of unserved) if (client.isConnected && client.sentCount === 0) ask(client);
      if (writer.isConnected && writer.sentCount === 0) writer.send(this.#smallWrite());
    });
    if (killed !== 'none') {
      await world.run(60 + world.random.below(200));
      machines.set([killed === 'leader' ? machines.leader! : follower], 'down');
    }
    if (!(await world.runUntil(() => unserved.size === 0, HERD_MS))) {
      throw new Violation('HerdsComplete', `${unserved.size} clients still wait`);
    }
  }

  #smallWrite() {
    const data = this.#stage.newData(0);
    return { kind: 'setData', path: SMALL_PATH, data, version: -1 } as const;
  }

  async #until(problem: string, isSo: () => boolean): Promise<void> {
    if (!(await this.#stage.world.runUntil(isSo, 30_000))) {
      throw new Violation('Convergence', problem);
    }
  }
}
