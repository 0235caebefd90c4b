import { EventEmitter, once } from 'node:events';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { BaseEnsemble, type Complain } from '../../../support/ensemble-base.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import type { MachineNetwork } from './machine-network.ts';
import { Member } from './member.ts';

/** Time limit for elections, also on a busy machine. */
const LIMIT_MS = 60_000;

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
  /** Time limit for each wait. Default: a minute. */
  readonly limitMs?: number;
};

/** Servers that are members of one ensemble, each on its own machine. */
export class Ensemble extends BaseEnsemble<Member> {
  /** Connect string with all members that have data. */
  readonly servers: string;
  readonly #limitMs: number;
  readonly #events = new EventEmitter<{ mode: [] }>();

  /** Starts all members, and stops them at the end of the test. */
  static async start(
    t: Pick<TestContext, 'after'>,
    network: MachineNetwork,
    options: EnsembleOptions,
  ): Promise<Ensemble> {
    const { machines, config, dataDirs, apaches = [], env } = options;
    const temp = await makeTempDir('ensemble');
    const common = { network, env, isReconfigurable: config['reconfigEnabled'] === 'true' };
    const members = machines.map((machine, at) => {
      const dataDir = dataDirs?.[machine] ?? path.join(temp.path, machine);
      return Member.make(at + 1, dataDir, {
        ...common,
        machine,
        isApache: apaches.includes(at + 1),
      });
    });
    const ensemble = new Ensemble(await Promise.all(members), options);
    t.after(async () => {
      await ensemble.endAll();
      await temp.remove();
    });
    await ensemble.startAll();
    return ensemble;
  }

  private constructor(all: readonly Member[], { config, limitMs = LIMIT_MS }: EnsembleOptions) {
    super(all, { clientPort: `${all[0]!.ports.client}`, 'admin.enableServer': 'false', ...config });
    const withData = all.filter(({ sid }) => String(sid) !== config['witness']);
    this.servers = withData.map(({ address }) => address).join();
    this.#limitMs = limitMs;
    for (const { events } of all) events.on('mode', () => this.#events.emit('mode'));
  }

  /** Undefined if there is no leader, or while a former one still considers itself the leader. */
  get currentLeader(): Member | undefined {
    const leaders = this.all.filter(({ mode }) => mode === 'leader');
    return leaders.length === 1 ? leaders[0] : undefined;
  }

  /** Repeats `complain` after each change of a mode. It must do no I/O, or it could miss one. */
  async wait(complain: Complain): Promise<void> {
    const signal = AbortSignal.timeout(this.#limitMs);
    for (let complaint = await complain(); complaint !== null; complaint = await complain()) {
      await once(this.#events, 'mode', { signal }).catch(() => {
        throw new Error(`after ${this.#limitMs} ms, ${complaint}`);
      });
    }
  }
}
