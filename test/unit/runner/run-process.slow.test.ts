import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import path from 'node:path';
import { describe, test } from 'node:test';
import {
  type ProcessOptions,
  type ProcessResult,
  runProcess,
} from '../../support/runner/run-process.ts';
import { makeFolder } from '../../support/temp-dir.ts';

/** Runs files `0.test.cjs`, `1.test.cjs` and so on, which have these texts. */
async function runFiles(
  texts: readonly string[],
  options: Partial<ProcessOptions> = {},
): Promise<ProcessResult> {
  const folder = makeFolder('run-process');
  const files = texts.map((_text, i) => path.join(folder, `${i}.test.cjs`));
  await Promise.all(files.map((file, i) => writeFile(file, texts[i]!)));
  const usual = { env: { WORD: 'yes' }, timeoutMs: 60_000, graceMs: 30_000 };
  return runProcess(files, { ...usual, onLine: () => {}, ...options });
}

function testWith(body: string, title = 'a test'): string {
  return `require('node:test')('${title}', async () => { ${body} });`;
}

const namesOf = (files: readonly string[]): string[] => files.map((file) => path.basename(file));

test('files that share a process pass together', async () => {
  const { hasPassed, report, notBegun } = await runFiles([testWith(''), testWith('')]);
  deepEqual([hasPassed, notBegun], [true, []], report);
  match(report, /^ℹ pass 2$/m);
});

test('each file of a shared process has the time of its own tests', async () => {
  const waits = testWith(`await require('node:timers/promises').setTimeout(300);`);
  const { durationsMs } = await runFiles([testWith(''), waits]);
  deepEqual(namesOf(Object.keys(durationsMs)), ['0.test.cjs', '1.test.cjs']);
  ok(Object.values(durationsMs)[1]! > 150);
});

test('a file that cannot be loaded fails, and the other files of its process run', async () => {
  const result = await runFiles([`throw new Error('the reason');`, testWith('', 'the next')]);
  equal(result.hasPassed, false);
  match(result.report, /✖ \S*0\.test\.cjs loads.*✔ the next.*the reason/s);
});

for (const [when, text, expected] of [
  ['is killed in a test', testWith(`process.kill(process.pid, 'SIGKILL');`), ['2.test.cjs']],
  ['exits with code 0 in a test', testWith('process.exit(0);'), ['2.test.cjs']],
  ['exits while it loads', 'process.exit(0);', ['0.test.cjs', '2.test.cjs']],
] as const) {
  test(`a shared process that ${when} fails, and names the files that have not begun`, async () => {
    const result = await runFiles([testWith(''), text, testWith('')]);
    equal(result.hasPassed, false);
    match(result.report, /the process ended in \S*1\.test\.cjs/);
    deepEqual(namesOf(result.notBegun), expected);
  });
}

const IMPATIENT = { graceMs: 500 };
const LISTEN = `require('node:net').createServer().listen(0, '127.0.0.1');`;

test('a failed test that leaves a port open ends the process, and its error is reported', async () => {
  const fails = testWith(`${LISTEN} throw Error('the reason');`);
  const { hasPassed, report } = await runFiles([fails], IMPATIENT);
  equal(hasPassed, false);
  match(report, /left something open: .*TCPServerWrap/);
  match(report, /^ℹ fail 1$.*the reason/ms);
  doesNotMatch(report, /killed after/);
});

test('a test that passes but leaves a port open fails the process', async () => {
  const { hasPassed, report } = await runFiles([testWith(LISTEN)], IMPATIENT);
  equal(hasPassed, false);
  match(report, /left something open/);
});

test('a hook that throws after the tests fails the process, also with an open port', async () => {
  const hook = `require('node:test').after(() => { throw Error('the reason'); });`;
  for (const body of ['', LISTEN]) {
    const { hasPassed, report } = await runFiles([hook + testWith(body)], IMPATIENT);
    equal(hasPassed, false, report);
    doesNotMatch(report, /killed after/);
  }
});

test('a test that waits forever fails', async () => {
  const waits = testWith(`${LISTEN} await new Promise(() => {});`);
  equal((await runFiles([waits], { ...IMPATIENT, timeoutMs: 1000 })).hasPassed, false);
});

test('a process that loads file after file does not count as hung', async () => {
  const blocks = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);';
  const texts = [...Array<string>(24).fill(blocks), testWith('')];
  const { hasPassed, report } = await runFiles(texts, { timeoutMs: 5000, graceMs: 5000 });
  equal(hasPassed, true, report);
});

describe('runProcess', () => {
  const run = (body: string, limits = {}): Promise<ProcessResult> =>
    runFiles([testWith(body)], limits);

  test('reports whether the tests have passed', async () => {
    const passed = await run(`require('node:assert').equal(process.env.WORD, 'yes');`);
    const failed = await run(`throw new Error('the reason');`);
    deepEqual([passed.hasPassed, failed.hasPassed], [true, false]);
    match(failed.report, /the reason/);
  });

  test('kills a test that ignores SIGTERM', async () => {
    const result = await run(`process.on('SIGTERM', () => {}); for (;;);`, {
      ...IMPATIENT,
      timeoutMs: 1000,
    });
    equal(result.hasPassed, false);
  });

  test('kills the processes that a test leaves', async (t) => {
    const server = createServer().listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    // The process runs for as long as it has its connection.
    const program = `require('node:net').connect(${port}, '127.0.0.1', () => console.log('up'))`;
    const ended = once(server, 'connection').then(([socket]) => once(socket.resume(), 'close'));
    const result = await run(`
      const child = require('node:child_process').spawn(process.execPath, ['-e', "${program}"]);
      await require('node:events').once(child.stdout, 'data');
      for (const each of [child, ...child.stdio]) each.unref();`);
    equal(result.hasPassed, true, result.report);
    await ended;
  });
});
