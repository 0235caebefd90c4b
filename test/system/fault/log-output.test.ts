import { equal, match, ok } from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, skipWithoutOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { untestedNodeOptions } from '../../support/untested-node.ts';
import { until } from '../../support/until.ts';

const TERMINAL = path.resolve(import.meta.dirname, '../../../../test/system/fault/terminal.py');
const PATIENCE_MS = 20_000;
const skip = process.platform === 'linux' ? skipWithoutOkapi() : 'needs /dev/full and named pipes';

type Output = number | 'ignore' | 'pipe';
type Server = { readonly port: number; readonly child: ChildProcess };

/** Starts a server with these outputs. Resolves when it serves. */
async function start(
  t: TestContext,
  stdout: Output,
  options: {
    readonly stderr?: Output;
    readonly nodeArgs?: readonly string[];
    /** The program that starts the server, and its arguments. */
    readonly program?: readonly string[];
  } = {},
): Promise<Server> {
  const temp = await makeTempDir('log-output');
  const port = await freePort();
  const config = path.join(temp.path, 'zoo.cfg');
  await writeFile(
    config,
    `dataDir=${temp.path}/data\nclientPort=${port}\n4lw.commands.whitelist=*\n`,
  );
  const node = [process.execPath, ...(options.nodeArgs ?? []), OKAPI_MAIN, 'server', config];
  const [program, ...args] = [...(options.program ?? []), ...node];
  const child = spawn(program!, args, {
    stdio: ['ignore', stdout, options.stderr ?? 'ignore'],
  });
  const ended = once(child, 'exit');
  t.after(async () => {
    child.kill('SIGKILL');
    await ended;
    await temp.remove();
  });
  await until(
    async () => (await fourLetterWord(port, 'srvr', 1000).catch(() => '')).includes('Mode: '),
    'it serves',
  );
  return { port, child };
}

async function write({ port }: Server): Promise<void> {
  const client = await connect({ servers: `127.0.0.1:${port}` });
  await client.create('/node', Buffer.from('data'));
  equal((await client.getData('/node')).data?.toString(), 'data');
  await client.close();
}

async function stop({ child }: Server): Promise<void> {
  child.kill('SIGTERM');
  await until(() => child.exitCode !== null || child.signalCode !== null, 'it ends');
  equal(child.exitCode, 0);
}

/** A full named pipe whose reader is this process. */
class FullPipe {
  readonly writer: number;
  readonly #reader: number;

  private constructor(file: string) {
    this.#reader = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
    this.writer = openSync(file, constants.O_WRONLY);
    const filler = openSync(file, constants.O_WRONLY | constants.O_NONBLOCK);
    for (let bytes = 1 << 16; bytes >= 1;) {
      try {
        writeSync(filler, Buffer.alloc(bytes, '\n'));
      } catch (error) {
        equal((error as NodeJS.ErrnoException).code, 'EAGAIN');
        bytes >>= 1;
      }
    }
    closeSync(filler);
  }

  static async make(t: TestContext): Promise<FullPipe> {
    const temp = await makeTempDir('pipe');
    const file = path.join(temp.path, 'pipe');
    equal(spawnSync('mkfifo', [file]).status, 0);
    const pipe = new FullPipe(file);
    t.after(async () => {
      closeSync(pipe.#reader);
      await temp.remove();
    });
    return pipe;
  }

  /** Returns the current content of the pipe. */
  read(): string {
    let text = '';
    const bytes = Buffer.alloc(1 << 16);
    for (;;) {
      try {
        const count = readSync(this.#reader, bytes);
        if (count === 0) return text;
        text += bytes.toString('utf8', 0, count);
      } catch (error) {
        equal((error as NodeJS.ErrnoException).code, 'EAGAIN');
        return text;
      }
    }
  }
}

test('okapi server serves and stops when its log is on a full disk', { skip }, async (t) => {
  const full = openSync('/dev/full', 'w');
  t.after(() => closeSync(full));
  const server = await start(t, full, { stderr: full });
  await write(server);
  match(await fourLetterWord(server.port, 'mntr'), /^zk_log_lines_dropped_count\t0$/m);
  await stop(server);
});

test('okapi server serves and stops when nobody reads its log', { skip }, async (t) => {
  const pipe = await FullPipe.make(t);
  const server = await start(t, pipe.writer, { stderr: pipe.writer });
  closeSync(pipe.writer);
  await write(server);
  await stop(server);
});

test('okapi server writes the queued lines when its log is read again', { skip }, async (t) => {
  const pipe = await FullPipe.make(t);
  const server = await start(t, pipe.writer);
  closeSync(pipe.writer);
  await write(server);
  let text = '';
  await until(() => {
    text += pipe.read();
    return /"msg":"serving clients"/.test(text);
  }, 'the first line is there');
  await stop(server);
  match(text + pipe.read(), /"signal":"SIGTERM","msg":"stopping"/);
});

test('okapi server continues when the reader of its log has gone', { skip }, async (t) => {
  const server = await start(t, 'pipe', { stderr: 'pipe' });
  server.child.stdout?.destroy();
  server.child.stderr?.destroy();
  await write(server);
  await stop(server);
});

const skipTerminal =
  skip || (spawnSync('python3', ['--version']).error === undefined ? false : 'needs Python');

for (const state of ['stopped', 'closed'] as const) {
  test(`okapi server serves and stops when its terminal is ${state}`, {
    skip: skipTerminal,
  }, async (t) => {
    const server = await start(t, 'ignore', { program: ['python3', TERMINAL, state] });
    await write(server);
    await stop(server);
  });
}

test('okapi server serves with a stopped terminal on an untested Node.js', {
  skip: skipTerminal,
}, async (t) => {
  const temp = await makeTempDir('untested-node');
  t.after(temp.remove);
  const nodeArgs = await untestedNodeOptions(temp.path);
  // A stop would wait for the terminal, so the server is killed with its parent.
  const program = ['python3', TERMINAL, 'stopped', 'setpriv', '--pdeathsig', 'KILL'];
  await write(await start(t, 'ignore', { nodeArgs, program }));
});

test('okapi server switches its log to debug and back when it receives SIGUSR2', {
  skip,
}, async (t) => {
  const { child } = await start(t, 'pipe');
  let text = '';
  child.stdout?.on('data', (chunk: Buffer) => {
    text += chunk.toString();
  });
  for (const expected of ['debug', 'info']) {
    child.kill('SIGUSR2');
    await until(
      () => text.includes(`"logLevel":"${expected}","msg":"log level changed"}`),
      `the level is ${expected}`,
    );
    text = '';
  }
  await stop({ port: 0, child });
});

test('okapi server logs an unexpected error before it exits', { skip }, async (t) => {
  const thrower = 'process.on("SIGALRM", () => Promise.reject(new Error("a defect")))';
  const nodeArgs = ['--import', `data:text/javascript,${encodeURIComponent(thrower)}`];
  const { child } = await start(t, 'pipe', { nodeArgs });
  let text = '';
  child.stdout?.on('data', (chunk: Buffer) => {
    text += chunk.toString();
  });
  child.kill('SIGALRM');
  await once(child, 'close');
  equal(child.exitCode, 1);
  match(text, /"error":"Error: a defect\\n.*"msg":"unexpected error; exiting"/);
});

for (const [command, exitCode, expected] of [
  [['--help'], 0, 1],
  [['version'], 0, 1],
  [['status', '127.0.0.1:1'], 1, 1],
  [['server', '--unknown'], 2, 2],
  [['doctor', '/nowhere'], 1, 1],
] as const) {
  test(`okapi ${command.join(' ')} keeps its exit code when nobody reads its output`, {
    skip,
  }, () => {
    const full = openSync('/dev/full', 'w');
    const run = (stdio: [Output, Output, Output]): ReturnType<typeof spawnSync> =>
      spawnSync(process.execPath, [OKAPI_MAIN, ...command], { stdio, timeout: PATIENCE_MS });
    equal(run(['ignore', 'ignore', full]).status, exitCode, 'standard error on a full disk');
    const { status, stderr } = run(['ignore', full, 'pipe']);
    equal(status, expected, 'standard output on a full disk');
    ok(String(stderr) !== '' && !/ {4}at /.test(String(stderr)), String(stderr));
    const line = `"$@" | true; exit \${PIPESTATUS[0]}`;
    const args = ['-c', line, 'bash', process.execPath, OKAPI_MAIN, ...command];
    const piped = spawnSync('bash', args, { timeout: PATIENCE_MS });
    equal(piped.status, exitCode, 'a closed pipe');
    ok(!/ {4}at /.test(String(piped.stderr)), String(piped.stderr));
    closeSync(full);
  });
}
