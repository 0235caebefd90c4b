/**
 * Records what servers of Apache ZooKeeper say to each other on the quorum port: see README.md.
 *
 * Three servers, of which 3 leads; server 1 reaches the quorum port of 3 through a proxy.
 */
import assert from 'node:assert/strict';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { connect } from '../../../../client/io/connect.ts';
import type { OkapiClient } from '../../../../client/okapi-client.ts';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import { logFileOf } from '../../../unit/storage/txn-log-fixtures.ts';
import { startApache } from '../../apache-server.ts';
import { freePort } from '../../free-port.ts';
import { makeTempDir } from '../../temp-dir.ts';
import type { TestServer } from '../../test-server.ts';
import { CONVERSATIONS_FILE, type Conversation } from './conversations.ts';
import { RecordingProxy } from './recording-proxy.ts';

const SIDS = [1, 2, 3] as const;
type Sid = (typeof SIDS)[number];
const LEARNER: Sid = 1;
const LEADER: Sid = 3;

class Ensemble {
  readonly #ports = new Map<Sid, { quorum: number; election: number; client: number }>();
  readonly #servers = new Map<Sid, TestServer>();
  readonly #folder: string;
  readonly conversations: Conversation[] = [];
  proxy: RecordingProxy | null = null;
  #proxyPort = 0;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async prepare(): Promise<void> {
    for (const sid of SIDS) {
      const [quorum, election, client] = [await freePort(), await freePort(), await freePort()];
      this.#ports.set(sid, { quorum, election, client });
      await this.writeMyid(sid);
    }
    this.#proxyPort = await freePort();
    this.proxy = await RecordingProxy.start(this.#portsOf(LEADER).quorum, this.#proxyPort);
  }

  dataDir(sid: Sid): string {
    return path.join(this.#folder, String(sid));
  }

  async writeMyid(sid: Sid): Promise<void> {
    await mkdir(this.dataDir(sid), { recursive: true });
    await writeFile(path.join(this.dataDir(sid), 'myid'), String(sid));
  }

  async start(sid: Sid, role: 'participant' | 'observer' = 'participant'): Promise<void> {
    const lines = SIDS.map((other): [string, string] => {
      const { quorum, election } = this.#portsOf(other);
      // Server 1 alone goes through the proxy; the others have the leader's own port.
      const port = sid === LEARNER && other === LEADER ? this.#proxyPort : quorum;
      const suffix = role === 'observer' && other === LEARNER ? ':observer' : '';
      return [`server.${other}`, `127.0.0.1:${port}:${election}${suffix}`];
    });
    const config = {
      ...Object.fromEntries(lines),
      tickTime: '500',
      initLimit: '20',
      syncLimit: '10',
      ...(role === 'observer' && sid === LEARNER ? { peerType: 'observer' } : {}),
    };
    const { client } = this.#portsOf(sid);
    const server = await startApache({ config, dataDir: this.dataDir(sid), port: client });
    this.#servers.set(sid, server);
  }

  async stop(sid: Sid): Promise<void> {
    await this.#servers.get(sid)?.kill('SIGKILL');
    await this.#servers.get(sid)?.stop();
    this.#servers.delete(sid);
  }

  client(sid: Sid): Promise<OkapiClient> {
    return connect({ servers: `127.0.0.1:${this.#portsOf(sid).client}`, sessionTimeoutMs: 10_000 });
  }

  address(sid: Sid): string {
    return `127.0.0.1:${this.#portsOf(sid).client}`;
  }

  /** Starts server 1, lets `talk` happen, kills it, and keeps what was said. */
  async record(
    name: string,
    talk: () => Promise<void>,
    role: 'participant' | 'observer' = 'participant',
  ): Promise<void> {
    const { proxy } = this;
    assert(proxy !== null);
    const before = proxy.connectionCount;
    await this.start(LEARNER, role);
    await talk();
    await this.stop(LEARNER);
    assert.equal(proxy.connectionCount, before + 1, `${name}: one connection`);
    this.conversations.push({ name, chunks: [...proxy.newest] });
    process.stdout.write(`${name}: ${proxy.newest.length} turns\n`);
  }

  async stopAll(): Promise<void> {
    for (const sid of [...this.#servers.keys()]) await this.stop(sid);
    await this.proxy?.stop();
  }

  #portsOf(sid: Sid): { quorum: number; election: number; client: number } {
    const ports = this.#ports.get(sid);
    assert(ports !== undefined);
    return ports;
  }
}

/** Resolves when the learner has answered so many more PINGs. */
async function untilPings(proxy: RecordingProxy, count: number): Promise<void> {
  const isPing = /^0{7}5/;
  const answers = (): number =>
    proxy.newest.filter(({ from, hex }) => from === 'learner' && isPing.test(hex)).length;
  const least = answers() + count;
  await proxy.until(() => answers() >= least);
}

/** Server 1 gets a txn that nobody else has: a setData that follows its last zxid. */
async function addUncommitted(dataDir: string, zxid: { hi: number; lo: number }): Promise<void> {
  const text = Buffer.from('/a');
  const txn = Buffer.alloc(32 + 4 + text.length + 4 + 1 + 4);
  txn.writeInt32BE(zxid.hi, 12);
  txn.writeInt32BE(zxid.lo, 16);
  txn.writeInt32BE(5, 28);
  txn.writeInt32BE(text.length, 32);
  text.copy(txn, 36);
  txn.writeInt32BE(1, 36 + text.length);
  txn.write('x', 40 + text.length);
  txn.writeInt32BE(99, 41 + text.length);
  const name = `log.${zxid.hi.toString(16)}${zxid.lo.toString(16).padStart(8, '0')}`;
  await writeFile(path.join(dataDir, 'version-2', name), logFileOf([txn]));
}

async function record(ensemble: Ensemble): Promise<void> {
  await ensemble.prepare();
  const { proxy } = ensemble;
  assert(proxy !== null);
  // Two of three make the leader; whoever comes later follows it.
  await Promise.all([ensemble.start(2), ensemble.start(LEADER)]);

  await ensemble.record(
    'a follower joins before there is a txn; requests, sync, a session that moves',
    async () => {
      const here = await ensemble.client(LEARNER);
      await here.create('/a', Buffer.from('one'));
      await here.setData('/a', Buffer.from('two'), 0);
      await here.create('/e', null, { mode: CreateMode.EPHEMERAL });
      await here.transaction().check('/a', 1).setData('/a', Buffer.from('three')).commit();
      await here.setData('/none', Buffer.from('x')).catch(() => undefined);
      await here.sync('/a');
      await here.addAuth('digest', Buffer.from('ann:secret'));
      await here.create('/by-ann', Buffer.from('x'));
      const there = await ensemble.client(2);
      await there.create('/from-2', null);
      const { session } = there;
      assert(session !== null);
      const moved = await connect({
        servers: ensemble.address(LEARNER),
        sessionTimeoutMs: 10_000,
        resume: session,
      });
      await moved.create('/moved', null);
      await untilPings(proxy, 3);
      await here.close();
      await moved.close();
    },
  );

  const leaderClient = await ensemble.client(LEADER);
  for (let i = 0; i < 5; i++) await leaderClient.create(`/while-away-${i}`, Buffer.from('x'));
  await ensemble.record('a follower is a few txns behind: DIFF', () => untilPings(proxy, 1));

  const last = await leaderClient.exists('/while-away-4');
  assert(last !== null);
  const { hi, lo } = (await leaderClient.setData('/while-away-4', Buffer.from('y'))).mzxid;
  await ensemble.record('a follower is one txn behind: DIFF', () => untilPings(proxy, 1));
  await addUncommitted(ensemble.dataDir(LEARNER), { hi, lo: lo + 1 });
  await ensemble.record('a follower has a txn that nobody else has: TRUNC', async () => {
    await leaderClient.create('/after-trunc', null);
    await untilPings(proxy, 1);
  });

  await rm(ensemble.dataDir(LEARNER), { recursive: true });
  await ensemble.writeMyid(LEARNER);
  await ensemble.record('a follower without data: SNAP', async () => {
    await leaderClient.create('/after-snap', null);
    await untilPings(proxy, 1);
  });

  await rm(ensemble.dataDir(LEARNER), { recursive: true });
  await ensemble.writeMyid(LEARNER);
  await ensemble.record(
    'an observer without data: SNAP, then INFORM',
    async () => {
      const here = await ensemble.client(LEARNER);
      await here.create('/from-the-observer', Buffer.from('x'));
      await leaderClient.delete('/after-snap');
      await untilPings(proxy, 1);
      await here.close();
    },
    'observer',
  );
  await leaderClient.create('/while-the-observer-was-away', null);
  await ensemble.record(
    'an observer is a few txns behind: DIFF',
    () => untilPings(proxy, 1),
    'observer',
  );
  await leaderClient.close();
}

const folder = await makeTempDir('quorum-vectors');
const ensemble = new Ensemble(folder.path);
try {
  await record(ensemble);
  const lines = ensemble.conversations.map((conversation) => `${JSON.stringify(conversation)}\n`);
  await writeFile(CONVERSATIONS_FILE, lines.join(''));
} finally {
  await ensemble.stopAll();
  await folder.remove();
}
