/** `okapi start`, `stop` and `restart`, compared with Debian's zkServer.sh. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, rename, stat, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { lookUpProcess } from '../../../cli/run/control/io/process-lookup.ts';
import { connect } from '../../../client/io/connect.ts';
import { isRunning } from '../../../lib/io/is-running.ts';
import { findDebianApache } from '../../support/apache-server.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { type ProgramResult, runProgram, skipUnless } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const ZK_SERVER = '/usr/share/zookeeper/bin/zkServer.sh';
const WITHOUT_SCRIPT = skipUnless(
  existsSync(ZK_SERVER) && findDebianApache().kind === 'found',
  'install the Debian package zookeeper, whose script this test runs',
);

/** A directory with zoo.cfg, and what runs in it. */
class Site {
  readonly configFile: string;
  readonly dataDir: string;
  readonly port: number;
  readonly #folder: string;

  private constructor(folder: string, port: number) {
    this.#folder = folder;
    this.configFile = path.join(folder, 'zoo.cfg');
    this.dataDir = path.join(folder, 'data');
    this.port = port;
  }

  static async make(t: TestContext, lines = ''): Promise<Site> {
    const temp = await makeTempDir('control');
    const site = new Site(temp.path, await freePort());
    const { dataDir, port, configFile } = site;
    const address = `clientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n`;
    await writeFile(configFile, `dataDir=${dataDir}\n${address}${lines}`);
    t.after(async () => {
      const pid = await site.pid();
      if (pid !== null) await site.okapi('stop');
      await temp.remove();
    });
    return site;
  }

  get pidFile(): string {
    return path.join(this.dataDir, 'zookeeper_server.pid');
  }

  async pid(): Promise<number | null> {
    return existsSync(this.pidFile) ? Number(await readFile(this.pidFile, 'utf8')) : null;
  }

  okapi(command: string, env: Readonly<Record<string, string>> = {}): Promise<ProgramResult> {
    return runOkapi([...command.split(' '), this.configFile], { env });
  }

  /** Runs Debian's script with directories of this site. */
  async zkServer(command: string): Promise<ProgramResult> {
    const bin = path.join(this.#folder, 'bin');
    const script = path.join(bin, 'zkServer.sh');
    if (!existsSync(bin)) {
      const apache = findDebianApache();
      assert.equal(apache.kind, 'found');
      const classpath = apache.kind === 'found' ? apache.classpath : '';
      await mkdir(bin);
      await symlink(ZK_SERVER, script);
      const settings = { ZOOCFGDIR: this.#folder, ZOO_LOG_DIR: this.#folder, JAVA: 'java' };
      const lines = Object.entries({ ...settings, CLASSPATH: classpath, JMXDISABLE: 'true' });
      const text = lines.map(([name, value]) => `${name}='${value}'\n`).join('');
      await writeFile(path.join(bin, 'zkEnv.sh'), text);
    }
    return runProgram({ command: script, args: [command, this.configFile], timeoutMs: 120_000 });
  }
}

/** Output with its numbers and paths replaced, to compare two programs. */
function shape({ exitCode, stdout }: ProgramResult): string {
  return `${exitCode}: ${stdout.replace(/\d{2,}/g, 'N').replace(/\/\S*\//g, '')}`;
}

test('okapi start, status and stop print what zkServer.sh prints', {
  skip: WITHOUT_SCRIPT,
}, async (t) => {
  const okapi = await Site.make(t);
  const apache = await Site.make(t);
  const compare = async (...commands: readonly string[]): Promise<void> => {
    for (const command of commands) {
      const [ours, theirs] = [await okapi.okapi(command), await apache.zkServer(command)];
      assert.equal(shape(ours), shape(theirs), `${command}: ${ours.stderr}${theirs.stderr}`);
    }
  };
  const compareStatus = async (line: string): Promise<void> => {
    const [ours, theirs] = [await okapi.okapi('status'), await apache.zkServer('status')];
    assert.equal(ours.exitCode, theirs.exitCode);
    for (const { stdout } of [ours, theirs]) assert.ok(stdout.split('\n').includes(line), stdout);
  };
  // zkServer.sh waits one second, and not for its server.
  const untilApacheSays = (reply: RegExp): Promise<void> =>
    until(
      async () => reply.test(await fourLetterWord(apache.port, 'srvr').catch(String)),
      () => `the reply of Apache's server does not match ${reply}`,
    );
  await compare('stop', 'start', 'start');
  await untilApacheSays(/^Mode: /m);
  await compareStatus('Mode: standalone');
  await compare('stop', 'stop');
  await untilApacheSays(/ECONNREFUSED/);
  await compareStatus('Error contacting service. It is probably not running.');
});

test('okapi stop and status work with a server that zkServer.sh has started', {
  skip: WITHOUT_SCRIPT,
}, async (t) => {
  const site = await Site.make(t);
  assert.match((await site.zkServer('start')).stdout, /STARTED/);
  assert.match((await site.okapi('start')).stdout, /already running as process \d+\.\n$/);
  const pid = await site.pid();
  assert.equal((await site.okapi('stop')).stdout, 'Stopping zookeeper ... STOPPED\n');
  assert.deepEqual(await lookUpProcess(pid ?? 0, site.configFile), { kind: 'ended' });
});

test("Apache's server with another zoo.cfg is known by its dataDir", {
  skip: WITHOUT_SCRIPT,
}, async (t) => {
  const apache = await Site.make(t);
  await apache.zkServer('start');
  await until(
    async () => /^Mode: /m.test(await fourLetterWord(apache.port, 'srvr').catch(String)),
    () => "Apache's server does not serve",
  );
  const pid = await apache.pid();
  const copy = await Site.make(t);
  await cp(apache.dataDir, copy.dataDir, { recursive: true });
  assert.match((await copy.okapi('stop')).stdout, /no zookeeper to stop .*, and serves /);
  const shared = await copy.okapi('start', { ZOOPIDFILE: apache.pidFile });
  assert.match(shared.stderr, /stop it, or set another ZOOPIDFILE/);

  const successor = await Site.make(t, `dataDir=${apache.dataDir}/\n`);
  await rename(apache.configFile, `${apache.configFile}.old`);
  const refusals = [await successor.okapi('stop'), await successor.okapi('start')];
  await rename(`${apache.configFile}.old`, apache.configFile);
  for (const { exitCode, stderr } of refusals) {
    assert.equal(exitCode, 1);
    assert.match(stderr, new RegExp(`cannot be read; run kill ${pid} `));
  }
  assert.match((await successor.okapi('start')).stdout, new RegExp(`running as process ${pid}`));
  assert.match((await successor.okapi('stop')).stdout, /STOPPED/);
  assert.deepEqual(await lookUpProcess(pid!, apache.configFile), { kind: 'ended' });
});

test("no server starts on the log that Apache's writes, also with another port and pid file", {
  skip: WITHOUT_SCRIPT,
}, async (t) => {
  const apache = await Site.make(t);
  await apache.zkServer('start');
  const client = await connect({ servers: `127.0.0.1:${apache.port}`, connectTimeoutMs: 60_000 });
  t.after(() => client.close());
  await client.create('/before', Buffer.alloc(0));
  const beside = await Site.make(t, `dataDir=${apache.dataDir}\n`);
  const env = { ZOOPIDFILE: `${beside.configFile}.pid` };
  const pid = await apache.pid();
  const log = `${apache.dataDir}/version-2/log.1`;
  const { size } = await stat(log);
  const report = await beside.okapi('doctor');
  assert.match(report.stdout, new RegExp(`Apache ZooKeeper writes to .*process ${pid}`));
  assert.match((await beside.okapi('service check')).stdout, new RegExp(`^process ${pid} serves`));
  const { exitCode, stderr } = await beside.okapi('start', env);
  if (exitCode === 0) await beside.okapi('stop', env);
  assert.match(stderr, new RegExp(`in use by process ${pid} \\(Apache ZooKeeper\\); stop that`));
  assert.equal((await stat(log)).size, size);

  const copy = await Site.make(t);
  await cp(`${apache.dataDir}/version-2`, `${copy.dataDir}/version-2`, { recursive: true });
  assert.match((await copy.okapi('start')).stdout, /STARTED/);
  await client.close();
});

test('the variables of zookeeper-env.sh and java.env count, or are named', async (t) => {
  const site = await Site.make(t);
  const folder = path.dirname(site.configFile);
  const run = (command: string, directory = folder): Promise<ProgramResult> => {
    return runOkapi(['--config', directory, command], { cwd: folder });
  };
  // The scripts are written while a server runs.
  await site.okapi('start');
  await rename(site.configFile, `${folder}/one.cfg`);
  await symlink(`${folder}/one.cfg`, site.configFile);
  const script = 'ZOOCFG=one.cfg\nTOP=$ZOOCFGDIR\nRUN=$TOP/run\nexport ZOOPIDFILE="$RUN/zk.pid"\n';
  await writeFile(`${folder}/zookeeper-env.sh`, script);
  await writeFile(`${folder}/java.env`, 'ZOO_LOG_DIR=$RUN/log\nZOO_DATADIR=/x\nJMXPORT=9\n');
  const { stdout, stderr } = await run('restart');
  try {
    assert.equal(stdout, 'Stopping zookeeper ... STOPPED\nStarting zookeeper ... STARTED\n');
    assert.match(stderr, /^Using config: .*\/one\.cfg$/m);
    assert.match(stderr, /^ZOO_DATADIR=\/x has no effect, as with zkServer\.sh/m);
    assert.match(stderr, /java\.env: these variables do not apply to Okapi: JMXPORT$/m);
    assert.doesNotMatch(stderr, /do not apply.*(TOP|RUN)/);
    assert.ok(isRunning(Number(await readFile(`${folder}/run/zk.pid`, 'utf8'))));
    assert.match((await readdir(`${folder}/run/log`)).join(), /^zookeeper-.*-server-.*\.out$/);
    // The zoo.cfg of the current directory is not that of the named one.
    const elsewhere = await run('stop', `${folder}/run`);
    assert.match(elsewhere.stderr, /there is no configuration file at \S*\/run\/zoo\.cfg;/);
  } finally {
    assert.equal((await run('stop')).stdout, 'Stopping zookeeper ... STOPPED\n');
  }
});

test('okapi start returns when the server serves, and restart replaces it', async (t) => {
  const site = await Site.make(t);
  assert.equal((await site.okapi('start')).stdout, 'Starting zookeeper ... STARTED\n');
  const status = await site.okapi('status');
  assert.deepEqual([status.exitCode, status.stdout], [0, 'Mode: standalone\n']);
  const first = await site.pid();
  assert.equal(
    (await site.okapi('restart')).stdout,
    'Stopping zookeeper ... STOPPED\nStarting zookeeper ... STARTED\n',
  );
  const second = await site.pid();
  assert.ok(first !== null && second !== null && first !== second);
  const found = [first, second].map((pid) => lookUpProcess(pid, site.configFile));
  assert.deepEqual(await Promise.all(found), [{ kind: 'ended' }, { kind: 'server' }]);
  const logFile = path.join(site.dataDir, 'zookeeper_server.out');
  await until(
    async () => /serving clients/.test(await readFile(logFile, 'utf8')),
    () => `${logFile} does not say that the server serves`,
  );
});

test('okapi start prints the reason when the server fails right away', async (t) => {
  const running = await Site.make(t);
  await running.okapi('start');
  // Another server answers on the port, which must not be taken for the new one.
  const site = await Site.make(t, `clientPort=${running.port}\n`);
  const failed = await site.okapi('start');
  assert.deepEqual(
    [failed.exitCode, failed.stdout],
    [1, 'Starting zookeeper ... FAILED TO START\n'],
  );
  assert.match(failed.stderr, new RegExp(`okapi: .*${running.port}.* is in use`));
  assert.equal(await site.pid(), null);
  const withoutLog = await site.okapi('start', { ZOO_LOG_DIR: site.configFile });
  assert.equal(withoutLog.stdout, 'Starting zookeeper ... FAILED TO START\n');
  assert.match(withoutLog.stderr, /zoo\.cfg: it already exists/);
  const invalid = await Site.make(t, 'tickTime=x\n');
  const rejected = await invalid.okapi('start');
  assert.deepEqual([rejected.exitCode, rejected.stdout], [2, '']);
  assert.match(rejected.stderr, /tickTime=x is not accepted/);
});

test('okapi stop signals no other program when its pid file is stale', async (t) => {
  const site = await Site.make(t);
  const other = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
  t.after(() => other.kill('SIGKILL'));
  await mkdir(site.dataDir);
  await writeFile(site.pidFile, String(other.pid));
  const stopped = await site.okapi('stop');
  assert.equal(stopped.exitCode, 0);
  assert.match(stopped.stdout, /no zookeeper to stop \(process \d+ of .* is another program now: /);
  assert.ok(isRunning(other.pid!));
  assert.equal(await site.pid(), null);

  await writeFile(site.pidFile, String(other.pid));
  assert.equal((await site.okapi('start')).stdout, 'Starting zookeeper ... STARTED\n');
  assert.notEqual(await site.pid(), other.pid);
  const exited = once(other, 'exit');
  other.kill('SIGKILL');
  await exited;
  await site.okapi('stop');
  for (const [text, why] of [
    [String(other.pid), /process \d+ of .* has ended/],
    ['', /contains no process number/],
  ] as const) {
    await writeFile(site.pidFile, text);
    assert.match((await site.okapi('stop')).stdout, why);
  }
});

test('okapi stop reports a server that okapi start has not started', async (t) => {
  const site = await Site.make(t);
  await site.okapi('start');
  const pid = await site.pid();
  const env = { ZOOPIDFILE: path.join(site.dataDir, 'other.pid') };
  const stopped = await site.okapi('stop', env);
  assert.equal(stopped.exitCode, 1);
  assert.match(stopped.stderr, new RegExp(`Process ${pid} serves this data`));
});
