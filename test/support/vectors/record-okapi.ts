/**
 * Records what a version of Okapi stores, what its servers answered, and its interface: see
 * okapi/README.md.
 *
 *     OKAPI_MAIN=<built copy of that version>/dist/cli/main.js node dist/test/support/vectors/record-okapi.js [name]
 *
 * The name is that of the folder; by default, the number of the version.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { CreateMode, connect } from '../../../client/index.ts';
import { requestPath } from '../../../vip/lease/lease-paths.ts';
import { DIGEST_USER } from '../../../vip/lease/node-owner.ts';
import { create, openAsSuper, setData } from '../../compat/takeover/requests.ts';
import { readServerState } from '../../compat/takeover/server-state.ts';
import { ChildHandle } from '../child-handle.ts';
import { Ensemble } from '../ensemble.ts';
import { freePort } from '../free-port.ts';
import { OKAPI_MAIN, startOkapi } from '../okapi-server.ts';
import { SUPER_DIGEST } from '../targets.ts';
import { makeTempDir } from '../temp-dir.ts';
import type { TestServer } from '../test-server.ts';
import { until } from '../until.ts';
import { WireSession } from '../wire-client.ts';
import { fillServer, toRecord } from './fill-server.ts';
import { holdLease, LEASE_PASSWORD, NAMED_LEASES } from './lease-holder.ts';
import { authorsIn, historyOf, OKAPI_VECTORS } from './okapi-vectors.ts';
import { type Facts, formatFacts, loadFrom, readInterface } from './public-interface.ts';
import { readMetrics, useServer } from './server-metrics.ts';
import { type EnsembleRecord, startStored, untilMode } from './stored-ensemble.ts';
import { continueDelays, continueRecipes, leaveDelays, leaveRecipes } from './stored-recipes.ts';

/** Checkpoints often, and logs that are not extended by much. */
const CONFIG = { snapCount: '20', preAllocSize: '16', maxSessionTimeout: '600000' };
const PROPERTIES = {
  'zookeeper.extendedTypesEnabled': 'true',
  'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
};

const dist = path.resolve(OKAPI_MAIN, '../..');
const run = promisify(execFile);
const version = await okapi('version').then((text) => /okapi ([\d.]+)/.exec(text)?.[1] ?? '?');
// Some files name the directory in which they were written.
const work = await makeTempDir('vectors');
const target = path.join(work.path, version);
await recordStandalone('SIGTERM', 'stopped');
await recordStandalone('SIGKILL', 'killed');
await recordSaved();
await recordMember();
await recordEnsemble();
await recordRepair();
await recordLongBackup();
await okapi('restore', path.join(target, 'backup'), path.join(target, 'restored'));
await recordAlone();
await recordNamedLeases();
await recordAuthors();
await recordRecipes();
await recordAuthority();
await recordInterface();
const destination = path.join(OKAPI_VECTORS, process.argv[2] ?? version);
await rm(destination, { recursive: true, force: true });
await cp(target, destination, { recursive: true });
await work.remove();

async function okapi(...args: string[]): Promise<string> {
  return (await run(process.execPath, [OKAPI_MAIN, ...args])).stdout;
}

/**
 * A server that was stopped or killed; the one that was stopped has been backed up twice before.
 */
async function recordStandalone(signal: 'SIGTERM' | 'SIGKILL', name: string): Promise<void> {
  const temp = await makeTempDir('vectors');
  const dataDir = path.join(temp.path, 'data');
  const server = await startOkapi({ dataDir, config: CONFIG, properties: PROPERTIES });
  try {
    const sessions = await fillServer(server, { isNew: true });
    if (signal === 'SIGTERM') {
      await backUp(server, sessions);
      const login = ['--server', `127.0.0.1:${server.port}`, '--auth', 'digest:super:test'];
      await writeFile(path.join(target, 'export.jsonl'), await okapi('export', '/a', ...login));
    }
    await writeMore(server, 30);
    await until(
      () => server.log().includes('wrote a checkpoint'),
      () => server.log(),
    );
    await writeMore(server, 2);
    await keep(server, sessions, name);
    await server.kill(signal);
    await cp(dataDir, path.join(target, name), { recursive: true });
  } finally {
    await server.stop();
    await temp.remove();
  }
}

/** Runs a backup twice, and writes down what the server had at its end. */
async function backUp(server: TestServer, sessions: readonly WireSession[]): Promise<void> {
  const folder = path.join(target, 'backup');
  for (const count of [10, 15]) {
    await writeMore(server, count);
    const text = await okapi('backup', server.dataDir, folder, '--json');
    const zxid = /"newestZxid":"0x([0-9a-f]+)"/.exec(text)?.[1];
    assert(zxid !== undefined, text);
    await keep(server, sessions, `backup-${zxid}`);
  }
}

/** A directory of `okapi snapshot save`, and an export of znodes of all kinds with counters. */
async function recordSaved(): Promise<void> {
  const admin = { 'admin.enableServer': 'true', 'admin.serverPort': String(await freePort()) };
  const server = await startOkapi({ config: { ...CONFIG, ...admin }, properties: PROPERTIES });
  try {
    const servers = `127.0.0.1:${server.port}`;
    const sessions = await fillServer(server, { isNew: true });
    const client = await connect(servers);
    await client.create('/counted', 'first');
    for (const value of ['second', 'third']) await client.setData('/counted', value);
    const addChild = () =>
      client.create('/counted/n-', '', { mode: CreateMode.PERSISTENT_SEQUENTIAL });
    for (let i = 0; i < 5; i++) await client.delete(await addChild());
    await addChild();
    await client.create('/counted/container', null, { mode: CreateMode.CONTAINER });
    await client.create('/counted/container/child', null);
    await client.create('/counted/ttl', null, {
      mode: CreateMode.PERSISTENT_WITH_TTL,
      ttlMs: 1e12,
    });
    await client.close();
    const login = ['--server', servers, '--auth', 'digest:super:test'];
    const exported = await okapi('export', '/counted', ...login);
    await writeFile(path.join(target, 'export-counters.jsonl'), exported);
    await okapi('snapshot', 'save', path.join(target, 'saved'), ...login);
    await keep(server, sessions, 'saved');
  } finally {
    await server.stop();
  }
}

/** A follower that has received a snapshot of its leader, and txns behind it. */
async function recordMember(): Promise<void> {
  const kind = 'okapi' as const;
  const ensemble = await Ensemble.make(
    { 1: { kind }, 2: { kind }, 3: { kind } },
    { config: { ...CONFIG, forceSnapshotSync: 'true' }, properties: PROPERTIES },
  );
  try {
    await ensemble.startAll([1, 2]);
    const leader = await ensemble.leader();
    const sessions = await fillServer(leader.server, { isNew: true });
    const member = await ensemble.start(3);
    await writeMore(member.server, 12);
    await keep(member.server, sessions, 'member');
    await member.end('SIGTERM');
    await cp(member.dataDir, path.join(target, 'member'), { recursive: true });
  } finally {
    await ensemble.remove();
  }
}

/**
 * Two servers with data and a witness, with their configuration files, after a change of the
 * members. The witness has acknowledged writes. The tree has a lease of `okapi vip`.
 */
async function recordEnsemble(): Promise<void> {
  const temp = await makeTempDir('vectors');
  const root = temp.path;
  const ports = await Promise.all([1, 2, 3, 4].map(() => Promise.all([1, 2, 3].map(freePort))));
  const portOf = (sid: number): number => ports[sid - 1]![0]!;
  const lineOf = (sid: number, role = 'participant'): string =>
    `server.${sid}=127.0.0.1:${ports[sid - 1]!.slice(1).join(':')}:${role};127.0.0.1:${portOf(sid)}`;
  const keys = { ...CONFIG, initLimit: 30, syncLimit: 10, reconfigEnabled: true, witness: 3 };
  for (const sid of [1, 2, 3]) {
    const dataDir = path.join(root, String(sid), 'data');
    await mkdir(dataDir, { recursive: true });
    await writeFile(path.join(dataDir, 'myid'), `${sid}\n`);
    const lines = Object.entries({ ...keys, dataDir }).map(([key, value]) => `${key}=${value}`);
    const text = [...lines, 'maxClientCnxns=0', lineOf(1), lineOf(2), lineOf(3), ''].join('\n');
    await writeFile(path.join(root, String(sid), 'zoo.cfg'), text);
  }
  const servers = [1, 2, 3].map((sid) => startStored(root, sid));
  const whenServing = (sid: number, mode = /./) => untilMode(servers[sid - 1]!, portOf(sid), mode);
  try {
    for (const sid of [1, 2, 3]) await whenServing(sid);
    const first = { host: '127.0.0.1', port: portOf(1) } as const;
    const sessions = await fillServer(first, { isNew: true });
    const client = await connect(`127.0.0.1:${first.port}`);
    await client.addAuth('digest', 'super:test');
    const { data: config } = await client.reconfig({ joining: lineOf(4, 'observer') });
    await client.close();
    await servers[1]!.kill('SIGKILL');
    await whenServing(1, /leader/);
    await writeMore(first, 12);
    await holdLease(dist, { name: 'old', servers: `127.0.0.1:${first.port}` });
    const state = toRecord(await readServerState(first), sessions);
    const record: EnsembleRecord = { root, ports, config: String(config), ...state };
    await writeFile(path.join(target, 'ensemble.json'), `${JSON.stringify(record, null, 1)}\n`);
    await servers[0]!.kill('SIGTERM');
    await servers[2]!.kill('SIGKILL');
    await cp(root, path.join(target, 'ensemble'), { recursive: true });
  } finally {
    await Promise.all(servers.map((server) => server.end()));
    await temp.remove();
  }
}

/**
 * A member before and after its repair, and a backup of another member that has changed its owner.
 * Sessions have moved between the members, so the logs have fences.
 */
async function recordRepair(): Promise<void> {
  const kind = 'okapi' as const;
  const ensemble = await Ensemble.make(
    { 1: { kind }, 2: { kind }, 3: { kind } },
    { config: { ...CONFIG, snapCount: '100000' }, properties: PROPERTIES },
  );
  const [one, two] = [ensemble.member(1), ensemble.member(2)];
  try {
    await ensemble.startAll();
    const sessions = await fillServer(one.server, { isNew: true });
    const moveSessions = async (): Promise<void> => {
      for (const { identity } of sessions) {
        (await WireSession.open(two.server, identity)).disconnect();
      }
    };
    await moveSessions();
    for (const [i, owner] of ['first', 'second'].entries()) {
      await writeMore(one.server, 3 + i);
      const args = [OKAPI_MAIN, 'backup', one.dataDir, path.join(target, 'owned-backup')];
      await run(process.execPath, args, { env: { ...process.env, OKAPI_BACKUP_OWNER: owner } });
    }
    await keep(one.server, sessions, 'owned-backup');

    await two.end('SIGTERM');
    await ensemble.endAll();
    const snapDir = path.join(two.dataDir, 'version-2');
    await writeFile(path.join(snapDir, 'currentEpoch'), 'damaged');
    await ensemble.start(2, { ready: 'answering' });
    await until(
      async () => (await readFile(path.join(snapDir, 'repairs')).catch(() => '')).length > 0,
      () => two.server.log(),
    );
    await two.end('SIGTERM');
    await cp(two.dataDir, path.join(target, 'repairing'), { recursive: true });

    await ensemble.startAll();
    await moveSessions();
    await writeMore(two.server, 5);
    await keep(two.server, sessions, 'repaired');
    await two.end('SIGTERM');
    await cp(two.dataDir, path.join(target, 'repaired'), { recursive: true });
  } finally {
    await ensemble.remove();
  }
}

/** A backup with index pages, whose continuous job was killed while it held the lock. */
async function recordLongBackup(): Promise<void> {
  const server = await startOkapi({
    config: { ...CONFIG, snapCount: '4', 'admin.snapshot.enabled': 'true' },
    properties: PROPERTIES,
  });
  const folder = path.join(target, 'long-backup');
  try {
    const sessions = await fillServer(server, { isNew: true });
    const hasPages = async (): Promise<boolean> =>
      (await readdir(folder, { recursive: true })).some((it) => it.includes('index.'));
    let count = 0;
    do {
      await writeMore(server, 20, `/run-${count++}`);
      await okapi('backup', server.dataDir, folder);
    } while (!(await hasPages()));
    await writeMore(server, 2);
    await keep(server, sessions, 'long-backup');
    // A job that reads a directory holds the lock only during its runs.
    const source = ['--server', `127.0.0.1:${server.port}`, '--auth', 'digest:super:test'];
    const args = [OKAPI_MAIN, 'backup', folder, ...source, '--every', '1', '--json'];
    const job = new ChildHandle(spawn(process.execPath, args, { stdio: 'pipe' }));
    await job.untilLog(/newestZxid/);
    await job.kill('SIGKILL');
  } finally {
    await server.stop();
  }
}

/** The data of `member/` after a standalone server has begun its own epoch there. */
async function recordAlone(): Promise<void> {
  const dataDir = path.join(target, 'alone');
  await cp(path.join(target, 'member'), dataDir, { recursive: true });
  const server = await startOkapi({ dataDir, config: CONFIG, properties: PROPERTIES });
  await writeMore(server, 3);
  await keep(server, [], 'alone');
  await server.stop();
}

/** Leases of instances without addresses, and a request to move the first one. */
async function recordNamedLeases(): Promise<void> {
  const server = await startOkapi({ dataDir: path.join(target, 'leases'), config: CONFIG });
  const servers = `127.0.0.1:${server.port}`;
  const [single, first, second] = NAMED_LEASES.map((named) => ({
    name: `old-${named.routerId}`,
    servers,
    named,
  }));
  await holdLease(dist, single!);
  // Only a running holder gives each router id its own node.
  await holdLease(dist, { ...first!, meanwhile: () => holdLease(dist, second!) });
  const { encodeRequest } = await loadFrom<typeof import('../../../vip/lease/move-request.ts')>(
    dist,
    'vip/lease/move-request',
  );
  const client = await connect(servers);
  await client.addAuth('digest', `${DIGEST_USER}:${LEASE_PASSWORD}`);
  await client.setData(
    requestPath(NAMED_LEASES[0]!.path),
    encodeRequest({ kind: 'move', to: 'new' }),
  );
  await client.close();
  await server.stop();
}

async function recordAuthors(): Promise<void> {
  const temp = await makeTempDir('vectors');
  const authors: Record<string, unknown> = {};
  for (const name of ['stopped', 'backup']) {
    const copy = path.join(temp.path, name);
    await cp(path.join(target, name), copy, { recursive: true });
    authors[name] = authorsIn(await okapi(...historyOf(copy)));
  }
  await writeFile(path.join(target, 'authors.json'), `${JSON.stringify(authors, null, 1)}\n`);
  await temp.remove();
}

/** The znodes of recipes, and what the recipes of the same version find there after a restart. */
async function recordRecipes(): Promise<void> {
  const temp = await makeTempDir('vectors');
  const options = { dataDir: temp.path, config: { ...CONFIG, snapCount: '100000' } };
  const first = await startOkapi(options);
  const client = await leaveRecipes(dist, `127.0.0.1:${first.port}`);
  await leaveDelays(dist, `127.0.0.1:${first.port}`);
  await first.stop();
  await client.close();
  await cp(temp.path, path.join(target, 'recipes'), { recursive: true });
  const second = await startOkapi(options);
  const results = await continueRecipes(dist, `127.0.0.1:${second.port}`);
  await writeFile(path.join(target, 'recipes.json'), `${JSON.stringify(results, null, 1)}\n`);
  const items = await continueDelays(dist, `127.0.0.1:${second.port}`);
  await writeFile(path.join(target, 'delays.json'), `${JSON.stringify(items)}\n`);
  await second.stop();
  await temp.remove();
}

async function recordAuthority(): Promise<void> {
  const temp = await makeTempDir('vectors');
  const dir = path.join(temp.path, 'secure');
  const clients = ['--client', 'app', '--client', 'gone'];
  await okapi('secure', 'zk1', 'zk2', 'zk3', ...clients, '--days', '7300', '--dir', dir);
  await okapi('secure', 'revoke', 'gone', '--dir', dir);
  await cp(dir, path.join(target, 'secure'), { recursive: true });
  await temp.remove();
}

async function recordInterface(): Promise<void> {
  await writeFile(path.join(target, 'interface.txt'), formatFacts(await readInterface(dist)));
  const standalone = await startOkapi();
  const ensemble = await Ensemble.make({ 1: { kind: 'okapi' }, 2: { kind: 'okapi' } });
  await ensemble.startAll();
  const leader = await ensemble.leader();
  const follower = ensemble.running.find((it) => it !== leader)!;
  const servers = { standalone, leader: leader.server, follower: follower.server };
  for (const [role, { port }] of Object.entries(servers)) {
    await useServer(port, role === 'follower' ? '/other' : '/app');
    const facts: Facts = new Map(
      // Whether these have a series depends on the garbage collector.
      [...(await readMetrics(port))].map(([name, words]) => [
        name,
        /^(nodejs|jvm)_gc_/.test(name) ? words.slice(0, 1) : words,
      ]),
    );
    await writeFile(path.join(target, `metrics-${role}.txt`), formatFacts(facts));
  }
  await Promise.all([standalone.stop(), ensemble.remove()]);
}

async function writeMore(
  server: Pick<TestServer, 'host' | 'port'>,
  count: number,
  parent = `/more-${count}`,
): Promise<void> {
  const session = await openAsSuper(server);
  await session.get(create({ path: parent, data: null }));
  for (let i = 0; i < count; i++) {
    await session.get(create({ path: `${parent}/ñ${i}`, data: Buffer.from(`${i}`) }));
    if (i % 3 === 0) await session.get(setData(parent, Buffer.from(`so far ${i}`)));
  }
  await session.close();
}

/** Writes down what the server answers about every znode. */
async function keep(
  server: TestServer,
  sessions: readonly WireSession[],
  name: string,
): Promise<void> {
  const state = await readServerState(server);
  await mkdir(target, { recursive: true });
  const text = JSON.stringify(toRecord(state, sessions), null, 1);
  await writeFile(path.join(target, `${name}.json`), `${text}\n`);
}
