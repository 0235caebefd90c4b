import { deepEqual, equal, fail } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { sinkFor } from '../../../../../server/io/log/log-sink.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { until } from '../../../../support/until.ts';

test('lines that wait for a thread precede the last ones, and are written once', async (t) => {
  const temp = await makeTempDir('log-sink');
  t.after(() => temp.remove());
  const name = path.join(temp.path, 'log');
  const file = await open(name, 'a');
  const sink = sinkFor(file.fd, fail);
  const write = (text: string): Promise<unknown> =>
    new Promise((resolve) => sink.write(Buffer.from(text), resolve));
  const first = write('a');
  sink.writeNow(Buffer.from('b'));
  equal(await first, null);
  await write('c');
  await file.close();
  equal(await readFile(name, 'utf8'), 'abc');
});

const skip = process.platform === 'win32' && 'needs mkfifo';

function makePipe(directory: string): string {
  const pipe = path.join(directory, 'pipe');
  execFileSync('mkfifo', [pipe]);
  return pipe;
}

/** Sends the next write to the pool, however late the machine answers its probe. */
function disableNextTimer(t: TestContext): void {
  t.mock.method(globalThis, 'setTimeout', () => ({ unref: () => undefined }), { times: 1 });
}

/** Occupies all threads of libuv during `work`. Opening a pipe blocks until it has a writer. */
async function withBlockedPool(pipe: string, work: () => Promise<void>): Promise<void> {
  const length = Number(process.env['UV_THREADPOOL_SIZE'] ?? 4);
  const readers = Array.from({ length }, () => open(pipe, 'r'));
  try {
    await work();
  } finally {
    const writer = openSync(pipe, 'r+');
    for (const reader of readers) await (await reader).close();
    closeSync(writer);
  }
}

for (const [when, whileBlocked, afterwards] of [
  ['before', 'abc', 'abcd'],
  ['during', 'bc', 'bcad'],
] as const) {
  test(`the log continues if all threads of libuv block ${when} a write`, { skip }, async (t) => {
    const temp = await makeTempDir('log-sink');
    t.after(() => temp.remove());
    const name = path.join(temp.path, 'log');
    const file = await open(name, 'a');
    const sink = sinkFor(file.fd, fail);
    const counts: number[] = [];
    const write = (text: string): Promise<void> => {
      const before = counts.length;
      sink.write(Buffer.from(text), (_, count) => counts.push(count));
      return until(() => counts.length > before);
    };

    const pipe = makePipe(temp.path);
    if (when === 'during') disableNextTimer(t);
    const begun = when === 'during' ? write('a') : null;
    await withBlockedPool(pipe, async () => {
      await (begun ?? write('a'));
      await write('b');
      await write('c');
      equal(readFileSync(name, 'utf8'), whileBlocked);
    });
    await until(() => readFileSync(name, 'utf8').includes('a'));
    await write('d');
    await file.close();
    equal(await readFile(name, 'utf8'), afterwards);
    deepEqual(counts, [1, 1, 1, 1]);
  });
}

test('the lines of an overdue write that fails are queued again', { skip }, async (t) => {
  const temp = await makeTempDir('log-sink');
  t.after(() => temp.remove());
  const readOnly = await open('/dev/null', 'r');
  t.after(() => readOnly.close());
  const lines: string[] = [];
  const counts: number[] = [];
  const sink = sinkFor(readOnly.fd, (line) => lines.push(line));
  const pipe = makePipe(temp.path);
  disableNextTimer(t);
  sink.write(Buffer.from('a\nb\n'), (_, count) => counts.push(count));
  await withBlockedPool(pipe, () => until(() => counts.length > 0));
  await until(() => lines.length > 0);
  deepEqual(lines, ['a\n', 'b\n']);
  deepEqual(counts, [4]);
});
