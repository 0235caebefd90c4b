/** The stores for each direction, and the TLS ports in server lines, of Apache ZooKeeper 3.10. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { connect } from '../../../client/index.ts';
import { apacheMemberCommand, skipWithoutApache } from '../../support/apache-server.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { layOut } from '../../support/ensemble-base.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { extensions, issue, keyStoreOf } from '../../support/pki.ts';
import { runProgram } from '../../support/program.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { SERVERS } from '../../support/servers.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';

const folder = makeFolder('stores');
const ofServers = issue({ name: 'servers', isAuthority: true });
const ofClients = issue({ name: 'clients', isAuthority: true });

function file(name: string, text: string): string {
  writeFileSync(`${folder}/${name}`, text);
  return `${folder}/${name}`;
}

function keyStore(side: 'server' | 'client', by: typeof ofServers): string {
  const holder = issue({
    name: side,
    by,
    host: ['localhost', '127.0.0.1'],
    extensions: [extensions.purpose(side)],
  });
  return file(`${side}-by-${by.name}.pem`, keyStoreOf(holder));
}

const [SERVER, CLIENT] = [keyStore('server', ofServers), keyStore('client', ofClients)];
/** Each is trusted only by the store for the other direction. */
const [WRONG_SERVER, WRONG_CLIENT] = [keyStore('server', ofClients), keyStore('client', ofServers)];
const [SERVER_CA, CLIENT_CA] = [
  file('servers.pem', ofServers.pem),
  file('clients.pem', ofClients.pem),
];

const storesOf = (prefix: string): Record<string, string> => ({
  [`${prefix}keyStore.location`]: SERVER,
  [`${prefix}trustStore.location`]: SERVER_CA,
  [`${prefix}client.keyStore.location`]: CLIENT,
  [`${prefix}server.trustStore.location`]: CLIENT_CA,
});

const linesOf = (keys: object): string[] => Object.entries(keys).map((it) => it.join('='));

const CLIENT_LINES = linesOf({
  'zookeeper.client.secure': true,
  'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
  ...storesOf('zookeeper.ssl.'),
});
const CLIENT_FILE = file('client.cfg', CLIENT_LINES.join('\n'));

function serves(port: number, store: string): Promise<boolean> {
  const own = readFileSync(store);
  const socket = connectTls({ host: '127.0.0.1', port, key: own, cert: own, ca: ofServers.pem });
  let reply = '';
  socket.on('error', () => {}).write('srvr');
  socket.on('data', (chunk) => {
    reply += chunk;
  });
  return new Promise((resolve) => socket.on('close', () => resolve(reply.includes('Mode:'))));
}

for (const { name, skip, start } of SERVERS) {
  test(`${name} admits the clients of ssl.server.trustStore, also after a reload`, {
    skip,
  }, async (t) => {
    const port = await freePort();
    const config = {
      ...storesOf('ssl.'),
      'ssl.server.trustStore.location': file('incoming.pem', ofClients.pem),
      'client.certReload': 'true',
      secureClientPort: `${port}`,
      secureClientPortAddress: '127.0.0.1',
    };
    const server = await start({ config });
    t.after(() => server.stop());
    await until(() => serves(port, CLIENT), server.log);
    assert.equal(await serves(port, WRONG_CLIENT), false);
    const access = ['--server', `127.0.0.1:${port}`, '--client-configuration', CLIENT_FILE];
    assert.match(await okapiOutput(['ls', '/', ...access]), /zookeeper/);
    file('incoming.pem', ofServers.pem);
    await until(() => serves(port, WRONG_CLIENT), server.log);
    assert.equal(await serves(port, CLIENT), false);
  });
}

test('members use each store only in its direction', { skip: skipWithoutApache() }, async (t) => {
  const plans = { 1: { kind: 'okapi' }, 2: { kind: 'apache' }, 3: { kind: 'okapi' } } as const;
  const config = { sslQuorum: 'true', ...storesOf('ssl.quorum.') };
  const ensemble = await Ensemble.make(plans, { config });
  t.after(() => ensemble.remove());
  // The higher id connects, so Okapi first accepts Apache's server, and then connects to it.
  await ensemble.startAll([1, 2]);
  await ensemble.start(3);
  await ensemble.endAll('SIGKILL');
  for (const [wrong, judge, key, store] of [
    [3, 1, 'ssl.quorum.client.keyStore.location', WRONG_CLIENT],
    [1, 3, 'ssl.quorum.keyStore.location', WRONG_SERVER],
  ] as const) {
    await ensemble.start(judge, { ready: 'answering', config: {} });
    await ensemble.start(wrong, { ready: 'answering', config: { [key]: store } });
    await ensemble.member(judge).untilLogged(/its certificate is not trusted/);
    await ensemble.member(wrong).untilLogged(new RegExp(`will refuse ${store}`));
    await ensemble.endAll('SIGKILL');
  }
});

for (const kinds of [
  ['okapi', 'apache'],
  ['apache', 'okapi'],
] as const) {
  test(`under a leader of ${kinds[1]}, reconfig moves to TLS, and each takes the other's files`, {
    skip: skipWithoutJavaSide(),
  }, async (t) => {
    const members: { id: number; peer: string; plain: number; tls: number; dir: string }[] = [];
    for (const id of [1, 2]) {
      const dir = makeFolder('member');
      const { line, ports } = await layOut(id, `${dir}/data`);
      const peer = `server.${id}=${line}:participant`;
      members.push({ id, peer, plain: ports.client, tls: await freePort(), dir });
    }
    const lines = (...ports: ('plain' | 'tls' | null)[]) =>
      members.map((it) =>
        [it.peer, ...ports.map((port) => (port ? `127.0.0.1:${it[port]}` : ''))].join(';'),
      );
    for (const { dir } of members) {
      const keys = {
        dataDir: `${dir}/data`,
        initLimit: 10,
        syncLimit: 5,
        reconfigEnabled: true,
        skipACL: 'yes',
        'autopurge.purgeInterval': '30m',
        ...storesOf('ssl.'),
      };
      writeFileSync(`${dir}/zoo.cfg`, [...linesOf(keys), ...lines('plain')].join('\n'));
    }
    let running: ChildHandle[] = [];
    const logs = () => running.map((it) => it.log).join('\n');
    const restart = async (programs: readonly string[]) => {
      await Promise.all(running.map((it) => it.kill('SIGKILL')));
      running = programs.map((kind, at) => {
        const config = `${members[at]!.dir}/zoo.cfg`;
        const [program, ...args] =
          kind === 'apache'
            ? apacheMemberCommand(config)
            : [process.execPath, OKAPI_MAIN, 'server', config];
        return new ChildHandle(spawn(program!, args));
      });
    };
    t.after(() => restart([]));
    const plainReply = (port: number) => fourLetterWord(port, 'srvr').catch(() => 'closed');
    await restart(kinds);
    for (const { plain } of members)
      await until(async () => /Mode:/.test(await plainReply(plain)), logs);

    const okapi = members[kinds.indexOf('okapi')]!;
    const client = await connect({ servers: `127.0.0.1:${okapi.plain}` });
    t.after(() => client.close());
    await client.create('/kept', 'value');
    const { data } = await client.reconfig({ joining: lines('plain', 'tls').join() });
    assert.deepEqual(`${data}`.split('\n').slice(0, 2), lines('plain', 'tls'));
    await until(() => serves(okapi.tls, CLIENT), logs);
    assert.equal(await serves(okapi.tls, WRONG_CLIENT), false);
    await client.reconfig({ joining: lines(null, 'tls')[okapi.id - 1]! });
    await until(async () => (await plainReply(okapi.plain)) === 'closed', logs);
    await until(() => client.state !== 'connected', logs);

    await restart(kinds.toReversed());
    for (const { tls } of members) await until(() => serves(tls, CLIENT), logs);
    await restart(['okapi', 'okapi']);
    for (const { tls } of members) await until(() => serves(tls, CLIENT), logs);
    assert.equal(await plainReply(okapi.plain), 'closed');
    await okapiOutput(['status', `${okapi.dir}/zoo.cfg`, '--client-configuration', CLIENT_FILE]);
    const java = [...SMALL_JVM, ...CLIENT_LINES.map((it) => `-D${it}`), '-cp', javaClasspath()];
    const servers = members.map(({ tls }) => `127.0.0.1:${tls}`).join();
    for (const [args, expected] of [
      [['org.apache.zookeeper.ZooKeeperMain', '-server', servers, 'get', '/kept'], /^value$/m],
      [['okapi.TrackerMain', servers], /^adopted/m],
    ] as const) {
      const { stdout } = await runProgram({
        command: 'java',
        args: [...java, ...args],
        input: '\n',
        timeoutMs: 120_000,
      });
      assert.match(stdout, expected);
    }
  });
}
