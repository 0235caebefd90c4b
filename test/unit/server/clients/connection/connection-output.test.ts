import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EventType } from '../../../../../protocol/watch-event.ts';
import { ConnectionOutput } from '../../../../../server/clients/connection/connection-output.ts';
import { EventEncoder } from '../../../../../server/clients/connection/event-encoder.ts';
import { MemoryBudget } from '../../../../../server/clients/connection/memory-budget.ts';
import { OutputPool } from '../../../../../server/clients/connection/output-pool.ts';
import type { Clock, Transport } from '../../../../../server/ports.ts';

const MIB = 1 << 20;
const ZXID = { hi: 1, lo: 1 };

/** Returns outputs on transports that copy their writes, as socket threads do. */
function start(count: number) {
  const clock = { monotonicMs: () => 0, afterTurn: () => {}, setTimer: () => ({}) };
  const budget = new MemoryBudget({
    limitBytes: 16 * MIB,
    maxOutputBytes: 32 * MIB,
    pipeline: () => ({ uncommittedBytes: 0, awaitedBytes: 0 }),
    clock: clock as unknown as Clock,
  });
  const pool = new OutputPool({ onUsed: (bytes) => budget.addOutput(bytes), onGarbage: () => {} });
  const clients = Array.from({ length: count }, () => {
    const calls: (boolean | number)[] = [];
    const unfinished: (() => void)[] = [];
    const transport: Pick<Transport, 'write' | 'setBehind' | 'windowBytes'> = {
      windowBytes: MIB,
      write: (bytes, done) => calls.push(bytes.length) && unfinished.push(done),
      setBehind: (isBehind) => calls.push(isBehind),
    };
    const owner = {
      transport: transport as Transport,
      onSent: () => {},
      onStreamedReply: () => {},
      onDropped: () => assert.fail('a client was disconnected'),
    };
    return { output: new ConnectionOutput(owner, pool, budget), calls, unfinished };
  });
  const events = new EventEncoder();
  /** Writes an event of about this length for all clients. */
  const notify = (bytes: number): void => {
    const frame = events.encode(EventType.NodeDeleted, '/'.padEnd(bytes - 32, 'x'), { ...ZXID });
    for (const { output } of clients) {
      output.frames.writeEvent(frame);
      output.onWritten(bytes);
    }
  };
  return { budget, clients, notify };
}

test('a transport is behind until it has all flushed output, and gets no other', () => {
  const { clients, notify } = start(1);
  const { output, calls, unfinished } = clients[0]!;
  for (const bytes of [100, 200, 300]) {
    notify(bytes);
    output.flush();
  }
  notify(400);
  assert.deepEqual(calls.splice(0), [100, false, true, true]);
  unfinished.shift()!();
  assert.deepEqual(calls, [500, false]);
});

test('the copies of shared events stay within the budget, and all are sent', () => {
  const { budget, clients, notify } = start(300);
  for (let i = 0; i < 300; i++) notify(1000);
  for (const { output } of clients) output.flush();
  assert.ok(budget.usedBytes > 8 * MIB && budget.usedBytes < 16 * MIB, `${budget.usedBytes}`);
  for (const { output, unfinished } of clients) {
    while (unfinished.length > 0) unfinished.shift()!();
    assert.equal(output.sentBytes, 300_000);
  }
  assert.equal(budget.usedBytes, 0);
});
