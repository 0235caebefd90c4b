import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { GarbagePolicy, type ThreadHeap } from '../../../storage/garbage-policy.ts';

const MIB = 1 << 20;

/** Records the collections of its policy. */
class Heap implements ThreadHeap {
  readonly policy: GarbagePolicy = new GarbagePolicy(this, () => this.nowMs);
  readonly collections: string[] = [];
  nowMs = 0;
  objectBytes = 10 * MIB;
  bufferBytes = 0;
  slackBytes = 0;
  isTooEarly = false;

  collect(): void {
    this.collections.push('full');
  }

  collectYoung(): void {
    this.collections.push('young');
  }

  collectInSteps(): boolean {
    if (!this.isTooEarly) this.collections.push(`steps at ${this.nowMs / 1000}`);
    return !this.isTooEarly;
  }

  /** Ticks for two minutes, and returns all collections. */
  idle(slackAt: (second: number) => number = () => 0): string[] {
    for (let second = 1; second <= 120; second++) {
      this.nowMs = 1000 * second;
      this.slackBytes = slackAt(second);
      this.policy.onTick(this.nowMs);
    }
    return this.collections;
  }
}

function repeat(count: number, act: () => void): void {
  for (let i = 0; i < count; i++) act();
}

test('new connections cause a young collection after each full budget', () => {
  const { policy, collections } = new Heap();
  repeat(3 * 128 - 1, () => policy.onConnection());
  deepEqual(collections, ['young', 'young']);
});

test('received bytes cause a young collection after each full budget, however fast', () => {
  const { policy, collections } = new Heap();
  repeat(11, () => policy.onInput(1.5 * MIB));
  deepEqual(collections, ['young', 'young']);
});

test('short inputs cause at most one collection in an interval', () => {
  const heap = new Heap();
  const receive = (count: number): void => repeat(count, () => heap.policy.onInput(12));
  receive(5 * 2048);
  deepEqual(heap.collections, ['young']);
  heap.nowMs += 500;
  receive(2047);
  deepEqual(heap.collections, ['young']);
  receive(1);
  deepEqual(heap.collections, ['young', 'young']);
});

for (const [collection, objectMib, expected] of [
  ['young', 100, ['young', 'young']],
  ['always', 100, ['full', 'full']],
  ['if quick', 64, ['full', 'full']],
  ['if quick', 65, []],
] as const) {
  test(`bulk work collects after each budget: ${collection}, with ${objectMib} MiB`, () => {
    const heap = new Heap();
    heap.objectBytes = objectMib * MIB;
    repeat(11, () => heap.policy.onProcessed(2 * MIB, 8 * MIB, collection));
    deepEqual(heap.collections, expected);
  });
}

/** Sends replies beside 100 MiB of buffers in use, and returns the collections. */
function send(heap: Heap, replies: { count: number; mib: number; survive: boolean }): string {
  heap.bufferBytes = 100 * MIB;
  repeat(replies.count, () => {
    const { length } = heap.collections;
    heap.bufferBytes += replies.mib * MIB;
    heap.policy.onSent(replies.mib * MIB);
    const collection = heap.collections[length];
    if (collection === 'full' || (collection === 'young' && !replies.survive)) {
      heap.bufferBytes = 100 * MIB;
    }
  });
  return heap.collections.join();
}

test('sent buffers that die young cause only young collections', () => {
  equal(send(new Heap(), { count: 60, mib: 1, survive: false }), Array(10).fill('young').join());
});

test('sent buffers that survive cause a full collection after 32 MiB', () => {
  const round = 'young,young,young,young,young,full';
  equal(send(new Heap(), { count: 72, mib: 1, survive: true }), `${round},${round}`);
  equal(send(new Heap(), { count: 4, mib: 20, survive: true }), 'young,full,young,full');
  equal(send(new Heap(), { count: 2, mib: 40, survive: true }), 'full,full');
});

test('sent buffers that survive in a large heap are left to V8', () => {
  const heap = new Heap();
  heap.objectBytes = 100 * MIB;
  equal(send(heap, { count: 4, mib: 20, survive: true }), 'young');
});

test('freed buffers are collected twice, and many of them at once', () => {
  const [few, many] = [new Heap(), new Heap()];
  few.policy.onFreed(5 * MIB);
  deepEqual(few.idle(), ['steps at 1', 'steps at 17']);
  many.policy.onFreed(40 * MIB);
  deepEqual(many.idle(), ['steps at 0', 'steps at 16']);
});

test('freed buffers still count if it was too early for a collection', () => {
  const heap = new Heap();
  heap.isTooEarly = true;
  heap.policy.onFreed(40 * MIB);
  heap.isTooEarly = false;
  deepEqual(heap.idle(), ['steps at 1', 'steps at 17']);
});

test('little garbage is left to V8', () => {
  const heap = new Heap();
  heap.policy.onFreed(MIB);
  equal(heap.idle((second) => (second % 20) * MIB).length, 0);
});

test('the slack after a burst is collected until that has no effect', () => {
  const collections = new Heap().idle((second) => (second <= 16 ? 100 : 40) * MIB);
  deepEqual(collections, ['steps at 16', 'steps at 31']);
});

test('a full collection resets the counts of all causes', () => {
  const { policy, collections } = new Heap();
  repeat(2, () => {
    repeat(127, () => policy.onConnection());
    policy.onInput(5 * MIB);
    policy.onProcessed(7 * MIB, 8 * MIB, 'always');
    policy.onFreed(31 * MIB);
    policy.collect('always');
  });
  deepEqual(collections, ['full', 'full']);
});

test('a full collection replaces only the first of the two for freed buffers', () => {
  const heap = new Heap();
  heap.policy.onFreed(5 * MIB);
  heap.policy.collect('always');
  deepEqual(heap.idle(), ['full', 'steps at 16']);
});

test('an incremental collection resets the count of bulk work, and a young one does not', () => {
  const { policy, collections } = new Heap();
  const work = (): void => policy.onProcessed(7 * MIB, 8 * MIB, 'always');
  work();
  policy.onFreed(32 * MIB);
  work();
  policy.onInput(6 * MIB);
  work();
  deepEqual(collections, ['steps at 0', 'young', 'full']);
});
