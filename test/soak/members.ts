import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { freePort } from '../support/free-port.ts';
import { issue, keyStoreOf } from '../support/pki.ts';
import { type Check, Violation } from './checks/violation.ts';
import { Member, type MemberOptions, type MemberPorts } from './member.ts';
import { HOST } from './raw-connection.ts';
import type { Addresses } from './stage.ts';

export type MembersOptions = Pick<
  MemberOptions,
  'program' | 'wrap' | 'expectedErrors' | 'onViolation'
> & {
  readonly folder: string;
  /** Further lines of each zoo.cfg. */
  readonly config: Readonly<Record<string, string>>;
  /** Ends all waits. */
  readonly signal: AbortSignal;
};

/** Time for anything that must happen in the end. It allows for a very busy machine. */
export const PATIENCE_MS = 120_000;
const PROBE_INTERVAL_MS = 100;

/** Other limits on connections keep their defaults, because they are a part of what is tested. */
const CONFIG = {
  tickTime: '1000',
  initLimit: '60',
  syncLimit: '15',
  maxSessionTimeout: '120000',
  // It bounds the connections of a flood that only the system knows.
  clientPortListenBacklog: '256',
  clientPortAddress: HOST,
  secureClientPortAddress: HOST,
  'admin.enableServer': 'false',
  '4lw.commands.whitelist': '*',
  'clickhouse.enabled': 'true',
  // A run of hours must fit a small disk.
  'history.retainSizeInKb': '262144',
  snapSizeLimitInKb: '262144',
} as const;

/** The three servers of the busy ensemble. */
export class Members {
  readonly all: readonly Member[];
  readonly addresses: Addresses;
  readonly #signal: AbortSignal;

  private constructor(all: readonly Member[], addresses: Addresses, signal: AbortSignal) {
    this.all = all;
    this.addresses = addresses;
    this.#signal = signal;
  }

  /** Writes the files of the members, without starting them. */
  static async make(options: MembersOptions): Promise<Members> {
    const ports: MemberPorts[] = [];
    while (ports.length < 3) {
      const [client, secure] = [await freePort(), await freePort()];
      ports.push({ client, secure, quorum: await freePort(), election: await freePort() });
    }
    const authority = issue({ name: 'soak', isAuthority: true });
    const keyStore = path.join(options.folder, 'server.pem');
    const trustStore = path.join(options.folder, 'authority.pem');
    await writeFile(keyStore, keyStoreOf(issue({ name: 'server', by: authority })), {
      mode: 0o600,
    });
    await writeFile(trustStore, authority.pem);
    const lines = ports.map((it, at) => [
      `server.${at + 1}`,
      `${HOST}:${it.quorum}:${it.election}`,
    ]);

    const all: Member[] = [];
    for (const own of ports) {
      const sid = all.length + 1;
      const folder = path.join(options.folder, String(sid));
      const member = new Member({ ...options, sid, ports: own, folder });
      const config = {
        ...CONFIG,
        ...Object.fromEntries(lines),
        dataDir: member.dataDir,
        clientPort: own.client,
        secureClientPort: own.secure,
        'ssl.keyStore.location': keyStore,
        'ssl.trustStore.location': trustStore,
        ...options.config,
      };
      await mkdir(member.dataDir, { recursive: true });
      await writeFile(path.join(member.dataDir, 'myid'), `${sid}\n`);
      const text = Object.entries(config).map(([key, value]) => `${key}=${value}\n`);
      await writeFile(path.join(folder, 'zoo.cfg'), text.join(''));
      all.push(member);
    }
    const identity = keyStoreOf(issue({ name: 'client', by: authority }));
    const tls = { ca: authority.pem, cert: identity, key: identity, servername: 'localhost' };
    return new Members(all, { ports, tls }, options.signal);
  }

  /** Resolves with the leader when there is one. */
  async leader(): Promise<Member> {
    let leader: Member | undefined;
    await this.until('Progress', async () => {
      const roles = await this.#roles();
      leader = this.all[roles.indexOf('leader')];
      return roles.filter((role) => role === 'leader').length === 1
        ? null
        : `the roles are ${roles}`;
    });
    return leader!;
  }

  /** Starts the members that do not run, and resolves when all serve. */
  async startAll(): Promise<void> {
    this.#signal.throwIfAborted();
    for (const member of this.all) member.start();
    await this.until('Progress', async () => {
      const roles = (await this.#roles()).join();
      return roles.split(',').sort().join() === 'follower,follower,leader'
        ? null
        : `the roles are ${roles}`;
    });
  }

  /** Waits until `complain` returns null. After a long time, its complaint is a violation. */
  async until(check: Check, complain: () => Promise<string | null> | string | null): Promise<void> {
    const deadlineMs = performance.now() + PATIENCE_MS;
    for (;;) {
      this.#signal.throwIfAborted();
      const isLate = performance.now() > deadlineMs;
      const complaint = await complain();
      if (complaint === null) return;
      if (isLate) throw new Violation(check, `after ${PATIENCE_MS / 1000} s, ${complaint}`);
      await delay(PROBE_INTERVAL_MS);
    }
  }

  #roles(): Promise<string[]> {
    return Promise.all(
      this.all.map(async (member) => (await member.figures()).get('zk_server_state') ?? 'none'),
    );
  }
}
