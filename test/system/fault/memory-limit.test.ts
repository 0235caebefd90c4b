import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { cp, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { openClient } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { layOut, serverLines } from '../../support/ensemble-base.ts';
import { freePort } from '../../support/free-port.ts';
import { metric } from '../../support/metric.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { MemoryCgroup } from './memory-cgroup.ts';
import { OkapiRun } from './okapi-run.ts';

const MEMORY_MIB = 300;
const SMALL_MEMORY_MIB = 200;
/** With this limit, a full tree is clearly larger than the low-water mark. */
const LARGE_MEMORY_MIB = 450;
const DATA = Buffer.alloc(100, 'x');
const LARGE_DATA = Buffer.alloc(1_000_000, 'x');
/** Number of nodes in one multi, and below one parent. */
const MULTI_NODES = 200;
const PARENT_NODES = 10_000;
const WRITERS = 8;
/** Time limit in ms for each wait. */
const PATIENCE_MS = 120_000;
const CONFIG = {
  '4lw.commands.whitelist': 'srvr, mntr',
  // With less time, a stop on a busy machine skips its checkpoint.
  stopTimeoutMs: String(PATIENCE_MS),
};

function openTo(t: TestContext, port: number): OkapiClient {
  const client = openClient({ servers: `127.0.0.1:${port}`, sessionTimeoutMs: 30_000 });
  t.after(() => client.close());
  return client;
}

/** Creates nodes until the server rejects them. */
async function fill(client: OkapiClient, prefix = 'w'): Promise<void> {
  let isRefused = false;
  const attempt = async (write: () => Promise<unknown>): Promise<void> => {
    try {
      await write();
    } catch (error) {
      ok(isZkError(error, ErrorCode.SYSTEMERROR), String(error));
      isRefused = true;
    }
  };
  const write = async (writer: number): Promise<void> => {
    for (let id = 0; !isRefused; id += MULTI_NODES) {
      const parent = `/${prefix}${writer}-${Math.floor(id / PARENT_NODES)}`;
      if (id % PARENT_NODES === 0) await attempt(() => client.create(parent, Buffer.alloc(0)));
      if (isRefused) return;
      const transaction = client.transaction();
      for (let node = id; node < id + MULTI_NODES; node++) {
        transaction.create(`${parent}/n${String(node).padStart(7, '0')}`, DATA);
      }
      await attempt(() => transaction.commit());
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)));
}

/** Fails if a server has refused data far too early. `least` is at most half of the usual count. */
function assertHolds(t: TestContext, count: number, least: number): void {
  t.diagnostic(`full with ${count} znodes`);
  ok(count > least, `full with ${count} znodes`);
}

/** Sends a signal and waits for the end. A full server writes its checkpoint before it ends. */
async function end(run: OkapiRun, signal: NodeJS.Signals): Promise<void> {
  process.kill(run.pid, signal);
  await run.whenEnded(PATIENCE_MS);
}

type Place = Parameters<typeof OkapiRun.start>[1];
type Member = { readonly run: OkapiRun; readonly port: number };

/** Starts an ensemble of two servers. Both must serve. */
async function startTwo(
  t: TestContext,
  places: readonly [Place, Place],
  keys: Readonly<Record<string, string>> = {},
): Promise<[Member, Member]> {
  const layouts = await Promise.all(places.map(({ dataDir }, at) => layOut(at + 1, dataDir)));
  const config = { ...CONFIG, ...keys, initLimit: '30', syncLimit: '5', ...serverLines(layouts) };
  const start = async (place: Place): Promise<Member> => {
    return { run: await OkapiRun.start(t, { ...place, config }), port: place.port };
  };
  const members = [await start(places[0]), await start(places[1])] as const;
  for (const { run } of members) await run.whenServing();
  return [...members];
}

/** Deletes the children of a node. */
async function empty(client: OkapiClient, parent: string): Promise<void> {
  const names = await client.getChildren(parent);
  for (let from = 0; from < names.length; from += MULTI_NODES) {
    const transaction = client.transaction();
    for (const name of names.slice(from, from + MULTI_NODES))
      transaction.delete(`${parent}/${name}`);
    await transaction.commit();
  }
}

/** Returns whether a node can be created now. */
async function takesData(client: OkapiClient, node = '/more', data = DATA): Promise<boolean> {
  try {
    await client.create(node, data);
    return true;
  } catch (error) {
    ok(isZkError(error, ErrorCode.SYSTEMERROR), String(error));
    return false;
  }
}

test('a full server runs and restarts within its memory limit, and so does a new follower', {
  skip: skipWithoutOkapi() || MemoryCgroup.skip,
}, async (t) => {
  const temp = await makeTempDir('memory');
  t.after(() => temp.remove());
  const cgroup = MemoryCgroup.make(t, 'first', MEMORY_MIB);
  const place = { dataDir: path.join(temp.path, '1'), port: await freePort(), config: CONFIG };
  const { port } = place;
  let run = await OkapiRun.start(t, { ...place, cgroup });
  await run.whenServing();
  const client = openTo(t, port);
  await fill(client);
  assertHolds(t, await metric(port, 'zk_znode_count'), 150_000);
  ok((await metric(port, 'zk_memory_low_refused_count')) > 0);
  match(run.output, /memory is almost full/);

  deepEqual((await client.getData('/w0-0/n0000000')).data, DATA);
  await client.setData('/w0-0/n0000000', Buffer.alloc(DATA.length, 'y'));
  await openTo(t, port).whenConnected();
  // A full server is up to 12 MiB below its mark after a checkpoint. These nodes take 30 MiB.
  for (let writer = 0; writer < WRITERS; writer++) {
    for (const parent of [0, 1]) await empty(client, `/w${writer}-${parent}`);
  }
  const endMs = performance.now() + PATIENCE_MS;
  while (!(await takesData(client))) {
    ok(performance.now() < endMs, 'there is room again');
    await delay(100);
  }
  await fill(client, 'x');

  const count = await metric(port, 'zk_znode_count');
  t.diagnostic(`full again with ${count} znodes`);
  for (const signal of ['SIGKILL', 'SIGTERM', 'SIGKILL'] as const) {
    await end(run, signal);
    run = await OkapiRun.start(t, { ...place, cgroup });
    await run.whenServing();
    equal(await metric(port, 'zk_znode_count'), count);
  }
  await end(run, 'SIGTERM');

  const second = MemoryCgroup.make(t, 'second', MEMORY_MIB);
  const [leader, follower] = await startTwo(t, [
    { ...place, cgroup },
    { dataDir: path.join(temp.path, '2'), port: await freePort(), cgroup: second },
  ]);
  for (const member of [leader, follower]) {
    equal(await metric(member.port, 'zk_znode_count'), count);
  }
  match(follower.run.output, /receiving a snapshot from the leader/);
  for (const member of [leader, follower]) await end(member.run, 'SIGTERM');
  deepEqual([cgroup.killedCount, second.killedCount], [0, 0]);
});

test('a follower with less memory than its leader keeps running while clients of the leader add data', {
  skip: skipWithoutOkapi() || MemoryCgroup.skip,
}, async (t) => {
  const temp = await makeTempDir('memory');
  t.after(() => temp.remove());
  const cgroup = MemoryCgroup.make(t, 'small', SMALL_MEMORY_MIB);
  // Without data, the server with the larger id leads.
  const [follower, leader] = await startTwo(t, [
    { dataDir: path.join(temp.path, '1'), port: await freePort(), cgroup },
    { dataDir: path.join(temp.path, '2'), port: await freePort() },
  ]);
  const client = openTo(t, leader.port);
  await fill(client);
  await until(
    () => leader.run.output.includes('the memory of a follower is almost full'),
    () => leader.run.output,
  );
  // Usually 60,000 to 200,000, depending on when the follower collects its garbage.
  assertHolds(t, await metric(leader.port, 'zk_znode_count'), 20_000);
  await client.delete('/w0-0/n0000000');
  const reader = openTo(t, follower.port);
  await reader.sync('/');
  deepEqual((await reader.getData('/w0-0/n0000001')).data, DATA);
  for (const member of [leader, follower]) await end(member.run, 'SIGTERM');
  equal(cgroup.killedCount, 0);
});

test('a server that is full of large znodes starts from each state, and takes a snapshot in place of its tree', {
  skip: skipWithoutOkapi() || MemoryCgroup.skip,
}, async (t) => {
  const temp = await makeTempDir('memory');
  t.after(() => temp.remove());
  const placeOf = async (name: string) => ({
    dataDir: path.join(temp.path, name),
    port: await freePort(),
    config: CONFIG,
    cgroup: MemoryCgroup.make(t, `large-${name}`, MEMORY_MIB),
  });
  const [first, second] = [await placeOf('1'), await placeOf('2')];
  let run = await OkapiRun.start(t, first);
  await run.whenServing();
  const writer = openTo(t, first.port);
  let count = 0;
  while (await takesData(writer, `/n${count}`, LARGE_DATA)) count++;
  assertHolds(t, count, 25);
  await writer.close();
  const restart = async (signal: NodeJS.Signals, between = async () => {}): Promise<void> => {
    const znodeCount = await metric(first.port, 'zk_znode_count');
    await end(run, signal);
    await between();
    run = await OkapiRun.start(t, first);
    await run.whenServing();
    equal(await metric(first.port, 'zk_znode_count'), znodeCount);
  };
  await restart('SIGTERM');
  match(run.output, /loaded the checkpoint/);
  // Each of these changes replaces the buffer of a znode, also in the replay.
  const client = openTo(t, first.port);
  for (let i = 0; i < count; i++) await client.setData(`/n${i}`, LARGE_DATA);
  await client.close();
  await restart('SIGKILL');
  // The changes are now in the checkpoint's lists.
  await restart('SIGTERM');
  const checkpoint = path.join(first.dataDir, 'version-2/checkpoint');
  await restart('SIGTERM', () => rm(checkpoint, { recursive: true }));
  match(run.output, /loaded a snapshot/);
  await end(run, 'SIGTERM');

  // The follower has loaded an older copy of the tree when the snapshot arrives.
  await cp(first.dataDir, second.dataDir, { recursive: true });
  run = await OkapiRun.start(t, first);
  await run.whenServing();
  const last = openTo(t, first.port);
  await last.delete('/n0');
  await last.close();
  await end(run, 'SIGTERM');
  const config = { snapshotSizeFactor: '-1' };
  const members = await startTwo(t, [first, second], config);
  match(members[1].run.output, /receiving a snapshot from the leader/);
  equal(await openTo(t, second.port).exists('/n0'), null);
  for (const member of members) await end(member.run, 'SIGTERM');
  deepEqual([first.cgroup.killedCount, second.cgroup.killedCount], [0, 0]);
});

test('a full member returns within its memory limit after many large values were overwritten', {
  skip: skipWithoutOkapi() || MemoryCgroup.skip,
}, async (t) => {
  const temp = await makeTempDir('memory');
  t.after(() => temp.remove());
  // With this factor, only the memory limits the size of a DIFF.
  const config: Record<string, string> = { ...CONFIG, snapshotSizeFactor: '0' };
  Object.assign(config, { initLimit: '30', syncLimit: '5' });
  const placeOf = async (id: number) => {
    const layout = await layOut(id, path.join(temp.path, String(id)));
    Object.assign(config, serverLines([layout]));
    const cgroup = MemoryCgroup.make(t, `diff-${id}`, MEMORY_MIB);
    return { dataDir: layout.dataDir, port: layout.ports.client, config, cgroup };
  };
  const [first, second, third] = [await placeOf(1), await placeOf(2), await placeOf(3)];
  // The member that leaves starts last, so that it does not lead.
  const others = [await OkapiRun.start(t, second), await OkapiRun.start(t, third)];
  for (const other of others) await other.whenServing();
  let run = await OkapiRun.start(t, first);
  await run.whenServing();
  const client = openTo(t, third.port);
  let count = 0;
  while (await takesData(client, `/n${count}`, LARGE_DATA)) count++;
  for (const [writeCount, gets] of [
    [200, 'SNAP'],
    [30, 'DIFF'],
  ] as const) {
    await end(run, 'SIGTERM');
    const value = Buffer.alloc(LARGE_DATA.length, gets);
    for (let i = 0; i < writeCount; i++) await client.setData(`/n${i % count}`, value);
    run = await OkapiRun.start(t, first);
    await run.whenServing();
    equal(run.output.includes('receiving a snapshot from the leader'), gets === 'SNAP');
    const reader = openTo(t, first.port);
    ok((await reader.getData(`/n${(writeCount - 1) % count}`)).data?.equals(value));
    await reader.close();
  }
  deepEqual(
    [first, second, third].map(({ cgroup }) => cgroup.killedCount),
    [0, 0, 0],
  );
});

test('a full server refuses a restore that does not fit, and an empty one accepts it', {
  skip: skipWithoutOkapi() || MemoryCgroup.skip,
}, async (t) => {
  const temp = await makeTempDir('memory');
  t.after(() => temp.remove());
  const tokenFile = path.join(temp.path, 'token');
  const token = 'a-token-for-the-restore-test-0123456789';
  await writeFile(tokenFile, token, { mode: 0o600 });
  const headers = { authorization: `Bearer ${token}` };
  const start = async (name: string) => {
    const port = await freePort();
    const cgroup = MemoryCgroup.make(t, `restore-${name}`, LARGE_MEMORY_MIB);
    const config = { ...CONFIG, 'http.tokenFile': tokenFile };
    const run = await OkapiRun.start(t, {
      dataDir: path.join(temp.path, name),
      port,
      config,
      cgroup,
    });
    await run.whenServing();
    return { port, cgroup, url: `http://127.0.0.1:${port}/commands` };
  };
  const full = await start('full');
  const client = openTo(t, full.port);
  let count = 0;
  while (await takesData(client, `/n${count}`, LARGE_DATA)) count++;
  const body = await (await fetch(`${full.url}/snapshot`, { headers })).arrayBuffer();
  const refusal = await fetch(`${full.url}/restore`, { method: 'POST', headers, body });
  match(await refusal.text(), /does not fit into memory/);
  equal(refusal.status, 507);
  await client.delete('/n0');

  const fresh = await start('empty');
  const reply = await fetch(`${fresh.url}/restore`, { method: 'POST', headers, body });
  equal(reply.status, 200, await reply.text());
  equal(
    await metric(fresh.port, 'zk_znode_count'),
    (await metric(full.port, 'zk_znode_count')) + 1,
  );
  deepEqual([full.cgroup.killedCount, fresh.cgroup.killedCount], [0, 0]);
});
