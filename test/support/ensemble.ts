/**
 * An ensemble of real servers on the loopback interface. Okapi and Apache ZooKeeper can run side by
 * side, or one after the other on the same data directory.
 */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { findApache39 } from './apache-releases.ts';
import { findApache, findDebianApache, startApache } from './apache-server.ts';
import { BaseEnsemble, BaseMember, type Complain, type Layout, layOut } from './ensemble-base.ts';
import { fourLetterWord } from './four-letter-word.ts';
import { OKAPI_MAIN, type OkapiOptions, startOkapi } from './okapi-server.ts';
import { makeTempDir, type TempDir } from './temp-dir.ts';
import type { Config, ServerOptions, TestServer } from './test-server.ts';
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

export class EnsembleMember extends BaseMember {
  readonly role: 'participant' | 'observer';
  kind: MemberKind;
  /** Main file of the version that the kind `okapi` starts. */
  main: string = OKAPI_MAIN;
  properties: Readonly<Record<string, string>> = {};
  env: Readonly<Record<string, string>> = {};
  hosts: readonly string[] = ['127.0.0.1'];
  #server: TestServer | null = null;

  constructor(layout: Layout, plan: MemberPlan) {
    super(layout);
    this.kind = plan.kind;
    this.role = plan.role ?? 'participant';
  }

  get isRunning(): boolean {
    return this.#server !== null;
  }

  /** The running process. */
  get server(): TestServer {
    assert(this.#server !== null, `server ${this.sid} does not run`);
    return this.#server;
  }

  override get line(): string {
    const { quorum, election } = this.ports;
    const addresses = this.hosts.map((host) => `${host}:${quorum}:${election}`);
    return `${addresses.join('|')}:${this.role}`;
  }

  /** @param config all settings of the zoo.cfg */
  async start(config: Config, ready: ServerOptions['ready'] = 'serving'): Promise<TestServer> {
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

  stop(): Promise<void> {
    return this.end('SIGTERM');
  }

  kill(): Promise<void> {
    return this.end('SIGKILL');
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

export class Ensemble extends BaseEnsemble<EnsembleMember> {
  readonly members: ReadonlyMap<number, EnsembleMember>;
  readonly #temp: TempDir;

  private constructor(temp: TempDir, all: readonly EnsembleMember[], config: Config) {
    super(all, config);
    this.#temp = temp;
    this.members = new Map(all.map((member) => [member.sid, member]));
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
    const members: EnsembleMember[] = [];
    for (const [key, plan] of Object.entries(plans)) {
      const member = new EnsembleMember(await layOut(Number(key), path.join(temp.path, key)), plan);
      member.env = options.env ?? {};
      member.properties = options.properties ?? {};
      if (options.hosts !== undefined) member.hosts = options.hosts;
      members.push(member);
    }
    return new Ensemble(temp, members, { ...CONFIG, ...options.config });
  }

  /** Starts a member on its existing data, and resolves when it is ready. */
  async start(sid: number, options: StartOptions = {}): Promise<EnsembleMember> {
    const member = this.member(sid);
    if (options.kind !== undefined) member.kind = options.kind;
    if (options.config !== undefined) member.config = options.config;
    await member.start({ ...this.configOf(sid, options.servers) }, options.ready);
    return member;
  }

  override configOf(sid: number, servers?: readonly number[]): Config {
    const isObserver = this.member(sid).role === 'observer';
    return { ...super.configOf(sid, servers), ...(isObserver && { peerType: 'observer' }) };
  }

  protected async wait(complain: Complain): Promise<void> {
    let complaint: string | null = null;
    await until(
      async () => {
        complaint = await complain();
        return complaint === null;
      },
      () => `${complaint}`,
    );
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
