/** Copies from and to a mock of ClickHouse Keeper, and the commands with `clickhouse.enabled`. */

import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { runCommand } from '../../../cli/command/run-command.ts';
import { hexText } from '../../../cli/output/value-text.ts';
import { CreateMode, connect, digestId, type OkapiClient } from '../../../client/index.ts';
import { Permission } from '../../../protocol/permission.ts';
import { requestOf } from '../../support/frames.ts';
import { sendLargeMulti } from '../../support/large-multi.ts';
import { MockKeeper } from '../../support/mock-keeper.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { contextOf, KeptOutput, parseOkapi, runOkapiTool } from '../../support/tool-run.ts';
import { WireSession } from '../../support/wire-client.ts';

const KEY = { 'clickhouse.enabled': 'true' };

let server: TestServer;
let okapi: string;
let client: OkapiClient;
let folder: TempDir;

before(async () => {
  folder = await makeTempDir();
  server = await startOkapi({ config: KEY });
  okapi = `127.0.0.1:${server.port}`;
  client = await connect(okapi);
});
after(async () => {
  await client?.close();
  await server?.stop();
  await folder?.remove();
});

async function run(line: readonly string[], exitCode = 0): Promise<{ out: string; err: string }> {
  const { command, args } = await parseOkapi(line);
  const out = new KeptOutput();
  const context = contextOf(out);
  const code = await runCommand(command, args, { ...context, canAsk: () => false }).finally(() =>
    context.close(),
  );
  const result = { out: out.lines.join('\n'), err: out.errors.join('\n') };
  assert.equal(code, exitCode, `${line.join(' ')}: ${result.out} ${result.err}`);
  return result;
}

async function startKeeper(t: TestContext): Promise<MockKeeper> {
  const keeper = await MockKeeper.start();
  t.after(() => keeper.stop());
  return keeper;
}

async function nextNumber(parent: string): Promise<number> {
  const path = await client.create(`${parent}/`, null, { mode: CreateMode.PERSISTENT_SEQUENTIAL });
  return Number(path.slice(-10));
}

test('a copy of the root of Keeper leaves out /keeper, and no counter goes back', async (t) => {
  const keeper = await startKeeper(t);
  keeper.add('/ch');
  // After ClickHouse's converter, cversion counts only the creates.
  keeper.add('/ch/converted', { sequence: 1000, cversion: 1000 });
  keeper.add('/ch/native', { sequence: 7, cversion: 15, version: 4, data: Buffer.from('x') });
  const exported = await run(['export', '/', '-s', keeper.address]);
  assert.match(exported.err, /^\/keeper belongs to ClickHouse Keeper, and is left out$/m);
  assert.doesNotMatch(exported.out, /keeper/);
  const file = join(folder.path, 'keeper.jsonl');
  await writeFile(file, exported.out);
  await run(['import', file, '/imported', '-s', okapi]);
  const ends = [`${keeper.address}/`, `${okapi}/`];
  assert.match((await run(['cp', '-r', ...ends])).err, /\/keeper belongs to ClickHouse Keeper/);
  assert.equal(
    (await run(['diff', '--counters', '-q', ...ends], 1)).out.replace(/^\+ \/imported.*\n?/gm, ''),
    '',
  );
  for (const top of ['/ch', '/imported/ch']) {
    assert.equal(await nextNumber(`${top}/converted`), 1000);
    assert.equal(await nextNumber(`${top}/native`), 15);
  }
  assert.deepEqual(await client.getChildren('/imported'), ['ch']);
  await run(['rm', '-r', '/', '--yes', '-s', keeper.address]);
  assert.deepEqual([...keeper.nodes.keys()], ['/', '/keeper', '/keeper/feature_flags']);
  assert.deepEqual(keeper.unknownTypes, []);
});

test('Keeper is recognized below a chroot, and no other server is taken for it', async (t) => {
  const keeper = await startKeeper(t);
  keeper.add('/app', { sequence: 9, cversion: 9 });
  assert.match((await run(['export', '/', '-s', `${keeper.address}/app`])).out, /"sequence":9,/);
  assert.equal(await client.isClickHouseKeeper(), false);
  assert.doesNotMatch((await run(['export', '/', '-s', okapi])).out, /"\/keeper/);
});

test('a copy to Keeper counts up, trusts no cversion there, and refuses high counters', async (t) => {
  const keeper = await startKeeper(t);
  const acl = [{ perms: Permission.ALL, id: { scheme: 'digest', id: digestId('bob', 'pw') } }];
  await client.multi([
    { kind: 'create', path: '/to', data: '' },
    { kind: 'create', path: '/to/own', data: '', acl },
    { kind: 'raise', path: '/to/own', sequence: 3 },
    { kind: 'raise', path: '/to', sequence: 20 },
  ]);
  // Children of this znode were often changed, but only two were created.
  keeper.add('/to', { sequence: 2, cversion: 90 });
  const ends = [`${okapi}/to`, `${keeper.address}/to`, '--auth', 'digest:bob:pw', '--same-login'];
  await run(['cp', '-r', ...ends]);
  assert.ok(keeper.nodes.get('/to')!.sequence >= 20);
  assert.equal(keeper.nodes.get('/to/own')!.sequence, 3);
  assert.match(
    (await run(['diff', '--counters', ...ends])).err,
    /Keeper does not show its counters/,
  );
  await client.multi([{ kind: 'raise', path: '/to', sequence: 1e6 }]);
  assert.match((await run(['cp', '-r', ...ends], 1)).err, /too high to count up to\n {2}\/to\n/);
  assert.deepEqual(keeper.unknownTypes, []);
});

test('an ordinary /keeper is named where the destination has its own', async (t) => {
  const keeper = await startKeeper(t);
  await client.create('/tree/keeper/mine', 'x', { parents: true });
  await client.setData('/tree', '');
  await client.create('/tree/other', '');
  for (const to of [keeper.address, okapi]) {
    const { err } = await run(['cp', '-r', `${okapi}/tree`, `${to}/keeper`], 1);
    assert.match(err, /a \/keeper of its own.*\n {2}\/keeper\n[\s\S]*Nothing was changed/);
    const whole = await run(['cp', '-r', '/', `${to}/`, '-s', `${okapi}/tree`]);
    assert.match(whole.err, /skipping 2 znodes: .* of its own.*\n {2}\/keeper\n {2}\/keeper\/mine/);
  }
  assert.ok(keeper.nodes.has('/other') && (await client.exists('/other')));
});

test('the doctor names a stored /keeper, and its remedy works with the key', async (t) => {
  const dataDir = join(folder.path, 'stored');
  const examine = async (...lines: string[]): Promise<string> => {
    const file = join(folder.path, 'zoo.cfg');
    await writeFile(file, [`dataDir=${dataDir}`, 'clientPort=0', ...lines].join('\n'));
    const { out } = await runOkapiTool(['doctor', file]);
    return out.filter((it) => /^\w+ +(clickhouse|znodes):/.test(it)).join('\n');
  };
  await mkdir(dataDir);
  const plain = await startOkapi({ dataDir });
  t.after(() => plain.stop());
  const create = (path: string) =>
    run(['create', '-p', path, '3', '-s', `127.0.0.1:${plain.port}`]);
  await create('/keeper/app/a');
  assert.match(await examine(), /^note .*; before you set that key/);
  await create('/keeper/api_version');
  await create('/keeper/feature_flags/below');
  assert.match(
    await examine(),
    /^warning .*feature_flags is stored.*lacks; run okapi rm -r \/keeper/,
  );
  await plain.stop();
  assert.match(await examine('clickhouse.enabled=true'), /read-only; .*rm -r \/keeper$/);
  const keyed = await startOkapi({ dataDir, config: KEY });
  t.after(() => keyed.stop());
  const servers = ['-s', `127.0.0.1:${keyed.port}`];
  assert.match((await run(['rm', '-r', '/keeper', ...servers])).out, /^deleted 6 znodes/);
  assert.match((await run(['rm', '-r', '/keeper', ...servers], 1)).err, /is not stored$/);
  const owner = await connect(servers[1]!);
  await owner.create('/ttl', null, { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 3_600_000 });
  await owner.close();
  await keyed.stop();
  assert.equal(await examine('clickhouse.enabled=true'), '');
  assert.match(await examine(), /^error .*; set extendedTypesEnabled=true/);
  assert.match(
    await examine('clickhouse.enabled=true', 'multiRead.maxOps=1000', 'extendedTypesEnabled=false'),
    /^warning .*more than 1,000 reads.*\nwarning .*CREATE_TTL/,
  );
});

test('the doctor says what the way back needs, also after the key was removed', async (t) => {
  const [dataDir, file] = [join(folder.path, 'long'), join(folder.path, 'long.cfg')];
  const examine = async (line: string): Promise<string> => {
    await writeFile(file, `dataDir=${dataDir}\nclientPort=0\n${line}`);
    const { out } = await runOkapiTool(['doctor', file]);
    return /^(\w+) +way back: .*; .*Apache.*jute\.maxbuffer=/m.exec(out.join('\n'))?.[1] ?? '';
  };
  await mkdir(dataDir);
  const keyed = await startOkapi({ dataDir, config: KEY });
  t.after(() => keyed.stop());
  assert.deepEqual([await examine(''), await examine('clickhouse.enabled=true')], ['', 'note']);
  assert.equal(await sendLargeMulti(keyed.port, '/long'), 0);
  assert.deepEqual(
    [await examine(''), await examine('jute.maxbuffer=101000000')],
    ['warning', 'warning'],
  );
});

test('history shows a recursive remove, and undo restores its subtree', async (t) => {
  for (const path of ['/gone/a/b', '/gone/c']) await client.create(path, 'x', { parents: true });
  const before = hexText(client.lastZxidSeen);
  const raw = await WireSession.open({ port: server.port });
  t.after(() => raw.disconnect());
  // The second one finds nothing, and is logged as a check.
  for (const _ of [1, 2]) assert.equal(await raw.request(requestOf(503, '/gone', 100)), 0);
  const { out } = await run(['history', '-r', '/gone', '--since', before, '-s', okapi]);
  assert.equal(out.match(/ 0x\w+ {2}deleted /g)?.length, 1, out);
  await run(['undo', '/gone', '--to', before, '--yes', '-s', okapi]);
  await run(['diff', '--counters', '/gone', '--at', before, '-s', okapi]);
});

test("okapi bench uses Keeper's requests, also below a chroot, and leaves nothing", async () => {
  await client.create('/bench');
  const line = ['bench', `${okapi}/bench`, '--case', 'clickhouse', '--seconds', '0.2', '--yes'];
  const stdout = await okapiOutput(line);
  assert.match(stdout, /^clickhouse +[1-9].*\n {2}requests: ClickHouse Keeper's$/m);
  assert.deepEqual(await client.getChildren('/bench'), []);
});
