/** What a developer can do on every system. The layers `wine` and `macos` also run this file. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { startServer } from '../../../cli/testing/index.ts';
import { connect } from '../../../client/io/connect.ts';
import { asAscii } from '../../../config/properties.ts';
import { DirectoryLock } from '../../../storage/io/directory-lock.ts';
import { freePort } from '../../support/free-port.ts';
import { LocalConsole } from '../../support/local-console.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { IS_WINDOWS } from '../../support/platform.ts';
import { REPOSITORY } from '../../support/repository.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const OKAPI_SERVER = [process.execPath, OKAPI_MAIN, 'server'];
/** Node.js does not start npm.cmd without a shell. */
const NPM = IS_WINDOWS
  ? [process.execPath, path.join(process.execPath, '../node_modules/npm/bin/npm-cli.js')]
  : ['npm'];

async function configure(dataDir: string) {
  const port = await freePort();
  const file = path.join(makeFolder('conf'), 'zoo.cfg');
  const lines = [
    ...[`dataDir=${asAscii(dataDir)}`, `clientPort=${port}`, 'clientPortAddress=127.0.0.1'],
    ...['snapCount=10', 'preAllocSize=64', 'autopurge.purgeInterval=1'],
  ];
  writeFileSync(file, lines.join('\r\n'));
  return { file, address: `127.0.0.1:${port}` };
}

/**
 * Starts a server, and resolves with a function that kills it.
 *
 * @param dataDir its lock names the process of a server that is a descendant of the program
 */
async function serve(t: TestContext, [program, ...args]: readonly string[], dataDir?: string) {
  const env = { ...process.env, npm_config_update_notifier: 'false' };
  const child = spawn(program!, args, { cwd: REPOSITORY, env });
  const closed = once(child, 'close');
  let log = '';
  for (const input of [child.stdout, child.stderr]) {
    createInterface({ input }).on('line', (line) => {
      log += `${line}\n`;
    });
  }
  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null;
  const kill = async (): Promise<void> => {
    if (!hasEnded()) {
      const holder = dataDir && (await DirectoryLock.holder(path.join(dataDir, 'version-2')));
      process.kill(Number(holder?.match(/\d+/)?.[0] ?? child.pid), 'SIGKILL');
    }
    await closed;
    assert.doesNotMatch(log, /EPERM|EBUSY/);
  };
  t.after(kill);
  await until(
    () => hasEnded() || /"serving clients"/.test(log),
    () => log,
  );
  assert(!hasEnded(), log);
  return kill;
}

test('a server of npm start, and the commands on its znodes and files', async (t) => {
  const cwd = makeFolder('é x');
  const dataDir = path.join(cwd, 'new', 'data');
  const { file, address } = await configure(dataDir);
  const okapi = (...args: string[]) => okapiOutput(args, { cwd, env: { OKAPI_SERVER: address } });
  const filesOf = (prefix: string): string[] =>
    readdirSync(path.join(dataDir, 'version-2'))
      .filter((name) => name.startsWith(prefix))
      // By zxid, which is hexadecimal.
      .sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
      .map((name) => path.join(dataDir, 'version-2', name));
  let kill = await serve(t, [...NPM, 'start', '--', file], dataDir);

  await t.test('a second server is refused on the same directory', async () => {
    const second = await runOkapi(['server', (await configure(dataDir)).file]);
    assert.match(second.stderr, /in use by process \d+/);
    assert.notEqual(second.exitCode, 0);
  });

  await t.test('znodes are written, exported, imported, deleted and restored', async () => {
    await okapi('create', '/app', 'one');
    writeFileSync(path.join(cwd, 'app.jsonl'), await okapi('export', '/app'));
    await okapi('import', path.join(cwd, 'app.jsonl'), '/copy');
    await okapi('rm', '/copy');
    assert.match(await okapi('history', '/copy'), /delete/);
    await okapi('undo', '/copy', '--yes');
    assert.match(await okapi('get', '/copy'), /^one/);
    assert.match(await okapi('shell', 'ls', '/'), /app, copy/);
    assert.match(await okapi('status', file), /standalone/);
  });

  await t.test('the server and okapi console serve the console', async (own) => {
    const local = await new LocalConsole(own, ['-s', address]).logIn();
    assert.match(await local.outcome('node?path=/app'), /^200 /);
    for (const origin of [local.origin, `http://${address}`]) {
      assert.match(await (await fetch(`${origin}/ui/`)).text(), /<script/);
    }
  });

  await t.test('it purges old snapshots, and has every write after a kill', async () => {
    const client = await connect(address);
    let count = 0;
    await until(async () => {
      // With checkpoints, a snapshot follows 64 MiB of logs.
      for (let i = 0; i < 10; i++) await client.setData('/app', String(++count).padEnd(1_000_000));
      const snapshots = filesOf('snapshot.').map((it) => path.basename(it));
      return snapshots.length > 0 && !snapshots.includes('snapshot.0');
    }).finally(() => client.close());
    await kill();
    kill = await serve(t, [...OKAPI_SERVER, file]);
    assert.equal(Number(await okapi('get', '/app')), count);
  });

  await t.test('files are examined, backed up and restored, by native paths', async () => {
    const [backup, restored] = [path.join(cwd, 'backup'), path.join('other', 'restored')];
    await okapi('backup', file, backup + path.sep);
    const inside = await runOkapi(['backup', file, path.join(dataDir, 'backup')]);
    assert.match(inside.stderr, /is within/);
    await kill();
    await okapi('doctor', file);
    await okapi('txnlog', 'verify', dataDir + path.sep);
    assert.match(await okapi('txnlog', 'dump', filesOf('log.')[0]!), /setData|Session/);
    assert.match(await okapi('snapshot', 'dump', filesOf('snapshot.').at(-1)!), /\/copy/);
    assert.match(
      await okapi('restore', backup, restored, '--clients-stopped'),
      /dataDir=other\/restored/,
    );
    await okapi('snapshot', 'export', restored, path.join(cwd, 'exported'));
    const copy = await configure(path.join(cwd, 'exported'));
    await serve(t, [...OKAPI_SERVER, copy.file]);
    assert.match(await okapi('get', '/copy', '-s', copy.address), /^one/);
  });
});

test('the files of okapi secure serve a client, also after a renewal', async (t) => {
  const dir = path.join(makeFolder('é x'), 'tls');
  const [peer, election, secure] = [await freePort(), await freePort(), await freePort()];
  await okapiOutput(['secure', `server.1=127.0.0.1:${peer}:${election};${secure}`, '--dir', dir]);
  await serve(t, [...OKAPI_SERVER, path.join(dir, 'server-1', 'zoo.cfg')]);
  await okapiOutput(['secure', 'renew', '--dir', dir]);
  const login = ['--client-configuration', path.join(dir, 'admin', 'client.cfg')];
  assert.match(await okapiOutput(['ls', '/', ...login]), /zookeeper/);
});

for (const members of [1, 3]) {
  test(`okapi/testing with ${members} members keeps its data when the leader restarts`, async (t) => {
    const server = await startServer({ members });
    t.after(server.stop);
    await okapiOutput(['create', '/kept', 'yes', '-s', server.address]);
    const killed = await server.killLeader();
    await killed.restart();
    const { stdout, stderr } = await runOkapi(['get', '/kept', '-s', killed.address]);
    const log = readFileSync(killed.logFile, 'utf8');
    assert.match(stdout, /^yes/, stderr + log);
    assert.doesNotMatch(log, /EPERM|EBUSY/);
  });
}

const LINUX_ONLY = ['service install', 'vip'];
const POSIX_ONLY = ['start', 'stop', 'lock /lock job'];
const REFUSED = [
  ...(process.platform === 'linux' ? [] : LINUX_ONLY),
  ...(IS_WINDOWS ? POSIX_ONLY : []),
];

for (const line of REFUSED) {
  test(`okapi ${line} refuses this system by name, and has its help`, async () => {
    const cwd = makeFolder('refused');
    const { file, address } = await configure(path.join(cwd, 'data'));
    const env = { ZOOCFGDIR: path.dirname(file), OKAPI_SERVER: address };
    const { exitCode, stderr } = await runOkapi(line.split(' '), { cwd, env });
    assert.match(stderr, /^okapi [a-z ]+: not available on (Windows|macOS).*: it needs .+; .+\n$/);
    assert.equal(exitCode, 2);
    assert.deepEqual(readdirSync(cwd), []);
    assert.match(await okapiOutput([...line.replace(/ \/.*/, '').split(' '), '--help']), /Usage/);
  });
}
