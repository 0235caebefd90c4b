import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Expiring, ExpiryQueue } from '../../../../../server/clients/session/expiry-queue.ts';
import { Random } from '../../../../support/random.ts';

class Element implements Expiring {
  readonly name: string;
  expiresAtMs = 0;

  constructor(name: string) {
    this.name = name;
  }
}

function names(elements: Iterable<Element>): string[] {
  return [...elements].map(({ name }) => name);
}

test('the expiry time is rounded up to the next multiple of the interval, even from a multiple', () => {
  const CASES: readonly (readonly [nowMs: number, timeoutMs: number, expiresAtMs: number])[] = [
    [0, 1, 1000],
    [0, 999, 1000],
    [0, 1000, 2000],
    [1, 1000, 2000],
    [999, 1000, 2000],
    [1000, 1000, 3000],
    [1234.5, 4000, 6000],
    [0, 0, 1000],
  ];
  for (const [nowMs, timeoutMs, expiresAtMs] of CASES) {
    const element = new Element('a');
    new ExpiryQueue<Element>(1000, 0).touch(element, nowMs, timeoutMs);
    assert.equal(element.expiresAtMs, expiresAtMs, `${timeoutMs} at ${nowMs}`);
  }
});

test('an element expires after its timeout and at most one interval later', () => {
  const random = new Random(1);
  for (let round = 0; round < 1000; round += 1) {
    const intervalMs = random.between(1, 3000);
    const nowMs = random.between(0, 100_000);
    const timeoutMs = random.between(1, 20_000);
    const element = new Element('a');
    new ExpiryQueue<Element>(intervalMs, nowMs).touch(element, nowMs, timeoutMs);
    const livesMs = element.expiresAtMs - nowMs;
    assert(livesMs > timeoutMs && livesMs <= timeoutMs + intervalMs, `${livesMs} of ${timeoutMs}`);
  }
});

test('poll removes only expired elements, bucket by bucket', () => {
  const queue = new ExpiryQueue<Element>(1000, 0);
  const [a, b, c] = ['a', 'b', 'c'].map((name) => new Element(name));
  queue.touch(a!, 0, 1500);
  queue.touch(b!, 0, 500);
  queue.touch(c!, 0, 3500);
  assert.equal(queue.entries().length, 3);
  assert.deepEqual(names(queue.poll(999)), []);
  assert.deepEqual(names(queue.poll(2000)), ['b', 'a']);
  assert.deepEqual([a!.expiresAtMs, b!.expiresAtMs, c!.expiresAtMs], [0, 0, 4000]);
  assert.deepEqual(names(queue.poll(2000)), []);
  assert.equal(queue.entries().length, 1);
});

test('the deadline is the time of the next bucket', () => {
  const queue = new ExpiryQueue<Element>(1000, 500);
  assert.equal(queue.deadlineMs, 1000);
  queue.poll(999);
  assert.equal(queue.deadlineMs, 1000);
  queue.poll(1000);
  assert.equal(queue.deadlineMs, 2000);
  queue.poll(7777);
  assert.equal(queue.deadlineMs, 8000);
});

test('poll returns every missed bucket when it is called late', () => {
  const queue = new ExpiryQueue<Element>(1000, 0);
  const elements = Array.from({ length: 10 }, (_, i) => new Element(`${i}`));
  for (const [i, element] of elements.entries()) queue.touch(element, i * 1000, 500);
  assert.deepEqual(names(queue.poll(100_000)), names(elements));
  assert.equal(queue.entries().length, 0);
});

test('touch moves an element, and removes its bucket when that is empty', () => {
  const queue = new ExpiryQueue<Element>(1000, 0);
  const element = new Element('a');
  for (let nowMs = 0; nowMs < 50_000; nowMs += 700) {
    queue.touch(element, nowMs, 2000);
    assert.equal(queue.entries().length, 1);
    assert.deepEqual(names(queue.poll(nowMs)), []);
  }
});

test('touch changes nothing when the bucket stays the same', () => {
  const queue = new ExpiryQueue<Element>(1000, 0);
  const [a, b] = [new Element('a'), new Element('b')];
  queue.touch(a, 0, 1500);
  queue.touch(b, 0, 1500);
  queue.touch(a, 400, 1500);
  assert.deepEqual(
    queue.entries().map(([atMs, bucket]) => [atMs, names(bucket)]),
    [[2000, ['a', 'b']]],
  );
});

test('touch can make an element expire earlier', () => {
  const queue = new ExpiryQueue<Element>(1000, 0);
  const element = new Element('a');
  queue.touch(element, 0, 30_000);
  queue.touch(element, 0, 1500);
  assert.deepEqual(names(queue.poll(2000)), ['a']);
});

test('an element does not expire when it was removed, and can be removed again', () => {
  const queue = new ExpiryQueue<Element>(1000, 0);
  const element = new Element('a');
  queue.remove(element);
  queue.touch(element, 0, 500);
  queue.remove(element);
  queue.remove(element);
  assert.equal(element.expiresAtMs, 0);
  assert.equal(queue.entries().length, 0);
  assert.deepEqual(names(queue.poll(10_000)), []);
});

test('touch adds an element again when it has expired', () => {
  const queue = new ExpiryQueue<Element>(1000, 0);
  const element = new Element('a');
  queue.touch(element, 0, 500);
  queue.poll(1000);
  queue.touch(element, 1000, 500);
  assert.deepEqual(names(queue.poll(2000)), ['a']);
});

test('the buckets are listed in order of expiry', () => {
  const queue = new ExpiryQueue<Element>(1000, 0);
  for (const timeoutMs of [5000, 1000, 3000, 1500]) {
    queue.touch(new Element(`${timeoutMs}`), 0, timeoutMs);
  }
  assert.deepEqual(
    queue.entries().map(([atMs, bucket]) => [atMs, names(bucket)]),
    [
      [2000, ['1000', '1500']],
      [4000, ['3000']],
      [6000, ['5000']],
    ],
  );
});
