/** Runs servers whose secrets are marked, and searches all that they show. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect } from '../../../../client/io/connect.ts';
import { FOUR_LETTER_WORDS } from '../../../../config/four-letter-words.ts';
import { KEYS } from '../../../../config/keys/keys.ts';
import { ChildHandle } from '../../../support/child-handle.ts';
import { fourLetterWord } from '../../../support/four-letter-word.ts';
import { freePort } from '../../../support/free-port.ts';
import { inRepository } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const MAIN = inRepository('dist/cli/main.js');
const MARK = 'SeCrEt';
const NAMES = KEYS.filter(({ secret }) => secret === true).map(({ name }) => name);
const OTHER_NAMES = ['ssl.keyStore.passwrod', 'javax.net.ssl.keyStorePassword'];
const COMMANDS = ['conf', 'envi', 'mntr', 'system_properties', 'initial_configuration'];

process.umask(0o022);

/** Resolves with the output of a command, also if it fails. */
function outputOf(args: readonly string[], env: NodeJS.ProcessEnv): Promise<string> {
  return new Promise((resolve) =>
    execFile(process.execPath, [MAIN, ...args], { env }, (_error, out, err) => resolve(out + err)),
  );
}

test('no output, command line or readable file has a secret of the configuration', async (t) => {
  const dir = await makeTempDir('secrets');
  const [port, peerPort, votePort] = [await freePort(), await freePort(), await freePort()];
  const file = `${dir.path}/zoo.cfg`;
  const token = `${MARK}-token-0123456789`;
  const lines = [
    ...[`dataDir=${dir.path}/data`, 'initLimit=10', 'syncLimit=5', '4lw.commands.whitelist=*'],
    ...['reconfigEnabled=true', 'standaloneEnabled=false', `http.tokenFile=${dir.path}/token`],
    `server.1=127.0.0.1:${peerPort}:${votePort};127.0.0.1:${port}`,
    'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    `java.security.auth.login.config=${dir.path}/jaas`,
    // The quotes cause a warning.
    ...[...NAMES.slice(2), ...OTHER_NAMES].map((name) => `${name}="${MARK}-file"`),
  ];
  await mkdir(`${dir.path}/data`);
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
  const jaas = `Server { ${module} user_bob="${MARK}"; };`;
  for (const [name, text] of Object.entries({
    'zoo.cfg': lines.join('\n'),
    jaas,
    token,
    'data/myid': '1',
  })) {
    await writeFile(`${dir.path}/${name}`, text, { mode: 0o600 });
  }
  const flagsOf = (names: readonly string[], kind: string): readonly string[] =>
    names.map((name) => `-Dzookeeper.${name}=${MARK}-${kind}`);
  const JVMFLAGS = flagsOf(NAMES, 'variable').join(' ');
  const env = { ...process.env, JVMFLAGS, OKAPI_LOG_LEVEL: 'trace' };
  t.after(async () => {
    await outputOf(['stop', file], env);
    await dir.remove();
  });
  const started = await outputOf(['start', file, ...flagsOf(NAMES.slice(1), 'argument')], env);
  assert.match(started, /STARTED/);
  const sasl = { username: 'bob', password: MARK };
  const client = await connect({ servers: `127.0.0.1:${port}`, sasl, connectTimeoutMs: 60_000 });
  await client.addAuth('digest', `bob:${MARK}`);
  await client.create('/app', `${MARK}-data`);
  const shown = new Map([['start', started]]);
  for (const word of FOUR_LETTER_WORDS.filter((it) => it !== 'stmk')) {
    shown.set(word, await fourLetterWord(port, word));
  }
  await client.close();
  for (const name of COMMANDS) {
    const headers = { authorization: `Bearer ${token}` };
    const reply = await fetch(`http://127.0.0.1:${port}/commands/${name}`, { headers });
    assert.equal(reply.status, 200, name);
    shown.set(`/${name}`, await reply.text());
  }
  for (const args of [
    ['doctor', file],
    ['status', file],
    ['backup', file, `${dir.path}/backup`],
  ]) {
    shown.set(args[0]!, await outputOf(args, env));
  }
  if (process.platform === 'linux') {
    const pid = await readFile(`${dir.path}/data/zookeeper_server.pid`, 'utf8');
    shown.set('command line', await readFile(`/proc/${pid}/cmdline`, 'utf8'));
  }
  assert.match(await outputOf(['stop', file], env), /STOPPED/);
  const names = await readdir(dir.path, { recursive: true });
  assert.ok(
    names.includes('zoo.cfg.bak') && names.includes('backup/version-2'),
    shown.get('backup'),
  );
  // The data of the server is protected by the mode of its directory.
  for (const name of names.filter((it) => !it.startsWith('data/version-2/'))) {
    const facts = await stat(`${dir.path}/${name}`);
    if (!facts.isFile() || (facts.mode & 0o044) === 0) continue;
    shown.set(name, await readFile(`${dir.path}/${name}`, 'latin1'));
  }
  assert.ok(shown.has('data/zookeeper_server.out'));
  const leaks = [...shown].flatMap(([name, text]) =>
    text.split('\n').flatMap((line) => (line.includes(MARK) ? `${name}: ${line}` : [])),
  );
  assert.deepEqual(leaks, []);
});

test('SIGUSR1 and SIGQUIT write the state to the log, and open no debugger', async (t) => {
  const dir = await makeTempDir('signals');
  const args = [MAIN, 'server', '-DclientPortAddress=127.0.0.1', `${await freePort()}`, dir.path];
  const server = new ChildHandle(spawn(process.execPath, args));
  t.after(async () => {
    await server.end();
    await dir.remove();
  });
  await server.untilLog(/serving clients/);
  for (const signal of ['SIGUSR1', 'SIGQUIT'] as const) {
    await server.kill(signal);
    await server.untilLog(new RegExp(`"signal":"${signal}","mode":"standalone"`));
  }
  assert.doesNotMatch(server.log, /Debugger/);
});
