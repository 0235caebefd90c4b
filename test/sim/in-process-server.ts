import { parseConfig } from '../../config/config.ts';
import type { Config } from '../../config/config-type.ts';
import type { Log } from '../../lib/log.ts';
import type { MemorySource } from '../../server/clients/memory/memory-levels.ts';
import { SecretStore, type Secrets } from '../../server/clients/secrets/secret-store.ts';
import { fullVersion } from '../../server/ops/admin/version.ts';
import type { AuditEvent } from '../../server/ops/audit/audit-event.ts';
import type { SystemFacts } from '../../server/ops/backend/status-reporter.ts';
import { ServerOps, type ServerOpsPorts } from '../../server/ops/server-ops.ts';
import type { TreeReaders } from '../../server/ports.ts';
import { QuorumPeer } from '../../server/quorum-peer.ts';
import { WatchedDisk } from '../../storage/disk/watched-disk.ts';
import { type Recovery, recover } from '../../storage/recovery/recovery.ts';
import type { DataTreeOptions } from '../../storage/tree/data-tree.ts';
import type { HandshakeOptions } from '../support/frames.ts';
import { Random } from '../support/random.ts';
import type { SimCheckpointStore } from './checkpoint-store.ts';
import { SimClock } from './clock.ts';
import { ConstantCompaction } from './constant-compaction.ts';
import { SimDisk } from './disk.ts';
import { type SimConnection, type SimConnectionOptions, SimNetwork } from './network.ts';
import { NetworkClient } from './network-client.ts';
import { SIM_GZIP } from './sim-gzip.ts';

export type InProcessServerOptions = {
  /** Settings that differ from the defaults of `simConfig`. */
  readonly config?: Partial<Config>;
  /** Defaults to an empty disk. */
  readonly disk?: SimDisk;
  /** Defaults to none, so that the server writes no checkpoints. */
  readonly checkpoints?: SimCheckpointStore;
  readonly clock?: SimClock;
  /** Source of the server's memory usage. Null, the default, disables the check. */
  readonly memory?: MemorySource | null;
  readonly seed?: number;
  /** Socket threads that answer reads. Defaults to none. */
  readonly readers?: TreeReaders;
  /** Whether the server serves clients immediately. Defaults to true. */
  readonly started?: boolean;
  /**
   * Whether ConstantCompaction runs between turns. Defaults to true, unless there are `memory` or
   * `readers`, which would notice it.
   */
  readonly compacts?: boolean;
};

/** One line of the server's log. */
export type LogLine = {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly fields: Readonly<Record<string, unknown>>;
  readonly message: string;
};

/** Stores the log of a server. */
export class SimLog implements Log {
  readonly lines: LogLine[] = [];

  debug(fields: object, message: string): void {
    this.#add('debug', fields, message);
  }

  info(fields: object, message: string): void {
    this.#add('info', fields, message);
  }

  warn(fields: object, message: string): void {
    this.#add('warn', fields, message);
  }

  error(fields: object, message: string): void {
    this.#add('error', fields, message);
  }

  /** Returns the lines whose message contains `text`. */
  matching(text: string): LogLine[] {
    return this.lines.filter(({ message }) => message.includes(text));
  }

  #add(level: LogLine['level'], fields: object, message: string): void {
    this.lines.push({ level, fields: { ...fields }, message });
  }
}

/** An error after which the server cannot continue. */
export type Fatal = { readonly error: Error; readonly what: string };

/** All these servers have the same key, so that a session survives a restart. */
const SIM_SECRETS: Secrets = { token: null, keys: ['5e'.repeat(32)], isInUse: true };

/** Limit of turns in `settle`. If it is exceeded, the server or the test is in an endless loop. */
const MAX_TURNS = 100_000;
/** Number of turns without any activity after which a promise counts as never settled. */
const MAX_IDLE_TURNS = 1000;
const TURNS_PER_COMPACTION_STEP = 8;

/**
 * Returns the configuration of a server on the simulated disk: the defaults, but without
 * preallocation of the log.
 */
export function simConfig(config: Partial<Config> = {}): Config {
  const text = 'dataDir=/data\nclientPort=2181\ntickTime=2000\n';
  const defaults = parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() }).config;
  return { ...defaults, preAllocBytes: 0, ...config };
}

/**
 * A complete server in this process: a QuorumPeer on a simulated disk, clock and network. It only
 * runs while a test calls `turn` or a method that uses it. Each turn is one turn of an event loop.
 */
export class InProcessServer {
  readonly config: Config;
  readonly clock: SimClock;
  readonly disk: SimDisk;
  readonly network: SimNetwork;
  /** Store of the checkpoints; null if the server writes none. */
  readonly checkpoints: SimCheckpointStore | null;
  readonly log: SimLog;
  readonly peer: QuorumPeer;
  readonly ops: ServerOps;
  /** Result of recovery. */
  readonly recovery: Recovery;
  /** Errors after which the server cannot continue; at most one. */
  readonly fatals: Fatal[];
  /** The audit log, if the configuration enables it. */
  readonly audited: AuditEvent[] = [];
  /** While true, the disk executes no operations. */
  isDiskHeld = false;
  readonly #seed: number;
  readonly #compaction: ConstantCompaction | null;

  private constructor(parts: {
    readonly config: Config;
    readonly clock: SimClock;
    readonly disk: SimDisk;
    readonly log: SimLog;
    readonly checkpoints: SimCheckpointStore | null;
    readonly recovery: Recovery;
    readonly memory: MemorySource | null;
    readonly seed: number;
    readonly readers: TreeReaders | undefined;
    readonly compacts: boolean;
  }) {
    const { config, clock, disk, log, recovery } = parts;
    this.config = config;
    this.clock = clock;
    this.disk = disk;
    this.checkpoints = parts.checkpoints;
    this.log = log;
    this.recovery = recovery;
    this.#seed = parts.seed;
    this.#compaction = parts.compacts
      ? new ConstantCompaction(parts.seed, TURNS_PER_COMPACTION_STEP)
      : null;
    const random = new Random(parts.seed);
    const fatals: Fatal[] = [];
    this.fatals = fatals;
    const { database, checkpoint, txnCount: replayedTxnCount } = recovery;
    const newNonce = (): string => String(random.fraction());
    const onFatal = (error: Error, what: string): void => void fatals.push({ error, what });
    const start = { database, checkpoint, replayedTxnCount };
    const options = {
      config,
      start,
      tree: treeOptionsOf(config, parts.seed),
      epochs: { accepted: 0, current: 0 },
      position: null,
      configFiles: null,
      secrets: new SecretStore(config, SIM_SECRETS, { disk, clock, log, newNonce, onFatal }),
    };
    const ports: ServerOpsPorts = {
      clock,
      disk: new WatchedDisk(disk),
      checkpoints: parts.checkpoints,
      gzip: SIM_GZIP,
      log,
      random: () => random.fraction(),
      newNonce,
      network: null,
      memory: parts.memory,
      ...(parts.readers === undefined ? {} : { readers: parts.readers }),
      system: SYSTEM_FACTS,
      environment: () => [['zookeeper.version', 'simulated']],
      audit:
        config.audit === null
          ? null
          : { output: { write: (event) => this.audited.push(event) }, serverUser: 'okapi' },
      onFatal,
    };
    this.peer = new QuorumPeer(options, ports);
    this.ops = new ServerOps(this.peer, { version: fullVersion('0.0.0', 0), start }, ports);
    this.network = new SimNetwork((transport) => this.peer.accept(transport));
  }

  /** Recovers the data on the disk and starts a server on it. */
  static async start(options: InProcessServerOptions = {}): Promise<InProcessServer> {
    const { seed = 1, clock = new SimClock(), started = true } = options;
    const config = simConfig(options.config);
    const disk = options.disk ?? new SimDisk({ random: new Random(seed) });
    const log = new SimLog();
    const checkpoints = options.checkpoints ?? null;
    const recovery = await disk.run(
      recover(
        {
          dataDir: config.dataDir,
          dataLogDir: config.dataLogDir,
          autocreate: config.datadirAutocreate,
          dbAutocreate: config.dbAutocreate,
          trustEmptySnapshot: config.trustEmptySnapshot,
          tree: treeOptionsOf(config, seed),
        },
        { disk, clock, log, checkpoints, gzip: SIM_GZIP },
      ),
    );
    const memory = options.memory ?? null;
    const parts = { config, clock, disk, checkpoints, log, recovery, memory, seed };
    const { readers, compacts = memory === null && readers === undefined } = options;
    const server = new InProcessServer({ ...parts, readers, compacts });
    if (started) server.peer.start();
    return server;
  }

  /** Opens a connection without sending anything. */
  connect(options?: SimConnectionOptions): SimConnection {
    return this.network.connect(options);
  }

  /** Returns a client on a new connection that has sent nothing. */
  client(options?: SimConnectionOptions): NetworkClient {
    return new NetworkClient(this.connect(options), () => this.settle());
  }

  /** Returns a client with a session. */
  session(options: HandshakeOptions = {}): NetworkClient {
    const client = this.client();
    const response = client.handshake(options);
    if (response === undefined || response.timeOut === 0) throw new Error('no session was opened');
    return client;
  }

  /**
   * Runs one turn of the server's event loop: first due timers, then network and disk, then
   * callbacks for the end of the turn. Returns false if there was nothing to do.
   */
  turn(): boolean {
    this.#compaction?.afterEvent(this.peer.replica.database.tree);
    const fired = this.clock.fireTimers();
    const moved = this.network.step();
    let wrote = false;
    if (!this.isDiskHeld) {
      while (this.disk.step()) wrote = true;
      if (this.checkpoints?.step() === true) wrote = true;
    }
    return this.clock.endTurn() || fired || moved || wrote;
  }

  /** Runs turns until there is nothing to do at the present time. */
  settle(): void {
    for (let turns = 0; this.turn(); turns += 1) {
      if (turns > MAX_TURNS) throw new Error('the server does not come to rest');
    }
  }

  /** Advances the time from timer to timer, and runs all resulting turns. */
  advance(ms: number): void {
    const endMs = this.clock.monotonicMs() + ms;
    this.settle();
    for (;;) {
      const nextMs = this.clock.nextTimerMs;
      if (nextMs === undefined || nextMs > endMs) break;
      this.clock.pass(Math.max(0, nextMs - this.clock.monotonicMs()));
      this.settle();
    }
    this.clock.pass(endMs - this.clock.monotonicMs());
    this.settle();
  }

  /** Stops the server in an orderly way. */
  async stop(): Promise<void> {
    let isStopped = false;
    const stopped = this.peer.stop().finally(() => {
      isStopped = true;
    });
    // A disk operation settles a promise, and the server may request the next operation only after
    // that.
    for (let idle = 0; !isStopped && idle < MAX_IDLE_TURNS; idle += 1) {
      if (this.turn()) idle = 0;
      await null;
    }
    if (!isStopped) throw new Error('the server does not come to an end');
    await stopped;
  }

  /**
   * Simulates a power failure, and restarts the server on the resulting disk. The clock continues.
   */
  crashAndRestart(config: Partial<Config> = {}): Promise<InProcessServer> {
    return this.#startAgain(this.disk.crash(), this.checkpoints?.crash() ?? null, config);
  }

  /** Restarts the server on its disk after `stop`. */
  restart(config: Partial<Config> = {}): Promise<InProcessServer> {
    return this.#startAgain(this.disk, this.checkpoints, config);
  }

  #startAgain(
    disk: SimDisk,
    checkpoints: SimCheckpointStore | null,
    config: Partial<Config>,
  ): Promise<InProcessServer> {
    // A new clock does not have the timers of the previous server.
    const clock = new SimClock({
      monotonicMs: this.clock.monotonicMs(),
      wallMs: this.clock.wallMs(),
    });
    return InProcessServer.start({
      config: { ...this.config, ...config },
      disk,
      ...(checkpoints === null ? {} : { checkpoints }),
      clock,
      seed: this.#seed,
      compacts: this.#compaction !== null,
    });
  }
}

function treeOptionsOf(config: Config, hashSeed: number): DataTreeOptions {
  const { digestEnabled, extendedTypesEnabled, emulate353TtlNodes, juteMaxBufferBytes } = config;
  return {
    digestEnabled,
    extendedTypesEnabled,
    emulate353TtlNodes,
    hashSeed,
    maxReplyBytes: juteMaxBufferBytes,
  };
}

export const SYSTEM_FACTS: SystemFacts = {
  clientPort: () => 2181,
  secureClientPort: () => null,
  tlsHandshakeCount: () => 0,
  directoryBytes: () => 0,
  newestSnapshot: () => null,
  openFileDescriptorCount: () => 0,
  maxFileDescriptorCount: () => 0,
  workingDirectory: () => '/',
  readOracle: () => false,
};
