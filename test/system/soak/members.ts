import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BaseEnsemble, type Complain, layOut } from '../../support/ensemble-base.ts';
import { freePort } from '../../support/free-port.ts';
import { issue, keyStoreOf } from '../../support/pki.ts';
import type { Config } from '../../support/test-server.ts';
import { type Check, Violation } from './checks/violation.ts';
import { Member, type MemberOptions } from './member.ts';
import { type ClientTls, HOST } from './raw-connection.ts';
import type { Addresses } from './stage.ts';

export type MembersOptions = MemberOptions & {
  readonly folder: string;
  /** Further lines of each zoo.cfg. */
  readonly config: Config;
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
export class Members extends BaseEnsemble<Member> {
  readonly addresses: Addresses;
  readonly #signal: AbortSignal;

  private constructor(all: readonly Member[], config: Config, tls: ClientTls, signal: AbortSignal) {
    super(all, config);
    this.addresses = { ports: all.map(({ ports }) => ports), tls };
    this.#signal = signal;
  }

  /** Creates the directories and certificates of the members, without starting them. */
  static async make(options: MembersOptions): Promise<Members> {
    const all: Member[] = [];
    for (const sid of [1, 2, 3]) {
      const layout = await layOut(sid, path.join(options.folder, String(sid), 'data'));
      const ports = { ...layout.ports, secure: await freePort() };
      all.push(new Member({ ...layout, ports }, options));
    }
    const authority = issue({ name: 'soak', isAuthority: true });
    const keyStore = path.join(options.folder, 'server.pem');
    const trustStore = path.join(options.folder, 'authority.pem');
    await writeFile(keyStore, keyStoreOf(issue({ name: 'server', by: authority })), {
      mode: 0o600,
    });
    await writeFile(trustStore, authority.pem);
    const stores = { 'ssl.keyStore.location': keyStore, 'ssl.trustStore.location': trustStore };
    const identity = keyStoreOf(issue({ name: 'client', by: authority }));
    const tls = { ca: authority.pem, cert: identity, key: identity, servername: 'localhost' };
    return new Members(all, { ...CONFIG, ...stores, ...options.config }, tls, options.signal);
  }

  /** Starts the members that do not run, and resolves when all serve. */
  override async startAll(): Promise<void> {
    this.#signal.throwIfAborted();
    await super.startAll();
    await this.whenWhole();
  }

  /** Waits until `complain` returns null. After a long time, its complaint is a violation. */
  async until(check: Check, complain: Complain): Promise<void> {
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

  protected wait(complain: Complain): Promise<void> {
    return this.until('Progress', complain);
  }
}
