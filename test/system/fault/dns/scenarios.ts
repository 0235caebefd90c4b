/** Runs in the namespaces of dns.test.ts: it can use fixed ports, and sees only its processes. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import dns from 'node:dns';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../../client/io/connect.ts';
import { lookUp } from '../../../../client/io/resolve.ts';
import { isolateLookups } from '../../../../lib/io/dns/isolate-lookups.ts';
import { lookUpAddress, lookUpHost } from '../../../../lib/io/dns/system-lookup.ts';
import { OKAPI_MAIN } from '../../../support/okapi-server.ts';
import { runProgram } from '../../../support/program.ts';
import { moduleUrl } from '../../../support/repository.ts';
import { okapiOutput, runOkapi } from '../../../support/run-okapi.ts';
import { until } from '../../../support/until.ts';
import { startNameServer } from './name-server.ts';

assert(process.env['OKAPI_TEST_OWN_DNS'], 'dns.test.ts starts this file');
const { zone, dropped } = await startNameServer();
/** Less than the time after which the resolver repeats a query. */
const LIMIT_MS = 25_000;
const LIMIT = { timeoutMs: LIMIT_MS };

test('hanging look-ups delay no other, and a name that appears is found', {
  timeout: LIMIT_MS,
}, async (t) => {
  zone.set('good.test', '127.0.0.7').set('absent.test', null).set('absent', null);
  const lookUpAll = (): Promise<unknown> =>
    Promise.all([
      ...['good', 'good.test.', 'in-hosts', 'localhost', 'absent'].map((host) =>
        lookUpHost(host).catch((error: Error) => ({ ...error, message: error.message })),
      ),
    ]);
  const usual = await lookUpAll();
  const end = isolate(t);
  assert.equal(await lookUpAddress('127.0.0.9'), 'in-hosts');
  const hanging = Promise.allSettled([
    ...Array.from({ length: 200 }, (_, at) => lookUpAddress(`127.1.0.${at}`)),
    ...Array.from({ length: 8 }, (_, at) => lookUpHost(`slow${at}.test`)),
  ]);
  const late = lookUpHost('late.test');
  await until(() => dropped.has('late.test'));
  zone.set('late.test', '127.0.0.8');
  assert.deepEqual(await lookUpAll(), usual);
  assert.deepEqual(await late, [{ address: '127.0.0.8', family: 4 }]);
  await end();
  assert.ok((await hanging).every(({ status }) => status === 'rejected'));
  assert.deepEqual(resolvers(), []);
});

test('a resolver ignores the signals of a stop, and is replaced if it is killed', async (t) => {
  isolate(t);
  await lookUpHost('in-hosts');
  const [pid] = resolvers();
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.kill(pid!, signal);
  await lookUpHost('in-hosts');
  assert.deepEqual(resolvers(), [pid]);
  const pending = lookUpHost('slow.test');
  process.kill(pid!, 'SIGKILL');
  await assert.rejects(pending, { code: 'EAI_AGAIN' });
  assert.equal((await lookUpHost('in-hosts'))[0]?.address, '127.0.0.9');
});

for (const program of ['/nonexistent', '/bin/false']) {
  test(`names resolve, with a warning, if the resolver is ${program}`, async (t) => {
    const { execPath } = process;
    t.after(() => Object.assign(process, { execPath }));
    process.execPath = program;
    isolate(t);
    const warned = once(process, 'warning');
    for (const _ of [1, 2]) assert.equal((await lookUpHost('in-hosts'))[0]?.address, '127.0.0.9');
    assert.match(String(await warned), /cannot start a process for DNS/);
  });
}

for (const [kind, lineCount, extra] of [
  ['static', 5, ''],
  ['declared', 9, 'declaredSize=3'],
] as const) {
  test(`${kind} members blame DNS, serve when three names appear, and stop at once`, async (t) => {
    const publish = (id: number): unknown => zone.set(`${kind}${id}.test`, `127.0.0.1${id}`);
    const lines = Array.from(
      { length: lineCount },
      (_, at) => `server.${at + 1}=${kind}${at + 1}:2888:3888;218${at + 1}`,
    );
    publish(1);
    const first = startServer(t, 1, [...lines, extra]);
    const blame = `DNS does not answer for ${kind}2, ${kind}3`;
    await until(async () => (await readiness(1)).includes(blame));
    await until(() => first.log().includes('DNS does not answer'));
    const others = [2, 3].map((id) => {
      publish(id);
      return startServer(t, id, [...lines, extra]);
    });
    for (const id of [1, 2, 3])
      await until(async () => (await readiness(id)) === 'ready', first.log);

    const servers = `slow1,slow2,${kind}1:2181,slow3`;
    await okapiOutput(['create', '/a', '-s', servers], LIMIT);
    const status = await runOkapi(['status', '--all', servers], LIMIT);
    assert.notEqual(status.exitCode, null);
    assert.match(status.stdout, /leader/);
    assert.match(status.stdout, /slow1.*DNS does not answer/);
    assert.doesNotMatch(status.stdout, /no reply/);

    first.child.kill('SIGTERM');
    assert.deepEqual(await first.exited, [0, null]);
    for (const { child } of others) child.kill('SIGKILL');
    await until(() => resolvers().length === 0);
  });
}

test('clients and commands find their servers in SRV records', async (t) => {
  const lines = [1, 2, 3].map((id) => `server.${id}=127.0.0.1${id}:2888:3888;218${id}`);
  const [first] = [1, 2, 3].map((id) => startServer(t, id, lines));
  for (const id of [1, 2, 3]) {
    zone.set(`zk${id}.test`, `127.0.0.1${id}`);
    await until(async () => (await readiness(id)) === 'ready');
  }
  const name = 'dns-srv://_zk._tcp.test';
  const list = (...ids: number[]): unknown =>
    zone.set(
      '_zk._tcp.test',
      ids.map((id) => [`zk${id}.test`, 2180 + id]),
    );
  list(1, 2, 3);
  zone.set('none.test', null);
  for (const [line, exitCode, output] of [
    [`create -p /app/a one -s ${name}`, 0, /app\/a/],
    [`shell -server ${name}/app ls /`, 0, /\[a\]/],
    [`status ${name}`, 0, /Mode: /],
    [`status --all ${name}/app`, 0, /zk1.test:2181.*zk2.test:2182.*zk3.test:2183/s],
    [`member list -s ${name}`, 0, /leader/],
    [`drain -s ${name}`, 2, /dns-srv:\S+test stands for several servers/],
    ['ls / -s dns-srv://none.test', 1, /dns-srv:\/\/none.test: DNS has returned no SRV record/],
    ['status dns-srv://none.test', 1, /no SRV record/],
    [`status ${name}:2181`, 2, /one name and no port/],
    [`ls / -s zk1.test,${name}`, 2, /must come first/],
    [`vip lint /dev/null --ensemble ${name}`, 2, /SRV records are not supported/],
  ] as const) {
    const result = await runOkapi(line.split(' '));
    assert.match(result.stdout + result.stderr, output);
    assert.equal(result.exitCode, exitCode, line);
  }

  list(1);
  const client = await connect({ servers: [`${name}/app`], retryPolicy: true });
  t.after(() => client.close({ signal: AbortSignal.abort() }));
  assert.equal(client.endpoint?.host, 'zk1.test');
  list(2);
  first!.child.kill('SIGKILL');
  await first!.exited;
  assert.deepEqual(await client.getChildren('/'), ['a']);
  assert.equal(client.endpoint?.host, 'zk2.test');
});

test('SRV look-ups follow a changed resolv.conf, unless the program has chosen its servers', async (t) => {
  const name = 'dns-srv://_moved._tcp.test';
  const other = await startNameServer('127.0.0.2');
  zone.set('_moved._tcp.test', [['old.test', 2181]]);
  other.zone.set('_moved._tcp.test', [['new.test', 2181]]);
  assert.deepEqual(await lookUp(name), ['old.test:2181']);

  // dns.test.ts has mounted this file of the working directory over that of the system.
  const usual = readFileSync('resolv.conf');
  t.after(() => writeFileSync('resolv.conf', usual));
  writeFileSync('resolv.conf', 'nameserver 127.0.0.2\n');
  assert.deepEqual(await lookUp(name), ['new.test:2181']);

  const module = JSON.stringify(moduleUrl('client/io/resolve'));
  const [choose, load] = ["dns.setServers(['127.0.0.1'])", `m = await import(${module})`];
  for (const steps of [`${choose}; ${load}`, `${load}; ${choose}`]) {
    const script = `import dns from 'node:dns'; let m; ${steps}; console.log(await m.lookUp('${name}'))`;
    const args = ['--input-type=module', '-e', script];
    assert.match(
      (await runProgram({ command: process.execPath, args, ...LIMIT })).stdout,
      /old\.test/,
    );
  }
});

function isolate(t: TestContext): () => Promise<void> {
  const { lookup, lookupService } = dns;
  const end = isolateLookups();
  t.after(() => end().then(() => Object.assign(dns, { lookup, lookupService })));
  return end;
}

function resolvers(): number[] {
  const { stdout } = spawnSync('pgrep', ['-x', 'okapi-resolver'], { encoding: 'utf8' });
  return stdout.match(/\d+/g)?.map(Number) ?? [];
}

function startServer(t: TestContext, id: number, lines: readonly string[]) {
  const dir = mkdtempSync(`${process.cwd()}/server-`);
  writeFileSync(`${dir}/myid`, String(id));
  writeFileSync(
    `${dir}/zoo.cfg`,
    [`dataDir=${dir}`, 'initLimit=10', 'syncLimit=5', ...lines].join('\n'),
  );
  const child = spawn(process.execPath, [OKAPI_MAIN, 'server', `${dir}/zoo.cfg`]);
  const chunks: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (it) => chunks.push(it));
  const exited = once(child, 'exit');
  t.after(() => child.kill('SIGKILL') && exited);
  return { child, exited, log: (): string => chunks.join('') };
}

function readiness(id: number): Promise<string> {
  return fetch(`http://127.0.0.1:218${id}/readyz`)
    .then((reply) => (reply.ok ? 'ready' : reply.text()))
    .catch(String);
}
