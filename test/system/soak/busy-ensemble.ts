/**
 * The busy ensemble: three real servers with socket threads, under the load of many kinds of
 * applications, each reply to which is checked. A test of a feature runs on top of it:
 *
 *   const busy = await BusyEnsemble.start({ load: 0.1, incidents: [] });
 *   await busy.run(async () => {
 *     // Use busy.connectString, outside of the paths that begin with /soak.
 *     await busy.kill(await busy.leader());
 *     await busy.restart();
 *   });
 *   const counts = await busy.finish();
 *
 * It needs Linux, and no network but the loopback. After the first failed check it ends its servers
 * and keeps their files, and each method rejects with a {@link SoakFailure}.
 */
import { setMaxListeners } from 'node:events';
import { renameSync } from 'node:fs';
import { type OkapiClient, openClient } from '../../../client/index.ts';
import { Random } from '../../support/random.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { countThreadReads, untilAtRest, untilFilesAreFreed } from './at-rest.ts';
import { drawCatalog } from './catalog.ts';
import { judgeMemory, type MemoryVerdict } from './checks/memory-trend.ts';
import { type Check, Violation, violationAt } from './checks/violation.ts';
import { INCIDENTS, type IncidentName } from './incidents/table.ts';
import type { Member, OpenFiles, Wrap } from './member.ts';
import { Members } from './members.ts';
import { type ProgramOptions, programOf } from './programs.ts';
import { type ClientTls, HOST } from './raw-connection.ts';
import { pause, type Stage, type Tally } from './stage.ts';
import { WORKLOADS } from './workloads/table.ts';
import { createCatalog } from './workloads/writers.ts';

export type BusyOptions = ProgramOptions & {
  /** Decides the tree, the requests and the incidents, but not their timing. Default: random. */
  readonly seed?: number;
  /** Of each member. Default: 4, or 1 where Node.js cannot have several. */
  readonly socketThreads?: number;
  /** Further lines of each zoo.cfg. `clickhouse.enabled` is true, unless they say `false`. */
  readonly config?: Readonly<Record<string, string>>;
  /** Strength of the load, above 0. The default, 1, takes all processors; 0.1 leaves most free. */
  readonly load?: number;
  /** What happens to the members, round after round. Default: all. With [], nothing does. */
  readonly incidents?: readonly IncidentName[];
  /** Length of an incident, and of the calm before it. Default 8000. */
  readonly incidentMs?: number;
  /** Arguments of Node.js, up to the main file of the servers. Default: see `programOf`. */
  readonly program?: readonly string[];
  /** Returns the command that starts a member, for instance in a cgroup. */
  readonly wrap?: Wrap;
  /** Is awaited before the first start, with the ports on which the members reach each other. */
  readonly prepareLinks?: (peerPorts: readonly number[]) => Promise<void>;
  /** Lines of the servers' logs that are no failure, although their level is `error`. */
  readonly expectedErrors?: readonly RegExp[];
  /** Is told of each incident. */
  readonly onNote?: (text: string) => void;
};

export type SoakCounts = {
  /** Checked replies of all workloads. */
  readonly replies: number;
  readonly workloads: Readonly<Record<string, Readonly<Tally>>>;
  readonly incidents: Readonly<Record<string, number>>;
};

export type SoakResult = SoakCounts & {
  /** Reads that socket threads of the last processes have answered. */
  readonly threadReads: number;
  /** Passes of constant compaction under the load, by member; null without it. */
  readonly passes: readonly number[] | null;
  /** By member; null if its last process has not run long enough. */
  readonly memory: readonly (MemoryVerdict | null)[];
};

/** Its message says what has failed and where, the seed, and where the logs are. */
export class SoakFailure extends Error {
  readonly check: Check;
  /** It has a folder for each member, with its log, configuration and data. */
  readonly folder: string;

  constructor({ check, message }: Violation, facts: { seed: number; folder: string }) {
    super(`${check}: ${message}\nseed ${facts.seed}; logs and data are in ${facts.folder}`);
    this.check = check;
    this.folder = facts.folder;
  }
}

const SESSION_TIMEOUT_MS = 15_000;
/** Why the client drops a connection whose bytes are wrong. */
const UNREADABLE = /malformed|reply to xid -?\d+, but/;

export class BusyEnsemble {
  readonly seed: number;
  readonly #options: BusyOptions;
  readonly #socketThreads: number;
  readonly #temp: TempDir;
  readonly #random: Random;
  readonly #failure = new AbortController();
  readonly #stopping = new AbortController();
  /** Ends the incidents, which need the load. */
  readonly #calming = new AbortController();
  readonly #clients: OkapiClient[] = [];
  readonly #tallies: Record<string, Tally> = {};
  readonly #incidentCounts: Record<string, number> = {};
  /** Names of the workloads that have not returned. */
  readonly #working = new Set<string>();
  #hasCrashed = false;
  #members!: Members;
  #filesAtStart: readonly OpenFiles[] = [];
  #passesAtStart: readonly number[] = [];
  #incidents: Promise<void> = Promise.resolve();

  private constructor(options: BusyOptions, temp: TempDir) {
    this.seed = options.seed ?? Math.floor(Math.random() * 1_000_000);
    this.#options = options;
    this.#socketThreads = options.socketThreads ?? (USUAL_THREADS > 1 ? 4 : 1);
    this.#temp = temp;
    this.#random = new Random(this.seed);
    setMaxListeners(0, this.#stopping.signal, this.#failure.signal);
  }

  /** Starts the members and the load. Resolves when each workload has made progress. */
  static async start(options: BusyOptions = {}): Promise<BusyEnsemble> {
    const busy = new BusyEnsemble(options, await makeTempDir('soak'));
    busy.#members = await Members.make({
      folder: busy.#temp.path,
      config: { socketThreads: String(busy.#socketThreads), ...options.config },
      program: options.program ?? programOf(options),
      wrap: options.wrap,
      expectedErrors: options.expectedErrors ?? [],
      signal: busy.#failure.signal,
      onViolation: (violation) => busy.#fail(violation),
    });
    await busy.#guard('the start', () => busy.#start());
    return busy;
  }

  /** Each has its `sid`, `ports`, `pid`, `dataDir`, `logFile`, and the `figures()` of `mntr`. */
  get members(): readonly Member[] {
    return this.#members.all;
  }

  get connectString(): string {
    return this.#members.connectString;
  }

  /** The ports with TLS, which need {@link tls}. */
  get secureConnectString(): string {
    return this.members.map(({ ports }) => `${HOST}:${ports.secure}`).join();
  }

  get tls(): ClientTls {
    return this.#members.addresses.tls;
  }

  get counts(): SoakCounts {
    const workloads = structuredClone(this.#tallies);
    const replies = Object.values(workloads).reduce((sum, tally) => sum + tally.replies, 0);
    return { replies, workloads, incidents: { ...this.#incidentCounts } };
  }

  /** Resolves with the leader when there is one. */
  leader(): Promise<Member> {
    return this.#guard('the search for the leader', () => this.#members.leader());
  }

  /** Ends a member by SIGKILL. */
  kill(member: Member): Promise<void> {
    return this.#guard('a kill', () => member.kill());
  }

  /**
   * Kills all members at once, for a test that then loses writes. The workloads would rightly
   * object, so they end without their last checks. The members are still watched.
   */
  async crash(): Promise<void> {
    this.#hasCrashed = true;
    await Promise.all(this.members.map((member) => this.kill(member)));
    this.#stopping.abort();
    this.#working.clear();
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  /** Starts the members that were killed, and resolves when all three serve. */
  restart(): Promise<void> {
    return this.#guard('a restart', () => this.#members.startAll());
  }

  /** Suspends a member by SIGSTOP, and resolves when it continues. */
  freeze(member: Member, ms: number): Promise<void> {
    return this.#guard('a freeze', () => member.freeze(ms));
  }

  /** Resolves when each workload has completed a further round. It needs all members. */
  untilProgress(): Promise<void> {
    return this.#guard('the load', () => this.#untilProgress());
  }

  /**
   * Runs a test's own work. Rejects as soon as that or a check fails, and has then ended the
   * servers. The signal aborts in both cases.
   */
  run<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return this.#guard('the test', () => work(this.#failure.signal));
  }

  /**
   * Completes the first round of incidents, stops the load, makes the last checks, and stops the
   * servers. The test's own clients must have ended, or end by their session timeout.
   * `isBrief` does not wait until the servers have freed all sessions and files.
   */
  finish({ isBrief = false }: { readonly isBrief?: boolean } = {}): Promise<SoakResult> {
    return this.#guard('the end', async () => {
      const members = this.#members;
      this.#calming.abort();
      await this.#incidents;
      await members.startAll();
      if (!this.#hasCrashed) await this.#untilProgress();
      const passes = this.#options.compactsConstantly ? await this.#untilCompacted() : null;
      this.#stopping.abort();
      await members.until('Progress', () =>
        this.#working.size === 0 ? null : `${[...this.#working].join(', ')} cannot finish`,
      );
      const threadReads = await countThreadReads(members, this.#socketThreads);
      if (this.#socketThreads > 0 && threadReads === 0 && !this.#hasCrashed) {
        throw new Violation('Progress', 'no socket thread has answered a read');
      }
      const memory = members.all.map((member) => this.#judgeMemoryOf(member));
      await Promise.all(this.#clients.map((client) => client.close()));
      if (!isBrief) {
        await untilAtRest(members);
        await untilFilesAreFreed(members, this.#filesAtStart);
      }
      await members.endAll();
      this.#failure.signal.throwIfAborted();
      await this.#temp.remove();
      return { ...this.counts, threadReads, passes, memory };
    });
  }

  async #start(): Promise<void> {
    const members = this.#members;
    const { load = 1, prepareLinks } = this.#options;
    await prepareLinks?.(members.peerPorts);
    await members.startAll();
    await untilAtRest(members);
    this.#filesAtStart = members.all.map((member) => member.openFiles(members.peerPorts));
    const catalog = drawCatalog(this.seed, load);
    const first = this.#openClient('the catalog');
    await createCatalog(first, catalog);
    await first.close();
    // Now every member has the catalog.
    await untilAtRest(members);
    this.#passesAtStart = members.all.map(({ passCount }) => passCount);
    for (const [name, workload] of Object.entries(WORKLOADS)) {
      if (name === 'keeper' && this.#options.config?.['clickhouse.enabled'] === 'false') continue;
      const stage: Stage = {
        seed: this.seed,
        load,
        catalog,
        addresses: members.addresses,
        random: this.#random.fork(),
        tally: { replies: 0, rounds: 0 },
        stopping: this.#stopping.signal,
        openClient: () => this.#openClient(name),
      };
      this.#tallies[name] = stage.tally;
      this.#working.add(name);
      workload(stage).then(
        () => this.#working.delete(name),
        (error) => this.#hasCrashed || this.#fail(violationAt(name, error)),
      );
    }
    await this.#untilProgress();
    this.#incidents = this.#runIncidents().catch((error) =>
      this.#fail(violationAt('the incidents', error)),
    );
  }

  async #runIncidents(): Promise<void> {
    const { incidentMs = 8000, onNote = () => {} } = this.#options;
    const names = this.#options.incidents ?? (Object.keys(INCIDENTS) as IncidentName[]);
    const random = new Random(~this.seed);
    const veteran = random.pick(this.members);
    const calming = this.#calming.signal;
    for (let round = 0; names.length > 0; round += 1) {
      for (const name of names) {
        // The first round is dense, so that a minute has every incident.
        await pause(round === 0 ? incidentMs / 4 : 3 * incidentMs, calming);
        if (round > 0 && calming.aborted) return;
        const scene = { members: this.#members, veteran, random, round, ms: incidentMs };
        const what = await INCIDENTS[name](scene).catch((error) => {
          throw violationAt(name, error);
        });
        onNote(`${name}: ${what}`);
        await this.#members.startAll();
        await this.#untilProgress();
        this.#incidentCounts[name] = (this.#incidentCounts[name] ?? 0) + 1;
      }
    }
  }

  #untilProgress(): Promise<void> {
    const before = structuredClone(this.#tallies);
    return this.#members.until('Progress', () => {
      const stuck = Object.keys(before).filter(
        (name) => this.#tallies[name]!.rounds === before[name]!.rounds,
      );
      return stuck.length === 0 ? null : `${stuck.join(', ')} made no progress`;
    });
  }

  /** Resolves with the passes under the load, when each member has completed one. */
  async #untilCompacted(): Promise<number[]> {
    const passes = (): number[] =>
      this.members.map(({ passCount }, at) => passCount - this.#passesAtStart[at]!);
    await this.#members.until('Progress', () =>
      passes().includes(0)
        ? `the servers have made ${passes().join(', ')} compaction passes`
        : null,
    );
    return passes();
  }

  #judgeMemoryOf({ sid, memoryByMinute }: Member): MemoryVerdict | null {
    const verdict = judgeMemory(memoryByMinute);
    if (!verdict?.isGrowing) return verdict;
    const series = memoryByMinute.map((bytes) => Math.round(bytes / 1e6)).join(' ');
    throw new Violation('Memory', `server ${sid} keeps growing; MB in each minute: ${series}`);
  }

  /** Every third client uses TLS. */
  #openClient(place: string): OkapiClient {
    const isSecure = this.#clients.length % 3 === 2;
    const client = openClient({
      servers: isSecure ? this.secureConnectString : this.connectString,
      tls: isSecure && this.tls,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      reconnectMaxMs: 500,
      reopenSession: true,
    });
    client.onState(() => {
      const reason = client.lastFailure ?? '';
      if (UNREADABLE.test(reason)) this.#fail(new Violation('Frame', `${place}: ${reason}`));
    });
    this.#clients.push(client);
    return client;
  }

  /** Settles as `work` does, unless a check fails before. An error of `work` is a failure, too. */
  #guard<T>(place: string, work: () => Promise<T>): Promise<T> {
    const { signal } = this.#failure;
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const onFailure = (): void => reject(signal.reason);
      signal.addEventListener('abort', onFailure);
      work()
        .then(resolve, (error) => this.#fail(violationAt(place, error)))
        .finally(() => signal.removeEventListener('abort', onFailure));
    });
  }

  /** Ends everything at the first violation; later ones are its consequences. */
  #fail(violation: Violation): void {
    if (this.#failure.signal.aborted) return;
    for (const member of this.members) void member.kill();
    const folder = `${this.#temp.path}-failed`;
    renameSync(this.#temp.path, folder);
    this.#failure.abort(new SoakFailure(violation, { seed: this.seed, folder }));
    this.#calming.abort();
    this.#stopping.abort();
    for (const client of this.#clients) void client.close();
  }
}
