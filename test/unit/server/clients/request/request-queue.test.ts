import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownOrigin, Request, RequestQueue } from '../../../../../server/clients/request/request.ts';

function request(xid: number): Request {
  return new Request(ownOrigin(), xid, 1, 0);
}

test('the queue returns requests in order of arrival', () => {
  const queue = new RequestQueue();
  const [a, b, c] = [request(1), request(2), request(3)];
  queue.push(a);
  queue.push(b);
  assert.equal(queue.first, a);
  assert.equal(queue.shift(), a);
  queue.push(c);
  assert.deepEqual([queue.shift()?.xid, queue.shift()?.xid, queue.shift()], [2, 3, null]);
  assert.equal(queue.isEmpty, true);
  assert.equal(queue.first, null);
});

test('the queue accepts requests again when it was emptied', () => {
  const queue = new RequestQueue();
  for (let round = 0; round < 3; round += 1) {
    queue.push(request(round));
    assert.equal(queue.isEmpty, false);
    assert.equal(queue.shift()?.xid, round);
    assert.equal(queue.shift(), null);
  }
});

test('a removed request references no other one', () => {
  const queue = new RequestQueue();
  const [a, b] = [request(1), request(2)];
  queue.push(a);
  queue.push(b);
  queue.shift();
  assert.equal(a.next, null);
});
