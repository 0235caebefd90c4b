import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { openAudit } from '../../../../../server/io/log/audit-output.ts';
import type { ServerLog } from '../../../../../server/io/log/log.ts';
import { LogOutput } from '../../../../../server/io/log/log-output.ts';
import type { LogSink, LogSinkDone } from '../../../../../server/io/log/log-sink.ts';

const MAX_WAITING_BYTES = 1 << 20;

/** An output to a sink that accepts as many bytes as a test allows. */
class Scene implements LogSink {
  readonly output: LogOutput;
  written = '';
  #write: { readonly bytes: Buffer; readonly done: LogSinkDone } | null = null;
  #turn: (() => void) | null = null;
  #timer: (() => void) | null = null;

  constructor(ports: { readonly onStalled?: () => void } = {}) {
    this.output = new LogOutput({
      ...ports,
      sink: this,
      afterTurn: (run) => {
        this.#turn = run;
      },
      setTimer: (_delayMs, fire) => {
        this.#timer = fire;
      },
      onResumed: (count) => this.output.write(`${count} dropped\n`),
    });
  }

  write(bytes: Buffer, done: LogSinkDone): void {
    equal(this.#write, null, 'one write at a time');
    this.#write = { bytes, done };
  }

  writeNow(bytes: Buffer): void {
    this.written += bytes.toString();
  }

  endTurn(): void {
    const run = this.#turn;
    this.#turn = null;
    run?.();
  }

  wait(): void {
    const fire = this.#timer;
    this.#timer = null;
    fire?.();
  }

  get isWriting(): boolean {
    return this.#write !== null;
  }

  /** Accepts up to a number of bytes of the write, and then optionally fails. */
  take(count: number = Infinity, error: Error | null = null): void {
    const { bytes, done } = this.#write!;
    this.#write = null;
    const taken = bytes.subarray(0, count);
    this.written += taken.toString();
    done(error, taken.length);
  }

  takeAll(): void {
    while (this.isWriting) this.take();
  }
}

test('LogOutput writes the lines of a turn at once', () => {
  const scene = new Scene();
  scene.output.write('a\n');
  scene.output.write('b\n');
  ok(!scene.isWriting);
  scene.endTurn();
  scene.take();
  equal(scene.written, 'a\nb\n');
  scene.output.write('c\n');
  scene.endTurn();
  scene.take();
  equal(scene.written, 'a\nb\nc\n');
});

test('LogOutput keeps lines when the disk is full, and writes them when space is free', () => {
  const scene = new Scene();
  const full = Object.assign(new Error('full'), { code: 'ENOSPC' });
  scene.output.write('first\n');
  scene.endTurn();
  scene.take(2);
  scene.take(0, full);
  scene.output.write('second\n');
  ok(!scene.isWriting);
  scene.wait();
  scene.take(0, full);
  scene.wait();
  scene.takeAll();
  equal(scene.written, 'first\nsecond\n');
  equal(scene.output.droppedCount, 0);
});

test('LogOutput drops lines when a reader is blocked, and reports their number once when it reads again', () => {
  const scene = new Scene();
  const line = `${'x'.repeat(1023)}\n`;
  scene.output.write(line);
  scene.endTurn();
  for (let count = 0; count < 5000; count++) scene.output.write(line);
  const kept = 1 + MAX_WAITING_BYTES / line.length;
  equal(scene.output.droppedCount, 5001 - kept);
  scene.take();
  scene.output.write('in the gap\n');
  scene.takeAll();
  scene.output.write('after\n');
  scene.endTurn();
  scene.takeAll();
  const lines = scene.written.split('\n');
  deepEqual(lines.slice(kept), [`${5002 - kept} dropped`, 'after', '']);
  equal(scene.output.droppedCount, 5002 - kept);
});

test('LogOutput writes the last lines when the process exits', async () => {
  const scene = new Scene();
  scene.output.write('last\n');
  scene.output.flushNow();
  equal(scene.written, 'last\n');

  const failed = new Scene();
  failed.output.write('last\n');
  failed.endTurn();
  failed.take(2, new Error('full'));
  failed.output.write('words\n');
  failed.output.flushNow();
  equal(failed.written, 'last\nwords\n');
});

test('LogOutput reports when everything is written', async () => {
  const scene = new Scene();
  await scene.output.written();
  scene.output.write('a\n');
  let isWritten = false;
  const written = scene.output.written().then(() => {
    isWritten = true;
  });
  scene.endTurn();
  await Promise.resolve();
  ok(!isWritten);
  scene.takeAll();
  await written;
});

test('a sink that accepts nothing for ten steps is reported once, and a slow one is not', () => {
  let count = 0;
  const scene = new Scene({ onStalled: () => count++ });
  scene.output.write('a line\n');
  scene.endTurn();
  for (let step = 1; step <= 27; step++) {
    scene.wait();
    if (step % 9 === 0) scene.take(1);
  }
  equal(count, 0);
  for (let step = 0; step < 30; step++) scene.wait();
  equal(count, 1);
});

test('the audit lines of a large multi, which come in one turn, are all written', async () => {
  const scene = new Scene();
  const audit = { info: (_: object, text: string) => scene.output.write(`${text}\n`) };
  const log = { audit, output: scene.output } as ServerLog;
  const { output } = await openAudit({ directory: null, excludedSetData: [] }, log);
  const znode = '/n'.repeat(100);
  for (let i = 0; i < 20_000; i++) output.write({ operation: 'create', znode, result: 'success' });
  scene.endTurn();
  scene.takeAll();
  equal(scene.written.trimEnd().split('\n').length, 20_000);
});
