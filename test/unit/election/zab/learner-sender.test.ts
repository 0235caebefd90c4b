import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LearnerQueue, type LoggedRange } from '../../../../election/zab/learner-queue.ts';
import { type ByteSource, LearnerSender } from '../../../../election/zab/learner-sender.ts';

/** Returns the given pieces, and then the end. */
class Pieces implements ByteSource {
  readonly #pieces: (string | 'later')[];
  isClosed = false;

  constructor(...pieces: string[]) {
    this.#pieces = pieces;
  }

  read(): Buffer | 'later' | 'end' {
    const piece = this.#pieces.shift();
    if (piece === undefined) return 'end';
    return piece === 'later' ? 'later' : Buffer.from(piece);
  }

  close(): void {
    this.isClosed = true;
  }
}

function sending(sources: readonly Pieces[]): {
  queue: LearnerQueue;
  sender: LearnerSender;
  lines: string[];
  link: { isFull: boolean };
  wakes: (() => void)[];
} {
  const queue = new LearnerQueue();
  const lines: string[] = [];
  const wakes: (() => void)[] = [];
  const left = [...sources];
  const open = (what: string, wake: () => void): ByteSource => {
    lines.push(`open ${what}`);
    wakes.push(wake);
    return left.shift()!;
  };
  const link = {
    isFull: false,
    send: (bytes: Buffer) => lines.push(bytes.toString('latin1')),
    pause: () => {},
    resume: () => {},
    close: () => {},
  };
  const sender = new LearnerSender(queue, link, {
    openSnapshot: (wake) => open('snapshot', wake),
    openLog: ({ after, before }: LoggedRange, wake) => open(`log ${after.lo}..${before.lo}`, wake),
    onSnapshotSent: () => lines.push('snapshot sent'),
  });
  return { queue, sender, lines, link, wakes };
}

const RANGE = { after: { hi: 1, lo: 2 }, before: { hi: 1, lo: 5 } };

test('packets, snapshot and log are sent in order', () => {
  const { queue, sender, lines } = sending([new Pieces('b', 'ody'), new Pieces('logged')]);
  for (const item of [Buffer.from('SNAP'), 'snapshot', RANGE, Buffer.from('NEWLEADER')] as const) {
    queue.push(item);
  }
  const before = queue.progress;
  sender.pump();
  assert.deepEqual(lines, [
    'SNAP',
    'open snapshot',
    'b',
    'ody',
    '\0\0\0\nBenWasHere',
    'snapshot sent',
    'open log 2..5',
    'logged',
    'NEWLEADER',
  ]);
  assert.equal(queue.progress, before + 7, 'four items and three pieces');
});

test('a source without data delays all later packets', () => {
  const { queue, sender, lines, wakes } = sending([new Pieces('later', 'logged')]);
  queue.push(RANGE);
  queue.push(Buffer.from('behind'));
  sender.pump();
  assert.deepEqual(lines, ['open log 2..5']);
  wakes[0]?.();
  assert.deepEqual(lines, ['open log 2..5', 'logged', 'behind']);
});

test('nothing is sent while the connection is full', () => {
  const { queue, sender, lines, link } = sending([new Pieces('a', 'b')]);
  link.isFull = true;
  queue.push(RANGE);
  sender.pump();
  assert.deepEqual(lines, []);
  assert.notEqual(queue.count, 0);
  link.isFull = false;
  sender.pump();
  assert.deepEqual(lines, ['open log 2..5', 'a', 'b']);
});

test('the source is closed and nothing is sent when the learner has disconnected', () => {
  const source = new Pieces('later', 'more');
  const { queue, sender, lines, wakes } = sending([source]);
  queue.push('snapshot');
  sender.pump();
  sender.close();
  sender.close();
  wakes[0]?.();
  assert.equal(source.isClosed, true);
  assert.deepEqual(lines, ['open snapshot']);
});

test('ALIVE passes a log that waits for the disk, and is dropped during a snapshot', () => {
  const sources = [new Pieces('later', 'body'), new Pieces('later', 'later')];
  const { queue, sender, lines } = sending(sources);
  const keepAlive = (): void => {
    queue.alive = Buffer.from('ALIVE');
    sender.pump();
  };
  queue.push('snapshot');
  keepAlive();
  queue.push(Buffer.from('first piece'));
  sender.pump();
  assert.deepEqual(lines.splice(0).slice(-2), ['snapshot sent', 'first piece']);
  queue.push(RANGE);
  sender.pump();
  const before = queue.progress;
  keepAlive();
  assert.deepEqual(lines, ['open log 2..5', 'ALIVE']);
  assert.equal(queue.progress, before);
});
