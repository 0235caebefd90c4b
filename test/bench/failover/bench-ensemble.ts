import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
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

export type BenchMember = {
  readonly id: number;
  readonly directory: string;
  /** Its lines of zoo.cfg. */
  readonly config: Readonly<Record<string, string>>;
  server: BenchServer;
};

/** Three servers of one kind on this machine. */
export class BenchEnsemble {
  readonly kind: ServerKind;
  readonly #config: Readonly<Record<string, string>>;
  readonly #members: readonly BenchMember[];

  /**
   * Starts an ensemble in `directory` and resolves when all of its members answer reads.
   *
   * @param ownSettings further lines of zoo.cfg for the first, second and third member
   */
  static async start(
    kind: ServerKind,
    directory: string,
    settings: Readonly<Record<string, string>> = {},
    ownSettings: readonly Readonly<Record<string, string>>[] = [],
  ): Promise<BenchEnsemble> {
    const config: Record<string, string> = { ...CONFIG, ...settings };
    for (const id of MEMBERS) {
      config[`server.${id}`] ??= `127.0.0.1:${await freePort()}:${await freePort()}`;
    }
    const members = await Promise.all(
      MEMBERS.map(async (id) => {
        const home = path.join(directory, String(id));
        await mkdir(path.join(home, 'data'), { recursive: true });
        await writeFile(path.join(home, 'data', 'myid'), `${id}\n`);
        const own = { ...config, ...ownSettings[id - 1] };
        return {
          id,
          directory: home,
          config: own,
          server: await BenchServer.start(kind, home, own),
        };
      }),
    );
    return new BenchEnsemble(kind, config, members);
  }

  private constructor(
    kind: ServerKind,
    config: Readonly<Record<string, string>>,
    members: readonly BenchMember[],
  ) {
    this.kind = kind;
    this.#config = config;
    this.#members = members;
  }

  get members(): readonly BenchMember[] {
    return this.#members;
  }

  get servers(): readonly BenchServer[] {
    return this.#members.map(({ server }) => server);
  }

  get ports(): readonly number[] {
    return this.#members.map(({ server }) => server.port);
  }

  /** The ports on which the members listen for each other. */
  get peerPorts(): readonly number[] {
    return MEMBERS.flatMap((id) => this.#config[`server.${id}`]!.split(':').slice(1).map(Number));
  }

  /** Returns the epoch of the leader, when both others follow it. Each election increases it. */
  async epoch(): Promise<number> {
    const { directory } = await this.#whenWhole();
    return Number(await readFile(path.join(directory, 'data/version-2/currentEpoch'), 'utf8'));
  }

  /** What all members have written, for a failure. */
  get log(): string {
    return this.#members.map(({ id, server }) => `server ${id}:\n${server.log}`).join('\n');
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
    const leader = await this.#whenWhole();
    // Leaders are rarely lost while members are joining.
    await delay(REST_MS);
    const survivors = this.ports.filter((port) => port !== leader.server.port);
    const lostMs = performance.now();
    if (fault === 'freeze') {
      process.kill(leader.server.pid, 'SIGSTOP');
      const restart = async (): Promise<void> => {
        process.kill(leader.server.pid, 'SIGCONT');
      };
      return { survivors, restart, lostMs };
    }
    await leader.server.kill('SIGKILL');
    const restart = async (): Promise<void> => {
      leader.server = await BenchServer.start(this.kind, leader.directory, leader.config);
    };
    return { survivors, restart, lostMs };
  }

  /** Returns the leader and the others when there is a leader that both others follow. */
  async whenWhole(): Promise<{
    readonly leader: BenchMember;
    readonly others: readonly BenchMember[];
  }> {
    const leader = await this.#whenWhole();
    return { leader, others: this.#members.filter((member) => member !== leader) };
  }

  /** Stops a member as a service manager does, and starts it again at the same port. */
  async restart(member: BenchMember): Promise<void> {
    const { port } = member.server;
    await member.server.stop();
    const config = { ...member.config, clientPort: `${port}` };
    member.server = await BenchServer.start(this.kind, member.directory, config);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#members.map(({ server }) => server.stop()));
  }

  async #whenWhole(): Promise<BenchMember> {
    for (;;) {
      const ended = this.#members.find(({ server }) => server.hasEnded);
      if (ended) throw new Error(`server ${ended.id} exited with ${ended.server.exitText}`);
      const modes = await Promise.all(this.#members.map(modeOf));
      const leader = this.#members[modes.indexOf('leader')];
      if (leader !== undefined && modes.filter((mode) => mode === 'follower').length === 2) {
        return leader;
      }
      await delay(100);
    }
  }
}

async function modeOf({ server }: BenchMember): Promise<string> {
  const answer = await fourLetterWord(server.port, 'srvr').catch(() => '');
  return /^Mode: (\w+)$/m.exec(answer)?.[1] ?? '';
}
