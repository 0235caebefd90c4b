import type { Config } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import type { MemorySource } from '../../../server/clients/memory/memory-levels.ts';
import { createPeer } from '../../../server/create-peer.ts';
import { fullVersion } from '../../../server/ops/admin/version.ts';
import type { SystemFacts } from '../../../server/ops/backend/status-reporter.ts';
import type { ServerOps } from '../../../server/ops/server-ops.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import type { Recovery } from '../../../storage/recovery/recovery.ts';
import { Random } from '../../support/random.ts';
import type { SimCheckpointStore } from '../checkpoint-store.ts';
import { SimClock } from '../clock.ts';
import { ConstantCompaction } from '../constant-compaction.ts';
import type { SimDisk } from '../disk.ts';
import type { SimPeerHost, SimPeerNetwork } from '../peer-network.ts';
import { SIM_GZIP } from '../sim-gzip.ts';
import { LinkTransport } from './client-port.ts';
import { simAskWord } from './sim-ask-word.ts';

export const CLIENT_PORT = 2181;
const EVENTS_PER_COMPACTION_STEP = 16;

export type SimProcessOptions = {
  /** Reads the configuration at the start of the process. */
  readonly readConfig: () => Promise<Config>;
  /** Name of the host. */
  readonly name: string;
  readonly seed: number;
  /** Speed of the machine's clocks; 1 is exact. */
  readonly clockRate: number;
  /** Wall-clock time at the start, in ms. */
  readonly wallMs: number;
  /** Returns the duration of the next disk operation, in ms. */
  readonly diskMs: () => number;
  readonly isDiskHung: () => boolean;
  /** Whether the tree is compacted between events; see ConstantCompaction. */
  readonly compacts: boolean;
};

export type SimProcessPorts = {
  readonly nowMs: () => number;
  readonly disk: SimDisk;
  readonly checkpoints: SimCheckpointStore;
  readonly network: SimPeerNetwork;
  /** Null for unlimited memory. */
  readonly memory: MemorySource | null;
  readonly log: Log;
  readonly readDeclaredSize: () => Promise<number>;
};

export interface SimProcessEvents {
  /** The server has recovered its data and is about to start. */
  onRecovered(peer: QuorumPeer, recovery: Recovery): void;
  /** A pass of ConstantCompaction is complete. */
  onCompacted(): void;
  /** The server has ended itself (`process.exit`). */
  onExit(error: Error, what: string): void;
  /** An error was thrown and not caught. */
  onThrown(error: unknown): void;
}

/**
 * One process of a server, as `server/io/server-process.ts`, but on a simulated machine. In each
 * turn of its event loop, it handles timers, then data from the network, then the disk, then
 * callbacks for the end of the turn.
 */
export class SimProcess {
  readonly clock: SimClock;
  readonly host: SimPeerHost;
  readonly #options: SimProcessOptions;
  readonly #ports: SimProcessPorts;
  readonly #events: SimProcessEvents;
  readonly #startedAtMs: number;
  readonly #random: Random;
  readonly #compaction: ConstantCompaction;
  #inbox: (() => void)[] = [];
  #diskAtMs: number | undefined;
  #peer: QuorumPeer | null = null;
  /** The operator's surface of `peer`. */
  ops: ServerOps | null = null;
  #hasWorked = false;
  #isOver = false;
  #isPaused = false;
  #nextPort = 40_000;

  constructor(options: SimProcessOptions, ports: SimProcessPorts, events: SimProcessEvents) {
    this.#options = options;
    this.#ports = ports;
    this.#events = events;
    this.#random = new Random(options.seed);
    this.#compaction = new ConstantCompaction(options.seed, EVENTS_PER_COMPACTION_STEP);
    this.#startedAtMs = ports.nowMs();
    this.clock = new SimClock({ wallMs: options.wallMs });
    this.host = ports.network.startHost(options.name, this.#later);
  }

  /** The server; null until it has recovered. */
  get peer(): QuorumPeer | null {
    return this.#peer;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Whether the process is paused, as between SIGSTOP and SIGCONT. Only time passes then. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  set isPaused(isPaused: boolean) {
    this.#isPaused = isPaused;
    this.host.isStopped = isPaused;
  }

  start(): void {
    this.#run().catch((error: Error) => {
      if (!this.#isOver) this.#exit(error, 'the server can’t start');
    });
  }

  /** Ends the process. It handles no further events. */
  end(): void {
    this.#isOver = true;
    this.#inbox = [];
    this.clock.cancelTimers();
    this.host.crash();
  }

  get wakeAtMs(): number | undefined {
    if (this.#isOver || this.#isPaused) return undefined;
    const timerMs = this.clock.nextTimerMs;
    const diskAtMs = this.#diskAtMs;
    if (timerMs === undefined) return diskAtMs;
    const atMs = this.#startedAtMs + (timerMs - START_MS) / this.#options.clockRate;
    const nextMs = Math.max(this.#ports.nowMs(), Math.ceil(atMs));
    return diskAtMs === undefined ? nextMs : Math.min(nextMs, diskAtMs);
  }

  turn(): boolean {
    if (this.#isOver || this.#isPaused) return false;
    try {
      this.#syncClock();
      this.#compact();
      const fired = this.clock.fireTimers();
      const hasHeard = this.#takeInbox();
      this.#hasWorked = this.#turnDisk() || fired || hasHeard;
      return this.#hasWorked;
    } catch (error) {
      this.#events.onThrown(error);
      return true;
    }
  }

  endTurn(): boolean {
    if (this.#isOver || this.#isPaused) return false;
    try {
      this.#compact();
      this.#hasWorked = this.clock.endTurn();
      return this.#hasWorked;
    } catch (error) {
      this.#events.onThrown(error);
      return true;
    }
  }

  /** Runs before each half of a turn, when the promise callbacks of the last one have run. */
  #compact(): void {
    if (!this.#options.compacts || !this.#hasWorked || this.#peer === null) return;
    if (this.#compaction.afterEvent(this.#peer.replica.database.tree)) this.#events.onCompacted();
  }

  async #run(): Promise<void> {
    const { readConfig, seed, name } = this.#options;
    const { disk, checkpoints, log } = this.#ports;
    const { clock } = this;
    const config = await readConfig();
    const { peer, ops, recovery } = await createPeer(
      {
        config,
        version: fullVersion('0.0.0', 0),
        hashSeed: seed,
      },
      {
        clock,
        disk,
        checkpoints,
        gzip: SIM_GZIP,
        log,
        random: () => this.#random.fraction(),
        newNonce: () => String(this.#random.fraction()),
        network: this.host,
        askWord: simAskWord(this.host, clock),
        memory: this.#ports.memory,
        system: SYSTEM_FACTS,
        environment: () => [['host.name', name]],
        audit: null,
        readDeclaredSize: () => this.#inTurn(this.#ports.readDeclaredSize()),
        onFatal: (error, what) => this.#exit(error, what),
      },
    );
    this.#peer = peer;
    this.ops = ops;
    this.#events.onRecovered(peer, recovery);
    this.#listen(peer);
    peer.start();
  }

  #listen(peer: QuorumPeer): void {
    this.host.listen([{ host: null, port: CLIENT_PORT }], {
      onListening: () => {},
      onLink: (link, remote) => {
        const address = remote.slice(0, remote.lastIndexOf(':'));
        const port = this.#nextPort++;
        const transport = new LinkTransport(link, { address, port }, this.#later);
        return transport.serve(peer.accept(transport));
      },
      onFailed: (reason) => this.#exit(new Error(reason), 'the client port is not to be had'),
    });
  }

  readonly #later = (event: () => void): void => {
    if (!this.#isOver) this.#inbox.push(event);
  };

  /** Delivers a result from outside in a turn, so that a paused or ended process gets none. */
  #inTurn<T>(result: Promise<T>): Promise<T> {
    return new Promise((resolve) => {
      const deliver = (): void => this.#later(() => resolve(result));
      result.then(deliver, deliver);
    });
  }

  #takeInbox(): boolean {
    if (this.#inbox.length === 0) return false;
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const event of inbox) if (!this.#isOver) event();
    return true;
  }

  /** Executes disk operations one by one, each with its own duration. */
  #turnDisk(): boolean {
    const { disk, checkpoints, nowMs } = this.#ports;
    if ((disk.pendingCount === 0 && !checkpoints.isCommitting) || this.#options.isDiskHung()) {
      this.#diskAtMs = undefined;
      return false;
    }
    if (this.#diskAtMs === undefined) this.#diskAtMs = nowMs() + this.#options.diskMs();
    if (this.#diskAtMs > nowMs()) return false;
    this.#diskAtMs = undefined;
    if (!disk.step()) checkpoints.step();
    return true;
  }

  #syncClock(): void {
    const { nowMs } = this.#ports;
    const localMs = START_MS + (nowMs() - this.#startedAtMs) * this.#options.clockRate;
    if (localMs > this.clock.monotonicMs()) this.clock.pass(localMs - this.clock.monotonicMs());
  }

  #exit(error: Error, what: string): void {
    if (this.#isOver) return;
    this.end();
    this.#events.onExit(error, what);
  }
}

/** Initial monotonic time of a process, in ms; see SimClock. */
const START_MS = 1_000_000;

const SYSTEM_FACTS: SystemFacts = {
  clientPort: () => CLIENT_PORT,
  secureClientPort: () => null,
  tlsHandshakeCount: () => 0,
  directoryBytes: () => 0,
  newestSnapshot: () => null,
  openFileDescriptorCount: () => 0,
  maxFileDescriptorCount: () => 0,
  workingDirectory: () => '/',
  readOracle: () => false,
};
