/** How the commands log in without a password in the process list. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, Permission } from '../../../client/index.ts';
import { openEnsemble } from '../../../vip/lease/io/open-ensemble.ts';
import type { ReadResult } from '../../../vip/lease/ports.ts';
import { OKAPI_MAIN, startOkapi } from '../../support/okapi-server.ts';
import { skipUnless } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { startWithSasl, USERS, writeJaasFile } from '../../support/sasl-servers.ts';
import { OKAPI } from '../../support/targets.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';

const skipWithoutScript = skipUnless(
  spawnSync('script', ['--version']).status === 0,
  'script of util-linux is missing',
);

describe('logging in', () => {
  let temp: TempDir;
  let server: TestServer;
  let servers: string;

  const write = async (name: string, text: string): Promise<string> => {
    await writeFile(path.join(temp.path, name), text);
    return path.join(temp.path, name);
  };

  before(async () => {
    temp = await makeTempDir('login');
    server = await startOkapi({ config: { 'http.tokenFile': await write('token', 'a-token\n') } });
    servers = `127.0.0.1:${server.port}`;
    const client = await connect(servers);
    await client.addAuth('digest', 'bob:hüsh');
    const acl = [{ perms: Permission.ALL, id: { scheme: 'auth', id: '' } }];
    await client.create('/bob', Buffer.from('private'), { acl });
    await client.close();
  });
  after(async () => {
    await server?.stop();
    await temp?.remove();
  });

  it('takes servers, password and token from the client configuration', async () => {
    await write('auth', '\uFEFFdigest:bob:hüsh\r\n');
    const keys = 'okapi.authFile=auth\nokapi.tokenFile=token\nokapi.servers=';
    const env = { OKAPI_CLIENT_CONFIGURATION: await write('one.cfg', keys + servers) };
    assert.equal((await runOkapi(['get', '/bob'], { env })).stdout, 'private');
    assert.equal((await runOkapi(['log-level', 'warn'], { env })).stdout, 'warn\n');
    assert.match((await runOkapi(['status'], { env })).stdout, /standalone/);
    const other = { ...env, OKAPI_AUTH: 'digest:bob:wrong' };
    assert.match((await runOkapi(['get', '/bob'], { env: other })).stderr, /not permitted/);
    const two = await write('two.cfg', `${keys}${servers},${servers}`);
    const drain = await runOkapi(['drain', '--client-configuration', two]);
    assert.match(drain.stderr, /lists several servers .*; name one with --server/);
  });

  it('logs in on every connection of bench and of the agent for addresses', async (t) => {
    const jaasFile = await writeJaasFile(t);
    const required = { 'enforce.auth.enabled': 'true', 'enforce.auth.schemes': 'digest,sasl' };
    const address = `127.0.0.1:${(await startWithSasl(t, OKAPI, jaasFile, required)).port}`;
    const bench = ['bench', address, '--case', 'get-1x1', '--seconds', '0.1', '--yes'];
    const jaas = `java.security.auth.login.config=${jaasFile}\nzookeeper.sasl.clientconfig=Bob`;
    assert.equal((await runOkapi(bench)).exitCode, 1);
    for (const env of [
      { OKAPI_AUTH: 'digest:bob:any' },
      { OKAPI_CLIENT_CONFIGURATION: await write('jaas.cfg', jaas) },
    ]) {
      const { exitCode, stderr } = await runOkapi(bench, { env });
      assert.equal(exitCode, 0, stderr);
    }
    const sasl = { username: 'bob', password: USERS.bob };
    const ensemble = openEnsemble({ servers: address, password: null, sasl });
    t.after(() => ensemble.close());
    // A request of the agent has a short timeout.
    const signal = AbortSignal.timeout(60_000);
    const read = () => new Promise<ReadResult>((resolve) => ensemble.read('/', resolve, () => {}));
    while ((await read()).kind !== 'node') await delay(50, null, { signal });
  });

  it('asks for the password on a terminal, without echo', { skip: skipWithoutScript }, async () => {
    const line = `"${process.execPath}" "${OKAPI_MAIN}" get /bob --server ${servers} --auth digest:bob`;
    const child = spawn('script', ['-qec', `${line} </dev/null`, '/dev/null'], { timeout: 60_000 });
    let screen = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      screen += text;
      if (screen.endsWith('Password of bob: ')) child.stdin.write('hüsx\u007fh\r');
    });
    assert.deepEqual(await once(child, 'close'), [0, null]);
    assert.equal(screen, 'Password of bob: \r\nprivate\r\n');
  });

  it('removes --auth from the process list', { skip: process.platform !== 'linux' }, async (t) => {
    const silent = createServer().listen(0, '127.0.0.1');
    t.after(() => silent.close());
    await once(silent, 'listening');
    const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const identity = 'digest:bob:hush';
    for (const auth of [['--auth', identity], [`--auth=${identity}`], ['-auth', identity]]) {
      const child = spawn(process.execPath, [OKAPI_MAIN, 'get', '/', '--server', address, ...auth]);
      const [socket] = await once(silent, 'connection');
      const commandLine = await readFile(`/proc/${child.pid}/cmdline`, 'utf8');
      child.kill();
      socket.destroy();
      assert.equal(commandLine.replaceAll('\0', ''), 'okapi get');
    }
  });
});
