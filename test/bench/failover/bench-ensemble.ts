import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  BaseEnsemble,
  BaseMember,
  type Complain,
  type Layout,
  layOut,
} from '../../support/ensemble-base.ts';
import type { Config } from '../../support/test-server.ts';
import { BenchServer, type ServerKind } from '../at-size/servers.ts';

/**
 * What both kinds get: the timings of Apache ZooKeeper's zoo_sample.cfg, which its documentation
 * recommends.
 */
const CONFIG = { tickTime: '2000', initLimit: '10', syncLimit: '5' };
const MEMBERS = [1, 2, 3];
/** One tick. */
const REST_MS = 2000;

/** What happens to the leader: SIGKILL closes its connections, SIGSTOP keeps them open. */
export type LeaderFault = 'kill' | 'freeze';

export class BenchMember extends BaseMember {
  readonly kind: ServerKind;
  /** Its latest process, also after that has ended. */
  server!: BenchServer;

  constructor(layout: Layout, kind: ServerKind, config: Config = {}) {
    super(layout);
    this.kind = kind;
    this.config = { clientPort: `${layout.ports.client}`, ...config };
  }

  get isRunning(): boolean {
    return !this.server.hasEnded;
  }

  override get state(): string {
    return this.isRunning ? super.state : this.server.exitText;
  }

  /** Resolves when it has answered a read of `probe`. */
  async start(config: Config, probe?: string): Promise<void> {
    this.server = await BenchServer.start(this.kind, path.dirname(this.dataDir), config, probe);
  }

  stop(): Promise<void> {
    return this.server.stop();
  }

  kill(): Promise<void> {
    return this.server.kill('SIGKILL');
  }
}

/** Three servers of one kind on this machine. */
export class BenchEnsemble extends BaseEnsemble<BenchMember> {
  /**
   * Starts an ensemble in `directory` and resolves when all of its members answer reads.
   *
   * @param ownSettings further lines of zoo.cfg for the first, second and third member
   * @param quorumPorts theirs, if they must be known in advance
   */
  static async start(
    kind: ServerKind,
    directory: string,
    settings: Config = {},
    ownSettings: readonly Config[] = [],
    quorumPorts: readonly number[] = [],
  ): Promise<BenchEnsemble> {
    const members = MEMBERS.map(async (sid, at) => {
      const quorum = quorumPorts[at];
      const layout = await layOut(
        sid,
        path.join(directory, `${sid}`, 'data'),
        quorum ? { quorum } : {},
      );
      return new BenchMember(layout, kind, ownSettings[at]);
    });
    const ensemble = new BenchEnsemble(await Promise.all(members), { ...CONFIG, ...settings });
    await ensemble.startAll();
    return ensemble;
  }

  get kind(): ServerKind {
    return this.all[0]!.kind;
  }

  get servers(): readonly BenchServer[] {
    return this.all.map(({ server }) => server);
  }

  get ports(): readonly number[] {
    return this.all.map(({ ports }) => ports.client);
  }

  /** Returns the epoch of the leader, when both others follow it. Each election increases it. */
  async epoch(): Promise<number> {
    const { leader } = await this.whenWhole();
    return Number(await readFile(path.join(leader.dataDir, 'version-2/currentEpoch'), 'utf8'));
  }

  /** What all members have written, for a failure. */
  get log(): string {
    return this.all.map(({ sid, server }) => `server ${sid}:\n${server.log}`).join('\n');
  }

  /**
   * Kills or freezes the leader as soon as there is one that both others follow. Returns the ports
   * of the others, and a function that brings the leader back.
   */
  async loseLeader(fault: LeaderFault): Promise<{
    readonly survivors: readonly number[];
    readonly restart: () => Promise<void>;
    /** Time of the signal, on the clock of `performance`. */
    readonly lostMs: number;
  }> {
    const { leader, others } = await this.whenWhole();
    // Leaders are rarely lost while members are joining.
    await delay(REST_MS);
    const survivors = others.map(({ ports }) => ports.client);
    const lostMs = performance.now();
    if (fault === 'freeze') {
      process.kill(leader.server.pid, 'SIGSTOP');
      const restart = async (): Promise<void> => {
        process.kill(leader.server.pid, 'SIGCONT');
      };
      return { survivors, restart, lostMs };
    }
    await leader.kill();
    return { survivors, restart: () => this.startAll([leader.sid]), lostMs };
  }

  /** Stops a member as a service manager does, and starts it again. */
  async restart(member: BenchMember): Promise<void> {
    await member.stop();
    await this.startAll([member.sid]);
  }

  /** Has no time limit, because a large tree takes long to load. */
  protected async wait(complain: Complain): Promise<void> {
    while ((await complain()) !== null) await delay(100);
  }
}
