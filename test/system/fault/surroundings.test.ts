import { equal, match } from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, chmod, mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, skipWithoutOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const TERMINAL = path.resolve(import.meta.dirname, '../../../../test/system/fault/terminal.py');
const PATIENCE_MS = 20_000;
/** The system has no user with this id, as in containers with an arbitrary user id. */
const UNKNOWN_USER = 54_321;
const WORDS = ['ruok', 'srvr', 'stat', 'mntr', 'envi', 'conf', 'dirs'];

type Server = {
  /** A separate directory in which the server was started. */
  readonly directory: string;
  /** Resolves with the answer to a four-letter word. Empty if the server does not answer. */
  ask(word: string): Promise<string>;
  signal(name: NodeJS.Signals): void;
  readonly config: string;
  readonly ended: Promise<number | null>;
};

async function start(
  t: TestContext,
  options: {
    readonly user?: number;
    readonly program?: readonly string[];
    readonly hasFile?: boolean;
  } = {},
): Promise<Server> {
  const { user, program: before = [], hasFile = true } = options;
  const temp = await makeTempDir('surroundings');
  const directory = path.join(temp.path, 'here');
  await mkdir(directory);
  for (const each of [temp.path, directory]) await chmod(each, 0o777);
  const port = await freePort();
  const config = path.join(temp.path, 'zoo.cfg');
  const lines = [`dataDir=${temp.path}/data`, `clientPort=${port}`, '4lw.commands.whitelist=*'];
  await writeFile(config, lines.join('\n'));
  const operands = hasFile ? [config] : [`${port}`, `${temp.path}/data`];
  const [program, ...args] = [...before, process.execPath, OKAPI_MAIN, 'server', ...operands];
  const child = spawn(program!, args, {
    cwd: directory,
    stdio: 'ignore',
    ...(user === undefined ? {} : { uid: user, gid: user }),
  });
  const ended = once(child, 'exit').then(([code]) => code as number | null);
  t.after(async () => {
    child.kill('SIGKILL');
    await ended;
    await temp.remove();
  });
  const ask = (word: string): Promise<string> =>
    fourLetterWord(port, word, PATIENCE_MS).catch(() => '');
  const end = performance.now() + PATIENCE_MS;
  while (!(await ask('srvr')).includes('Mode: ')) {
    if (child.exitCode !== null || performance.now() > end) throw new Error('it does not serve');
    await delay(20);
  }
  return { directory, config, ask, signal: (name) => child.kill(name), ended };
}

async function expectWords(server: Server): Promise<void> {
  for (const word of WORDS) match(await server.ask(word), /./, word);
}

test('okapi server answers four-letter words when its user is unknown to the system', {
  skip: process.getuid?.() === 0 ? skipWithoutOkapi() : 'only root may choose a user',
}, async (t) => {
  const server = await start(t, { user: UNKNOWN_USER });
  await expectWords(server);
  match(await server.ask('envi'), /^user\.name=\?$/m);
  server.signal('SIGTERM');
  equal(await server.ended, 0);
});

test('okapi server continues when the directory it was started in is removed', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const server = await start(t);
  await rm(server.directory, { recursive: true });
  await expectWords(server);
  server.signal('SIGTERM');
  equal(await server.ended, 0);
});

test('okapi server continues after SIGHUP when nohup started it without a terminal', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const server = await start(t, { program: ['nohup'] });
  server.signal('SIGHUP');
  await expectWords(server);
  server.signal('SIGTERM');
  equal(await server.ended, 0);
});

const NEEDS_TERMINAL = {
  skip:
    spawnSync('python3', ['--version']).error === undefined ? skipWithoutOkapi() : 'needs Python',
};

test(
  'okapi server without a file stops cleanly after SIGHUP when it has a terminal',
  NEEDS_TERMINAL,
  async (t) => {
    const server = await start(t, { program: ['python3', TERMINAL, 'closed'], hasFile: false });
    server.signal('SIGHUP');
    equal(await server.ended, 0);
  },
);

test(
  'okapi server reloads in a terminal, and neither stops nor reloads when that is closed',
  NEEDS_TERMINAL,
  async (t) => {
    const server = await start(t, { program: ['python3', TERMINAL, 'controlling'] });
    const limit = async () => /^maxClientCnxns=(\d+)$/m.exec(await server.ask('conf'))?.[1];
    await appendFile(server.config, '\nmaxClientCnxns=11');
    server.signal('SIGHUP');
    await until(async () => (await limit()) === '11');

    await appendFile(server.config, '\nmaxClientCnxns=12');
    server.signal('SIGUSR1');
    await until(() => existsSync(path.join(server.directory, 'closed')));
    await appendFile(server.config, '\nmaxCnxns=100');
    await until(async () => /Needs reload: .*maxCnxns/.test(await server.ask('srvr')));
    equal(await limit(), '11');

    // For a moment, a signal still counts as a report of the closed terminal.
    await until(async () => {
      server.signal('SIGHUP');
      return (await limit()) === '12';
    });
    server.signal('SIGTERM');
    equal(await server.ended, 0);
  },
);
