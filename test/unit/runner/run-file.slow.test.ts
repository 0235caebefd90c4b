import { deepEqual, equal, match } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import path from 'node:path';
import { describe, test } from 'node:test';
import { type FileResult, runFile } from '../../runner/run-file.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const isMissing = spawnSync('timeout', ['--version']).error !== undefined;
const skip = isMissing && process.env['CI'] !== 'true' ? 'timeout is not installed' : false;

async function run(body: string, timeoutMs = 60_000): Promise<FileResult> {
  const file = path.join(makeFolder('run-file'), 'a.test.cjs');
  await writeFile(file, `require('node:test')('a test', async () => { ${body} });`);
  return runFile(file, { env: { WORD: 'yes' }, niceness: 0, timeoutMs, graceMs: 500 });
}

describe('runFile', { skip }, () => {
  test('reports whether the tests have passed', async () => {
    const passed = await run(`require('node:assert').equal(process.env.WORD, 'yes');`);
    const failed = await run(`throw new Error('the reason');`);
    deepEqual([passed.hasPassed, failed.hasPassed], [true, false]);
    match(failed.report, /the reason/);
  });

  test('kills a test that ignores SIGTERM', async () => {
    const result = await run(`process.on('SIGTERM', () => {}); for (;;);`, 1000);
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
