/** `okapi backup --server` against real servers. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import { connect } from '../../../client/index.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { Ensemble, type EnsembleMember } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { OKAPI_MAIN, startOkapi } from '../../support/okapi-server.ts';
import { issue, keyStoreOf } from '../../support/pki.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const TOKEN = 'the-token-of-the-administrator-0123456789';
const TIME = 'last_success_timestamp';

async function makePlace(t: TestContext) {
  const temp = await makeTempDir('backup-network');
  const ends: (() => Promise<unknown>)[] = [temp.remove];
  t.after(async () => {
    for (const end of ends.reverse()) await end();
  });
  const at = (name: string): string => path.join(temp.path, name);
  await writeFile(at('token'), TOKEN, { mode: 0o600 });
  return {
    at,
    ends,
    startServer: async (config: Record<string, string> = {}) => {
      const server = await startOkapi({
        dataDir: at('data'),
        config: { 'http.tokenFile': at('token'), 'admin.snapshot.enabled': 'true', ...config },
      });
      ends.push(() => server.stop());
      return server;
    },
    startJob: (...options: string[]): ChildHandle => {
      const args = [OKAPI_MAIN, 'backup', at('backup'), '--every', '1', ...options];
      const job = new ChildHandle(spawn(process.execPath, args));
      ends.push(() => job.end());
      return job;
    },
  };
}

/** Returns NaN if the server does not have the metric. */
async function secondsOf(port: number, name: typeof TIME | 'max_age'): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return Number(new RegExp(`^okapi_backup_${name}_seconds\\{.*\\} (.*)$`, 'm').exec(text)?.[1]);
}

test('with admin.enableServer=false, a backup is refused with the key that allows it', async (t) => {
  const { at, ends } = await makePlace(t);
  const config = { 'http.tokenFile': at('token'), 'admin.enableServer': 'false' };
  const server = await startOkapi({ config });
  ends.push(() => server.stop());
  const source = ['--server', `127.0.0.1:${server.port}`, '--token-file', at('token')];
  const { exitCode, stderr } = await runOkapi(['backup', at('backup'), ...source]);
  assert.equal(exitCode, 1);
  assert.match(stderr, /has admin.enableServer=false; set admin.snapshot.enabled=true/);
});

test('a backup needs admin rights, is audited once, and causes no transaction', async (t) => {
  const { at, startServer } = await makePlace(t);
  const server = await startServer({
    'audit.enable': 'true',
    'DigestAuthenticationProvider.superDigest': digestId('super', 'secret'),
  });
  const address = ['--server', `127.0.0.1:${server.port}`];
  await okapiOutput(['create', '/a', ...address]);
  const zxid = async () => /^Zxid: .*/m.exec(await fourLetterWord(server.port, 'srvr'))![0];
  const before = await zxid();
  const backup = ['backup', at('backup'), ...address];
  // Through a tunnel, the command does not use the token of this machine.
  const tunnel = await TcpProxy.start({ port: server.port });
  t.after(() => tunnel.stop());
  for (const [login, reason] of [
    [[], /needs authorization.*--token-file/],
    [['--auth', 'digest:bob:secret'], /not those of the super user/],
  ] as const) {
    const { exitCode, stderr } = await runOkapi([...backup.with(-1, tunnel.address), ...login]);
    assert.equal(exitCode, 1);
    assert.match(stderr, reason);
  }
  assert.equal(await secondsOf(server.port, TIME), Number.NaN);
  await okapiOutput(backup);
  await okapiOutput([...backup, '--auth', 'digest:super:secret']);
  assert.equal(await zxid(), before);
  assert.equal(await secondsOf(server.port, 'max_age'), Number.NaN);
  await until(() => server.log().includes('user=super'));
  assert.deepEqual(
    server
      .log()
      .replaceAll('\\t', ' ')
      .match(/[^"]*operation=backup[^"]*/g),
    [
      'ip=127.0.0.1 operation=backup result=failure',
      'user=token ip=127.0.0.1 operation=backup result=success',
      'user=super ip=127.0.0.1 operation=backup result=success',
    ],
  );
});

test('the metrics show a backup of either source, also after a restart, until it is retired', async (t) => {
  const { at, startServer } = await makePlace(t);
  const first = await startServer();
  const address = ['--server', `127.0.0.1:${first.port}`];
  await okapiOutput(['create', '/a', ...address]);
  let time = 0;
  for (const source of [
    [at('data'), '--max-age', '600'],
    [...address, '--token-file', at('token')],
  ]) {
    const startMs = Date.now();
    await okapiOutput(['backup', ...source, at('backup')]);
    time = await secondsOf(first.port, TIME);
    assert(startMs <= time * 1000 && time * 1000 <= Date.now(), `${source}: ${time}`);
  }
  await first.kill('SIGKILL');
  const { port } = await startServer();
  assert.deepEqual([await secondsOf(port, TIME), await secondsOf(port, 'max_age')], [time, 600]);
  const query = new URLSearchParams({ destination: at('backup'), ageMs: '0', maxAgeMs: '0' });
  const headers = { authorization: `Bearer ${TOKEN}` };
  await fetch(`http://127.0.0.1:${port}/backup/v1/report?${query}`, { method: 'POST', headers });
  assert.equal(await secondsOf(port, 'max_age'), 0);
});

test('the certificate of the super user suffices, and a running job picks it up', async (t) => {
  const { at, startServer, startJob } = await makePlace(t);
  const by = issue({ name: 'authority', isAuthority: true });
  const writeKey = (file: string, name: string) =>
    writeFile(at(file), keyStoreOf(issue({ name, by })));
  const stores = (file: string) => ({
    'ssl.keyStore.location': at(file).replaceAll('\\', '/'),
    'ssl.trustStore.location': at('ca.pem').replaceAll('\\', '/'),
  });
  const lines = Object.entries({ 'client.secure': 'true', ...stores('client.pem') });
  await writeFile(
    at('client.cfg'),
    lines.map(([key, value]) => `zookeeper.${key}=${value}\n`),
  );
  await writeFile(at('ca.pem'), by.pem);
  await writeKey('server.pem', 'zk1');
  const { port } = await startServer({
    ...stores('server.pem'),
    'client.portUnification': 'true',
    'X509AuthenticationProvider.superUser': 'CN=admin',
  });
  await writeKey('client.pem', 'guest');
  // Through a tunnel, the job does not use the token of this machine.
  const tunnel = await TcpProxy.start({ port });
  t.after(() => tunnel.stop());
  const job = startJob(
    '-s',
    `localhost:${tunnel.port}`,
    '--client-configuration',
    at('client.cfg'),
  );
  await until(
    () => job.log.includes('not those of the super user'),
    () => job.log,
  );
  await writeKey('client.pem', 'admin');
  await until(
    async () => (await secondsOf(port, TIME)) > 0,
    () => job.log,
  );
});

test('a job continues when its member is killed or frozen, and when the token changes', {
  skip: process.platform === 'win32' && 'Windows has no SIGSTOP',
}, async (t) => {
  const { at, ends, startJob } = await makePlace(t);
  const okapi = { kind: 'okapi' } as const;
  const config = { 'http.tokenFile': at('token'), 'admin.snapshot.enabled': 'true' };
  const ensemble = await Ensemble.make({ 1: okapi, 2: okapi, 3: okapi }, { config });
  ends.push(() => ensemble.remove());
  await ensemble.startAll();
  const servers = [...new Set([await ensemble.leader(), ...ensemble.running])];
  const job = startJob(
    '--server',
    servers.map((it) => it.address).join(),
    '--token-file',
    at('token'),
  );

  /** Creates a znode, and returns the member from which the job has copied it. */
  const backUp = async (znode: string, members = ensemble.running): Promise<EnsembleMember> => {
    const client = await connect({ servers: members.map((it) => it.address).join() });
    await client.create(znode, '').finally(() => client.close());
    // A report can arrive late, so only the second one proves that a run has begun since.
    let source: EnsembleMember | undefined;
    for (let reports = 0; reports < 2; reports++) {
      const since = Date.now() / 1000;
      await until(
        async () => {
          const times = await Promise.all(members.map((it) => secondsOf(it.ports.client, TIME)));
          source = members.find((_, index) => times[index]! > since);
          return source !== undefined;
        },
        () => `${znode} is not backed up: ${job.log}`,
      );
    }
    return source!;
  };

  const killed = await backUp('/first');
  await killed.end('SIGKILL');
  await ensemble.leader();
  await backUp('/killed');
  await ensemble.start(killed.sid);
  await writeFile(at('token'), `another-${TOKEN}`);
  const frozen = await backUp('/token');
  await frozen.server.kill('SIGSTOP');
  const others = ensemble.running.filter((it) => it !== frozen);
  await until(async () =>
    (await Promise.all(others.map((it) => it.figure('zk_server_state')))).includes('leader'),
  );
  await backUp('/frozen', others);

  await job.end();
  await okapiOutput(['backup', '--verify', at('backup')]);
  await okapiOutput(['restore', at('backup'), at('restored')]);
  const tree = await okapiOutput(['snapshot', 'dump', at('restored')]);
  for (const znode of ['/first', '/killed', '/token', '/frozen'])
    assert(tree.includes(znode), znode);
});

test('a rehearsal needs --take-over, and so does production to get its backup back', async (t) => {
  const { at, ends, startServer } = await makePlace(t);
  const production = await startServer();
  const backUp = ({ port }: { port: number }, ...options: string[]) => {
    const source = ['--server', `127.0.0.1:${port}`, '--token-file', at('token')];
    return runOkapi(['backup', at('backup'), ...source, ...options]);
  };
  const insist = async (server: { port: number }, refusal: RegExp): Promise<void> => {
    const { exitCode, stderr } = await backUp(server);
    assert.match(stderr, refusal);
    assert.equal(exitCode, 1);
    const told = await backUp(server, ...stderr.match(/--take-over 0x\w+/)![0].split(' '));
    assert.equal(told.exitCode, 0, told.stderr);
    assert.equal((await backUp(server)).exitCode, 0);
    assert.match(await okapiOutput(['backup', '--verify', at('backup')]), /no problems/);
  };
  const create = (name: string, { port }: { port: number }) =>
    okapiOutput(['create', name, '--server', `127.0.0.1:${port}`]);
  await create('/orders', production);
  assert.equal((await backUp(production)).exitCode, 0);
  await okapiOutput(['restore', at('backup'), at('rehearsal'), '--clients-stopped']);
  const config = { 'http.tokenFile': at('token'), 'admin.snapshot.enabled': 'true' };
  const rehearsal = await startOkapi({ dataDir: at('rehearsal'), config });
  ends.push(() => rehearsal.stop());
  await create('/only-a-test', rehearsal);
  await insist(rehearsal, new RegExp(`it belongs to .*:${production.port}, `));
  const warning = new RegExp(`:${rehearsal.port} has continued .* restore with --to 0x`);
  assert.match(await okapiOutput(['restore', at('backup'), at('wrong')]), warning);
  await create('/later', production);
  await insist(production, new RegExp(`:${rehearsal.port} has continued it`));
  await okapiOutput(['restore', at('backup'), at('restored')]);
  assert.equal(
    await okapiOutput(['ls', '/', '--from', at('restored')]),
    'later\norders\nzookeeper\n',
  );
});
