import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { apacheMemberCommand } from '../../../support/apache-server.ts';
import { ChildHandle } from '../../../support/child-handle.ts';
import { BaseMember, type Layout, layOut } from '../../../support/ensemble-base.ts';
import { OKAPI_MAIN } from '../../../support/okapi-server.ts';
import { type Config, zooCfgOf } from '../../../support/test-server.ts';
import type { MachineNetwork } from './machine-network.ts';

/** Each member has its own machine, so that all can use the same ports. */
export const PORTS = { client: 2181, quorum: 2888, election: 3888 };

export type MemberOptions = {
  readonly network: MachineNetwork;
  readonly machine: string;
  /** Whether its server line has the client port, which `reconfig` requires. */
  readonly isReconfigurable: boolean;
  /** Whether later starts use the zoo.cfg that the server has changed. Default false. */
  readonly keepsConfigFile?: boolean;
  /** Whether this is a server of Apache ZooKeeper. Default false. */
  readonly isApache?: boolean;
  /** Additional environment variables. */
  readonly env?: Readonly<Record<string, string>> | undefined;
};

/** Mode of a member according to its log. Null while it has no quorum or does not run. */
export type MemberMode = 'leader' | 'follower' | 'observer' | 'witness' | null;

/**
 * A server of an ensemble, as a process on its own machine. It can be killed and started
 * repeatedly.
 */
export class Member extends BaseMember {
  /** `mode` is emitted when the mode changes, also because the process ends. */
  readonly events: EventEmitter<{ mode: [] }> = new EventEmitter();
  readonly #options: MemberOptions;
  #child: ChildHandle | null = null;
  #mode: MemberMode = null;
  #lastConfig: Config | undefined;
  /** Logs of earlier processes. */
  readonly #logs: string[] = [];

  static async make(sid: number, dataDir: string, options: MemberOptions): Promise<Member> {
    const host = options.network.addressOf(options.machine);
    return new Member(await layOut(sid, dataDir, { host, ...PORTS }), options);
  }

  private constructor(layout: Layout, options: MemberOptions) {
    super(layout);
    this.#options = options;
  }

  get machine(): string {
    return this.#options.machine;
  }

  override get line(): string {
    return this.#options.isReconfigurable ? `${super.line};${PORTS.client}` : super.line;
  }

  get isApache(): boolean {
    return this.#options.isApache === true;
  }

  get mode(): MemberMode {
    return this.#mode;
  }

  get isRunning(): boolean {
    return this.#child !== null && !this.#child.ended;
  }

  override get state(): string {
    if (this.isRunning) return this.#mode ?? 'looks for a leader';
    return this.#child?.exitText ?? 'killed';
  }

  /** The test cannot reach the machine, so the log tells. Observers and witnesses follow, too. */
  override async probeMode(): Promise<string | null> {
    return this.#mode === null || this.#mode === 'leader' ? this.#mode : 'follower';
  }

  /** The log of all its processes. */
  get log(): string {
    return [...this.#logs, this.#child?.log ?? ''].join('\n--- started again ---\n');
  }

  /** Starts the process, by default with its previous settings. `mode` changes later. */
  async start(config: Config | undefined = this.#lastConfig): Promise<void> {
    const { network, machine, keepsConfigFile = false, env = {} } = this.#options;
    const configFile = path.join(this.dataDir, 'zoo.cfg');
    if (!keepsConfigFile || this.#lastConfig === undefined) {
      await writeFile(configFile, zooCfgOf({ dataDir: this.dataDir, ...config }));
    }
    this.#lastConfig = config;
    const command = this.isApache
      ? apacheMemberCommand(configFile)
      : [process.execPath, OKAPI_MAIN, 'server', configFile];
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    const [program = '', ...args] = network.commandOn(machine, 'env', [...variables, ...command]);
    const spawned = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    const child = new ChildHandle(spawned);
    this.#child = child;
    createInterface({ input: spawned.stdout }).on('line', (line) => {
      if (this.#child === child && !child.ended) this.#onLine(line);
    });
    spawned.on('exit', () => {
      if (this.#child === child || this.#child === null) this.#setMode(null);
    });
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    await child.kill('SIGKILL');
    this.#logs.push(child.log);
    this.#child = null;
  }

  /** Pauses the process. All its connections stay open. */
  async pause(): Promise<void> {
    await this.#child?.kill('SIGSTOP');
  }

  async resume(): Promise<void> {
    await this.#child?.kill('SIGCONT');
  }

  async stop(): Promise<void> {
    await this.#child?.end();
  }

  /**
   * Resolves when the member serves clients. Rejects if its process ends before, or if `signal` is
   * aborted.
   */
  async whenServing(signal: AbortSignal): Promise<void> {
    while (this.#mode === null) {
      if (!this.isRunning) throw new Error(`server ${this.sid} has ended: ${this.state}`);
      await once(this.events, 'mode', { signal });
    }
  }

  #onLine(line: string): void {
    if (/"msg":"(serving clients|voting without data)"/.test(line)) {
      this.#setMode((JSON.parse(line) as { readonly mode: MemberMode }).mode);
    } else if (line.includes('"msg":"looking for a leader again"')) {
      this.#setMode(null);
    } else if (this.isApache) {
      this.#onApacheLine(line);
    }
  }

  #onApacheLine(line: string): void {
    const [, state] = /QuorumPeer (LOOKING|Peer state changed: \w+ - broadcast)$/.exec(line) ?? [];
    if (state === undefined) return;
    if (state === 'LOOKING') this.#setMode(null);
    else this.#setMode(state.includes('leading') ? 'leader' : 'follower');
  }

  #setMode(mode: MemberMode): void {
    this.#mode = mode;
    this.events.emit('mode');
  }
}
