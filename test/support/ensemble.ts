/**
 * An ensemble of real servers on the loopback interface. Okapi and Apache ZooKeeper can run side by
 * side, or one after the other on the same data directory.
 */

import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { findApache39 } from './apache-releases.ts';
import { findApache, findDebianApache, startApache } from './apache-server.ts';
import { fourLetterWord } from './four-letter-word.ts';
import { freePort } from './free-port.ts';
import { OKAPI_MAIN, type OkapiOptions, startOkapi } from './okapi-server.ts';
import { makeTempDir, type TempDir } from './temp-dir.ts';
import type { ServerOptions, TestServer } from './test-server.ts';
import { until } from './until.ts';

/** `apache` is the newest installed version. */
export type MemberKind = 'okapi' | 'apache' | 'apache 3.8' | 'apache 3.9';

/** Finds the jars of each kind of Apache's servers. */
export const APACHE_KINDS: Readonly<Record<Exclude<MemberKind, 'okapi'>, typeof findApache>> = {
  apache: findApache,
  'apache 3.8': findDebianApache,
  'apache 3.9': findApache39,
};

export type MemberPlan = {
  readonly kind: MemberKind;
  /** Defaults to participant. */
  readonly role?: 'participant' | 'observer';
};

export type EnsembleOptions = {
  /**
   * Additional lines of every zoo.cfg. Apache ZooKeeper treats unknown keys as system properties.
   */
  readonly config?: Readonly<Record<string, string>>;
  /**
   * `-Dkey=value` options of every server, for keys that Apache ZooKeeper reads only from system
   * properties.
   */
  readonly properties?: Readonly<Record<string, string>>;
  /** Addresses in every server line. Defaults to 127.0.0.1. */
  readonly hosts?: readonly string[];
  /** Additional environment of all servers. */
  readonly env?: Readonly<Record<string, string>>;
};

export type StartOptions = {
  /** Defaults to the previous kind of the member. */
  readonly kind?: MemberKind;
  /**
   * Condition for a started member. By default, it must serve clients, for which voters need a
   * quorum.
   */
  readonly ready?: ServerOptions['ready'];
  /** Additional lines of the member's zoo.cfg, for this and later starts. */
  readonly config?: Readonly<Record<string, string>>;
  /** Sids of the servers in its zoo.cfg; by default, all. */
  readonly servers?: readonly number[];
};

type Ports = { readonly client: number; readonly quorum: number; readonly election: number };

/** Time limit for expected events, in ms. It allows for a busy machine. */
const PATIENCE_MS = 60_000;

/**
 * Long timeouts keep members from timing out while a JVM starts on the same machine. A member that
 * has ended is detected by its closed connections.
 */
const CONFIG = {
  tickTime: '500',
  initLimit: '60',
  syncLimit: '30',
  maxClientCnxns: '0',
  maxSessionTimeout: '600000',
  standaloneEnabled: 'false',
} as const;

/** A server of an ensemble. It keeps its ports and its data over restarts. */
export class EnsembleMember {
  readonly sid: number;
  readonly role: 'participant' | 'observer';
  readonly dataDir: string;
  readonly ports: Ports;
  kind: MemberKind;
  /** Main file of the version that the kind `okapi` starts. */
  main: string = OKAPI_MAIN;
  config: Readonly<Record<string, string>> = {};
  properties: Readonly<Record<string, string>> = {};
  env: Readonly<Record<string, string>> = {};
  hosts: readonly string[] = ['127.0.0.1'];
  #server: TestServer | null = null;

  constructor(sid: number, plan: MemberPlan, dataDir: string, ports: Ports) {
    this.sid = sid;
    this.kind = plan.kind;
    this.role = plan.role ?? 'participant';
    this.dataDir = dataDir;
    this.ports = ports;
  }

  /** Client address, as `host:port`. */
  get address(): string {
    return `127.0.0.1:${this.ports.client}`;
  }

  get isRunning(): boolean {
    return this.#server !== null;
  }

  /** The running process. */
  get server(): TestServer {
    assert(this.#server !== null, `server ${this.sid} does not run`);
    return this.#server;
  }

  /** The member's server line in zoo.cfg. */
  get line(): string {
    const { quorum, election } = this.ports;
    const addresses = this.hosts.map((host) => `${host}:${quorum}:${election}`);
    return `${addresses.join('|')}:${this.role}`;
  }

  /** @param config all settings of the zoo.cfg */
  async start(
    config: Readonly<Record<string, string>>,
    ready: ServerOptions['ready'] = 'serving',
  ): Promise<TestServer> {
    assert(this.#server === null, `server ${this.sid} runs already`);
    const options: OkapiOptions = {
      main: this.main,
      env: this.env,
      dataDir: this.dataDir,
      port: this.ports.client,
      readyTimeoutMs: PATIENCE_MS,
      ready,
      config,
    };
    this.#server = await startKind(this.kind, options, this.properties);
    return this.#server;
  }

  /** Sends a signal to the process, and waits until it has ended. */
  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const server = this.#server;
    if (server === null) return;
    await server.kill(signal);
    this.#server = null;
    await server.stop();
  }

  /** Returns a value of `mntr`; undefined if it is missing. */
  async figure(name: string): Promise<string | undefined> {
    const text = await fourLetterWord(this.ports.client, 'mntr').catch(() => '');
    return new RegExp(`^${name}\t(.*)$`, 'm').exec(text)?.[1];
  }

  /** Resolves when `/readyz` of an Okapi member succeeds. */
  async untilReady(): Promise<void> {
    await this.#untilReadyz(200, /./);
  }

  /** Resolves with the reply of `/readyz` when that fails for the reason `why`. */
  untilNotReady(why: RegExp): Promise<string> {
    return this.#untilReadyz(503, why);
  }

  async #untilReadyz(status: number, what: RegExp): Promise<string> {
    let text = '';
    await until(
      async () => {
        try {
          const reply = await fetch(`http://${this.address}/readyz`);
          text = await reply.text();
          return reply.status === status && what.test(text);
        } catch (error) {
          // A server closes its connections when it has loaded its data.
          text = String(error);
          return false;
        }
      },
      () => `/readyz of server ${this.sid} is not ${status} with ${what}: ${text}`,
    );
    return text;
  }

  /** Resolves when the log, starting at the character `from`, matches `what`. */
  async untilLogged(what: RegExp, from = 0): Promise<void> {
    await until(
      () => what.test(this.server.log().slice(from)),
      () => `${what} is not in the log of server ${this.sid}:\n${this.server.log().slice(from)}`,
    );
  }
}

function startKind(
  kind: MemberKind,
  options: ServerOptions,
  properties: Readonly<Record<string, string>>,
): Promise<TestServer> {
  if (kind === 'okapi') return startOkapi({ ...options, properties });
  return startApache({
    ...options,
    javaProperties: properties,
    installation: APACHE_KINDS[kind](),
  });
}

export class Ensemble {
  readonly members: ReadonlyMap<number, EnsembleMember>;
  readonly #temp: TempDir;
  readonly #config: Readonly<Record<string, string>>;

  private constructor(
    temp: TempDir,
    members: ReadonlyMap<number, EnsembleMember>,
    config: Readonly<Record<string, string>>,
  ) {
    this.#temp = temp;
    this.members = members;
    this.#config = config;
  }

  /**
   * Creates the directories of an ensemble without starting it.
   * @param plans by sid
   */
  static async make(
    plans: Readonly<Record<number, MemberPlan>>,
    options: EnsembleOptions = {},
  ): Promise<Ensemble> {
    const temp = await makeTempDir('ensemble');
    const members = new Map<number, EnsembleMember>();
    for (const [key, plan] of Object.entries(plans)) {
      const dataDir = path.join(temp.path, key);
      await mkdir(dataDir);
      await writeFile(path.join(dataDir, 'myid'), `${key}\n`);
      const ports = {
        client: await freePort(),
        quorum: await freePort(),
        election: await freePort(),
      };
      const sid = Number(key);
      const member = new EnsembleMember(sid, plan, dataDir, ports);
      member.env = options.env ?? {};
      member.properties = options.properties ?? {};
      if (options.hosts !== undefined) member.hosts = options.hosts;
      members.set(sid, member);
    }
    return new Ensemble(temp, members, { ...CONFIG, ...options.config });
  }

  member(sid: number): EnsembleMember {
    const member = this.members.get(sid);
    assert(member !== undefined, `there is no server ${sid}`);
    return member;
  }

  get running(): readonly EnsembleMember[] {
    return [...this.members.values()].filter(({ isRunning }) => isRunning);
  }

  /** Connect string with all servers. */
  get connectString(): string {
    return [...this.members.values()].map(({ address }) => address).join();
  }

  /** Starts a member on its existing data, and resolves when it is ready. */
  async start(sid: number, options: StartOptions = {}): Promise<EnsembleMember> {
    const member = this.member(sid);
    if (options.kind !== undefined) member.kind = options.kind;
    if (options.config !== undefined) member.config = options.config;
    await member.start({ ...this.configOf(sid, options.servers) }, options.ready);
    return member;
  }

  /** Returns the settings of a member, without those that every test server has. */
  configOf(
    sid: number,
    servers: readonly number[] = [...this.members.keys()],
  ): Readonly<Record<string, string>> {
    const member = this.member(sid);
    const lines = servers.map((each) => [`server.${each}`, this.member(each).line]);
    const own = member.role === 'observer' ? { peerType: 'observer' } : {};
    return { ...this.#config, ...member.config, ...own, ...Object.fromEntries(lines) };
  }

  /**
   * Starts members concurrently. Among voters with the same history, the one with the largest sid
   * becomes leader if it runs when a quorum is reached. To choose the leader, first start it with
   * only enough other voters for a quorum, and start the rest later.
   */
  async startAll(sids: readonly number[] = [...this.members.keys()]): Promise<void> {
    await Promise.all(sids.map((sid) => this.start(sid)));
  }

  /** Stops all running members. */
  async endAll(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    await Promise.all(this.running.map((member) => member.end(signal)));
  }

  /** Resolves with the leader when there is one. */
  async leader(): Promise<EnsembleMember> {
    let leader: EnsembleMember | undefined;
    await until(
      async () => {
        for (const member of this.running) {
          if ((await member.figure('zk_server_state')) === 'leader') leader = member;
        }
        return leader !== undefined;
      },
      () => 'nobody leads',
    );
    return leader ?? assert.fail();
  }

  /** Stops all members and removes their data. */
  async remove(): Promise<void> {
    await this.endAll('SIGKILL');
    await this.#temp.remove();
  }
}

/** Returns the epochs on the disk of a member. */
export async function epochsOf(member: EnsembleMember): Promise<readonly string[]> {
  const names = ['acceptedEpoch', 'currentEpoch'];
  const files = names.map((name) => path.join(member.dataDir, 'version-2', name));
  const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')));
  return texts.map((text) => text.trim());
}
