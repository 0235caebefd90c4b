import { INT64_ZERO } from '../../../protocol/int64.ts';
import { Database } from '../../../storage/database.ts';
import { SILENT_PROGRESS } from '../../../storage/ports.ts';
import type { LoadPorts } from '../../../storage/recovery/load-database.ts';
import { writeSnapshotFile } from '../../../storage/snapshot/snapshot-file.ts';
import type { DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import { Violation } from '../checkers/violation.ts';
import { SimCheckpointStore } from '../checkpoint-store.ts';
import { SimDisk } from '../disk.ts';
import { Ensemble } from '../ensemble/ensemble.ts';
import { Faults } from '../ensemble/faults.ts';
import type { SimMember, Volume } from '../ensemble/sim-member.ts';
import type { World } from '../ensemble/world.ts';
import { SIM_GZIP } from '../sim-gzip.ts';
import { NarratedLog } from '../storage/narrative.ts';
import type { BackupProfile } from './backup-profile.ts';
import { Histories } from './checkers/histories.ts';
import { leadsTo, type SimHistory } from './checkers/sim-history.ts';
import { Clients } from './clients.ts';
import { ToolProcess } from './tool-process.ts';

export const DATA_DIRS = { dataDir: '/data', dataLogDir: '/data' } as const;

/** Time for anything that must happen without faults: a paused job, then a dead one's lock. */
const PATIENCE_MS = 60_000;
const POLL_MS = 200;

/** The machines, servers and clients that an operator looks after. */
export class Site {
  readonly world: World;
  readonly profile: BackupProfile;
  readonly histories: Histories;
  readonly ensemble: Ensemble;
  readonly members: readonly SimMember[];
  readonly clients: Clients;
  readonly tree: DataTreeOptions;
  readonly ports: Omit<LoadPorts, 'disk' | 'checkpoints'>;
  #faults: Faults | null = null;
  #processCount = 0;

  constructor(world: World, profile: BackupProfile) {
    this.world = world;
    this.profile = profile;
    this.histories = new Histories(world, profile.firstZxid);
    this.ensemble = new Ensemble(profile.ensemble, world, this.histories);
    this.members = this.ensemble.members;
    this.clients = new Clients(profile.thinkMs, world, this.ensemble, this.histories);
    const { digestEnabled, extendedTypesEnabled, emulate353TtlNodes } = this.members[0]!.config;
    this.tree = { digestEnabled, extendedTypesEnabled, emulate353TtlNodes };
    const log = Object.assign(new NarratedLog(world.narrative), { debug() {}, info() {} });
    this.ports = { clock: world.clock, log, gzip: SIM_GZIP, progress: SILENT_PROGRESS };
  }

  async open(): Promise<void> {
    const database = new Database(this.tree);
    database.lastProcessedZxid = this.profile.firstZxid;
    for (const { disk } of this.profile.firstZxid === INT64_ZERO ? [] : this.members) {
      const options = {
        dir: '/data/version-2',
        compression: 'none',
        namesLastZxid: false,
      } as const;
      await disk.run(disk.makeDirectory(options.dir));
      await disk.run(writeSnapshotFile(database, options, { disk, gzip: SIM_GZIP }));
      this.world.count('counter near its end');
    }
    this.ensemble.start();
    this.clients.restart();
  }

  /** Whether servers, jobs and the store have faults at present. */
  get isFaulty(): boolean {
    return this.#faults !== null;
  }

  beginFaults(): void {
    const { world, ensemble, profile } = this;
    // A standalone server has nobody to be cut off from.
    const faults = profile.faults.filter((it) => it !== 'cut leader' || this.members.length > 1);
    this.#faults = new Faults({
      world,
      ensemble,
      profile: { ...profile, faults },
      isLeading: ({ peer }) => peer?.mode === 'leader' || peer?.mode === 'standalone',
      onProposal: (listener) => this.histories.listen(listener),
      clients: () => [...this.clients.all, { name: 'job' }],
      onFault: () => world.count('fault of the ensemble'),
    });
    this.#faults.start();
  }

  endFaults(): void {
    this.#faults?.healAll();
    this.#faults = null;
  }

  /** Counts an event, and adds it to the narrative. */
  note(who: string, what: string): void {
    this.world.count(what);
    this.world.tell(who, what);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.in(ms, resolve));
  }

  /** Waits until `findProblem` returns null. @throws Violation if it does not in time */
  async until(
    property: string,
    findProblem: () => string | null | Promise<string | null>,
  ): Promise<void> {
    for (const startMs = this.world.nowMs; ;) {
      const problem = await findProblem();
      if (problem === null) return;
      const waitedMs = this.world.nowMs - startMs;
      if (waitedMs >= PATIENCE_MS) throw new Violation(property, problem);
      await this.sleep(waitedMs < PATIENCE_MS / 4 ? POLL_MS : 25 * POLL_MS);
    }
  }

  /** Waits until these members serve all that is committed now. */
  untilServing(members: readonly SimMember[] = this.members): Promise<void> {
    const { tip } = this.histories.current;
    return this.until('ServersStart', () => {
      const late = members.find((member) => {
        const served = this.histories.servedBy(member);
        return served === null || !leadsTo(tip, served);
      });
      return late === undefined ? null : `${late.name} does not serve`;
    });
  }

  /** @param machine whose power the process needs; null for a machine without a server */
  spawn(command: string, machine: SimMember | null): ToolProcess {
    const stepMs = this.world.random.pick([0, 0, 2, 10]);
    const process = new ToolProcess(`${command}${++this.#processCount}`, this.world, stepMs);
    const end = (): void => process.end();
    machine?.onPowerCut.add(end);
    process.onEnd(() => machine?.onPowerCut.delete(end));
    return process;
  }

  stop(members: readonly SimMember[]): void {
    for (const member of members) {
      member.isDisabled = true;
      member.stop(this.world.random.pick(['kill', 'crash'] as const));
    }
  }

  start(members: readonly SimMember[]): void {
    for (const member of members) {
      member.isDisabled = false;
      member.start();
    }
  }

  /** Boots a stopped member from another volume, and returns the previous one. */
  mount(member: SimMember, volume: Volume, history: SimHistory): Volume {
    member.cutPower();
    this.histories.assign(member, history);
    return member.mount(volume);
  }

  /** Empties the directory of a stopped member, under the hands of a job that reads it. */
  wipe(member: SimMember, history: SimHistory): Volume {
    const { ensemble, world } = this;
    const random = world.random.fork();
    const disk = new SimDisk({ random }, ['', DATA_DIRS.dataDir]);
    const before = member.mount({ disk, checkpoints: new SimCheckpointStore(random) });
    member.configure(ensemble.configOf([ensemble.initialMembers]));
    this.histories.assign(member, history);
    world.tell(member.name, 'is wiped');
    return before;
  }
}
