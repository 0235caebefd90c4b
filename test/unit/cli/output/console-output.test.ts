import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { ConsoleOutput } from '../../../../cli/output/io/console-output.ts';
import { OutputClosedError } from '../../../../cli/output/output.ts';

function outputTo(stdout: Writable): ConsoleOutput {
  const stderr = new Writable({ write: (_chunk, _encoding, done) => done() });
  return new ConsoleOutput({ stdout, stderr, beforePrint: () => {} });
}

function failingWith(code: string): Writable {
  return new Writable({
    write: (_chunk, _encoding, done) => done(Object.assign(new Error(code), { code })),
  });
}

test('ConsoleOutput has a failure when the disk is full, but not when the reader closes the output', async () => {
  for (const [code, failure] of [
    ['EPIPE', null],
    ['ENOSPC', 'ENOSPC'],
  ] as const) {
    const out = outputTo(failingWith(code));
    out.line('first');
    out.flush();
    await new Promise(setImmediate);
    await assert.rejects(out.drained(), OutputClosedError);
    out.line('second');
    await out.end();
    assert.equal(out.failure?.message ?? null, failure);
  }
});

test('ConsoleOutput has a failure when only the last bytes are lost', async () => {
  const failing = outputTo(failingWith('ENOSPC'));
  failing.line('all of it');
  await failing.end();
  assert.equal(failing.failure?.message, 'ENOSPC');
  const chunks: string[] = [];
  const stdout = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      chunks.push(chunk.toString());
      done();
    },
  });
  const whole = outputTo(stdout);
  whole.line('all of it');
  await whole.end();
  assert.deepEqual([chunks.join(''), whole.failure], ['all of it\n', null]);
});

test('ConsoleOutput does not wait for a reader that has caught up already', async () => {
  const stdout = new Writable({
    highWaterMark: 1,
    write: (_chunk, _encoding, done) => setImmediate(done),
  });
  const out = outputTo(stdout);
  out.bytes(Buffer.from('more than fits'));
  await once(stdout, 'drain');
  await out.drained();
  assert.equal(stdout.listenerCount('drain'), 0);
});
