import { ConfigError } from '../../../config/config.ts';
import type { Config } from '../../../config/config-type.ts';
import { isWitness } from '../../../config/read-witnesses.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import type { Log } from '../../../lib/log.ts';
import type { MemorySource } from '../../../server/clients/memory/memory-levels.ts';
import type { ServerOps } from '../../../server/ops/server-ops.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { NoSpaceForEpochError } from '../../../server/replica/store/open-epochs.ts';
import type { Recovery } from '../../../storage/recovery/recovery.ts';
import { Random } from '../../support/random.ts';
import { SimCheckpointStore } from '../checkpoint-store.ts';
import { diskError, SimDisk } from '../disk.ts';
import type { SimPeerNetwork } from '../peer-network.ts';
import { CONFIG_FILE, MEMBERS_FILE, readSimConfig } from './sim-config.ts';
import { SimProcess } from './sim-process.ts';
import type { Actor, World } from './world.ts';

export type SimMemberOptions = {
  readonly sid: ServerId;
  readonly config: Config;
  /**
   * Text of a zoo.cfg that the server reads at each start, and a function that completes the
   * result; null if the server always has `config`.
   */
  readonly file: { readonly text: string; readonly complete: (read: Config) => Config } | null;
  readonly seed: number;
  /** Speed of this machine's clocks; 1 is exact. */
  readonly clockRate: number;
  readonly diskBytes: number;
};

/** Stored data of a server, which can be moved to another machine. */
export type Volume = { readonly disk: SimDisk; readonly checkpoints: SimCheckpointStore };

export interface MemberObserver {
  /** A server has recovered its data and is about to start. */
  onRecovered(member: SimMember, peer: QuorumPeer, recovery: Recovery): void;
  /** The server's process has completed a turn. */
  onTurn(member: SimMember): void;
  /** The server's process has ended. */
  onEnded(member: SimMember): void;
}

/** Initial wall-clock time of a simulation, in ms. */
const WALL_MS = 1_700_000_000_000;

/** Log messages that are counted, to show which cases a run has reached. */
const COUNTED: readonly string[] = [
  'receiving a snapshot from the leader',
  'truncated a log file, because the leader sent TRUNC',
  'purged replaced files',
  'removed a log file, because the leader sent TRUNC',
  'truncating the log',
  'loaded the checkpoint',
  'loaded a snapshot',
  'the disk of the transaction log is full',
  'session expired',
  'rejected a server',
];

/** A machine of an ensemble. Its disk survives the processes of its server. */
export class SimMember implements Actor {
  readonly sid: ServerId;
  readonly name: string;
  readonly config: Config;
  /** Settings that replace those of the configuration from the next start on. */
  configChanges: Partial<Config> = {};
  /** The configuration of the present or last process. */
  startedConfig: Config;
  /** Minimum and maximum duration of a disk operation, in ms. */
  diskMs: readonly [low: number, high: number] = [0, 2];
  /** Throughput of the disk. The time for the bytes of a write is added to `diskMs`. */
  diskBytesPerMs: number = Infinity;
  /** While this is set, no write or sync returns. Reads are served from the cache. */
  isDiskHung = false;
  /** Whether the next process compacts its tree between events, which takes time. */
  compacts = true;
  /** Source of memory usage for the next process. Null for unlimited memory. */
  memory: MemorySource | null = null;
  /** Called when the server cannot start with its zoo.cfg; by default, the run fails. */
  onUnconfigured: (() => void) | null = null;
  /** Source of the size for a server with `declaredSize`. */
  readDeclaredSize = (): Promise<number> => Promise.reject(new Error('no size is declared'));
  /** Whether an operator keeps the server from starting. */
  isDisabled = false;
  /** Called when the machine loses its power, for its other processes. */
  readonly onPowerCut: Set<() => void> = new Set();
  /** Whether this server votes without data. */
  readonly isWitness: boolean;
  readonly #options: SimMemberOptions;
  readonly #world: World;
  readonly #network: SimPeerNetwork;
  readonly #observer: MemberObserver;
  readonly #random: Random;
  #disk: SimDisk;
  #checkpoints: SimCheckpointStore;
  #process: SimProcess | null = null;
  /** The last process that was told to stop. */
  #stopping: SimProcess | null = null;
  #wallAheadMs = 0;
  #isWanted = false;
  /** Whether a disk error was injected, so that the server has to end. */
  #hasDiskFailed = false;

  constructor(
    options: SimMemberOptions,
    world: World,
    network: SimPeerNetwork,
    observer: MemberObserver,
  ) {
    this.#options = options;
    this.#world = world;
    this.#network = network;
    this.#observer = observer;
    this.sid = options.sid;
    this.name = hostName(options.sid);
    this.config = options.config;
    this.startedConfig = options.config;
    this.isWitness = isWitness(options.config);
    this.#random = new Random(options.seed);
    const { disk, checkpoints } = this.emptyVolume();
    this.#disk = disk;
    this.#checkpoints = checkpoints;
    if (options.file !== null) this.configure(options.file.text);
  }

  /** Replaces zoo.cfg, as an operator does. The server must not be running. */
  configure(text: string): void {
    this.#disk.putFile(CONFIG_FILE, Buffer.from(text));
  }

  /** Removes the members that are stored with the data. The server must not be running. */
  forgetMembers(): void {
    if (this.#disk.contentOf(MEMBERS_FILE) === undefined) return;
    this.#disk.remove(MEMBERS_FILE).catch(() => {});
    while (this.#disk.step());
  }

  get disk(): SimDisk {
    return this.#disk;
  }

  get checkpoints(): SimCheckpointStore {
    return this.#checkpoints;
  }

  /** Returns a new volume of the size of this machine's. */
  emptyVolume(): Volume {
    // A server may reject data whose writes were torn by sectors. `sim/storage` tests this case;
    // see also `txn-log-tail.ts`.
    const disk = { random: this.#random.fork(), tearMode: 'prefix' } as const;
    return {
      disk: new SimDisk({ ...disk, totalBytes: this.#options.diskBytes }),
      checkpoints: new SimCheckpointStore(this.#random.fork()),
    };
  }

  /** Returns a copy of the volume as it would be after a power failure. */
  copyVolume(): Volume {
    const random = this.#random.fork();
    return {
      disk: this.#disk.imageAfter('crash', { random, tearMode: 'prefix' }),
      checkpoints: this.#checkpoints.imageAfter('no commit', random),
    };
  }

  /** Replaces the volume and returns the old one. The server must not be running. */
  mount({ disk, checkpoints }: Volume): Volume {
    if (this.#process !== null) throw new Error(`${this.name} runs`);
    const before = { disk: this.#disk, checkpoints: this.#checkpoints };
    this.#disk = disk;
    this.#checkpoints = checkpoints;
    return before;
  }

  /** Whether there is a process, even if it is still recovering. */
  get isUp(): boolean {
    return this.#process !== null;
  }

  /** Whether the process was told to stop, and still runs. */
  get isStopping(): boolean {
    return this.isUp && this.#stopping === this.#process;
  }

  get isPaused(): boolean {
    return this.#process?.isPaused === true;
  }

  /** The running server; null if there is none or it is still recovering. */
  get peer(): QuorumPeer | null {
    return this.#process?.peer ?? null;
  }

  get ops(): ServerOps | null {
    return this.#process?.ops ?? null;
  }

  /** Starts the server. If it is stopping, it restarts after that. */
  start(): void {
    this.#isWanted = true;
    if (this.#process !== null || this.isDisabled) return;
    this.#hasDiskFailed = false;
    const process = new SimProcess(
      {
        readConfig: () => this.#readConfig(),
        name: this.name,
        seed: this.#random.next(),
        clockRate: this.#options.clockRate,
        wallMs: WALL_MS + this.#world.nowMs + this.#wallAheadMs,
        diskMs: () => this.#nextDiskMs(),
        isDiskHung: () => this.isDiskHung,
        compacts: this.compacts,
      },
      {
        nowMs: () => this.#world.nowMs,
        disk: this.#disk,
        checkpoints: this.#checkpoints,
        network: this.#network,
        memory: this.memory,
        log: this.#log(),
        readDeclaredSize: () => this.readDeclaredSize(),
      },
      {
        onRecovered: (peer, recovery) => this.#observer.onRecovered(this, peer, recovery),
        onCompacted: () => this.#world.count('compaction passes'),
        onExit: (error, what) => this.#onExit(error, what),
        onThrown: (error) => this.#world.fail(error),
      },
    );
    this.#process = process;
    this.#world.tell(this.name, 'starts');
    process.start();
  }

  #nextDiskMs(): number {
    // The disk chooses among the pending operations only when the time has passed.
    const meanBytes = this.#disk.pendingBytes / Math.max(1, this.#disk.pendingCount);
    return this.#random.between(...this.diskMs) + Math.round(meanBytes / this.diskBytesPerMs);
  }

  async #readConfig(): Promise<Config> {
    const { file } = this.#options;
    const config = file === null ? this.config : file.complete(await readSimConfig(this.#disk));
    this.startedConfig = { ...config, ...this.configChanges };
    return this.startedConfig;
  }

  /**
   * Kills the process (`kill`), or cuts the power of the machine (`crash`), which loses data that
   * was not durable.
   */
  stop(how: 'kill' | 'crash'): void {
    if (this.#process === null) return;
    this.#world.tell(this.name, how === 'kill' ? 'is killed' : 'loses its power');
    this.#process.end();
    this.#over(how);
  }

  /** Cuts the power, also if the server is not running. */
  cutPower(): void {
    if (this.#process === null) this.#over('crash');
    else this.stop('crash');
  }

  /** Starts an orderly stop, as SIGTERM does. */
  shutDown(): void {
    const process = this.#process;
    if (process === null || process.peer === null) return;
    this.#world.tell(this.name, 'is told to stop');
    this.#isWanted = false;
    const { peer } = process;
    const isDeclared = peer.member?.declared != null;
    if (isDeclared && this.isStopping) return;
    this.#stopping = process;
    (isDeclared ? peer.leave().then(() => peer.stop()) : peer.stop()).then(
      () => {
        if (this.#process !== process) return;
        this.#world.tell(this.name, 'has stopped');
        process.end();
        this.#over('kill');
        if (this.#isWanted) this.start();
      },
      (error) => this.#world.fail(error),
    );
  }

  /** Pauses the process, as SIGSTOP, a long garbage collection or a suspended machine does. */
  pause(): void {
    if (this.#process === null) return;
    this.#world.tell(this.name, 'stands still');
    this.#process.isPaused = true;
  }

  resume(): void {
    if (this.#process?.isPaused !== true) return;
    this.#world.tell(this.name, 'goes on');
    this.#process.isPaused = false;
  }

  /** Changes the wall clock. */
  shiftWall(ms: number): void {
    this.#wallAheadMs += ms;
    this.#process?.clock.shiftWall(ms);
    this.#world.tell(this.name, `has its wall clock set by ${ms} ms`);
  }

  /** Makes one of the next disk operations fail. The server then has to end. */
  failDisk(): void {
    if (this.#process === null) return;
    this.#hasDiskFailed = true;
    this.#disk.failAt(this.#disk.steps + this.#random.below(5), diskError('EIO', 'simulated'));
    this.#world.tell(this.name, 'has a disk that fails');
  }

  // -- Actor --------------------------------------------------------------------------------------

  get wakeAtMs(): number | undefined {
    return this.#process?.wakeAtMs;
  }

  turn(): boolean {
    if (this.#process?.turn() !== true) return false;
    this.#observer.onTurn(this);
    return true;
  }

  endTurn(): boolean {
    if (this.#process?.endTurn() !== true) return false;
    this.#observer.onTurn(this);
    return true;
  }

  // -- the end of a process -----------------------------------------------------------------------

  #onExit(error: Error, what: string): void {
    this.#world.tell(this.name, `ends: ${what} (${error.message})`);
    if (error instanceof ConfigError && this.onUnconfigured !== null) {
      this.#over('kill');
      this.onUnconfigured();
      return;
    }
    if (!this.#hasDiskFailed && !(error instanceof NoSpaceForEpochError))
      this.#world.fail(new Error(`${this.name}: ${what}`, { cause: error }));
    this.#over('kill');
  }

  #over(how: 'kill' | 'crash'): void {
    this.#process = null;
    this.#disk = how === 'kill' ? this.#disk.kill() : this.#disk.crash();
    this.#checkpoints = this.#checkpoints.crash();
    if (how === 'crash') for (const end of this.onPowerCut) end();
    this.#observer.onEnded(this);
  }

  #log(): Log {
    const say =
      (level: string) =>
      (fields: object, message: string): void => {
        this.#world.tell(this.name, `${level}${message} ${JSON.stringify(fields)}`);
        const what = COUNTED.find((each) => message.startsWith(each));
        if (what !== undefined) this.#world.count(what);
      };
    return { debug: () => {}, info: say(''), warn: say('WARN '), error: say('ERROR ') };
  }
}

export function hostName(sid: number): string {
  return `zk${sid}`;
}
