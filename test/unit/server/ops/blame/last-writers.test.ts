import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { int64FromNumber } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { encodePath } from '../../../../../protocol/path-bytes.ts';
import { LastWriters } from '../../../../../server/ops/blame/last-writers.ts';

function headerOf(number: number) {
  const [clientId, zxid, time] = [number, number + 1, number + 2].map(int64FromNumber);
  return { clientId: clientId!, zxid: zxid!, time: time!, cxid: 0, type: OpCode.create };
}

test('LastWriters returns the last write of a path', () => {
  const writers = new LastWriters(16);
  writers.add(encodePath('/a'), OpCode.create, headerOf(2 ** 40));
  writers.add(encodePath('/a'), OpCode.delete, headerOf(2 ** 41));
  const { clientId: session, zxid } = headerOf(2 ** 41);
  deepEqual(writers.find(encodePath('/a'), null), {
    type: OpCode.delete,
    session,
    zxid,
    timeMs: 2 ** 41 + 2,
  });
  equal(writers.find(encodePath('/b'), null), null);
});

test('LastWriters ignores a write that is older than the one that it knows', () => {
  const writers = new LastWriters(16);
  writers.add(encodePath('/a'), OpCode.delete, headerOf(2 ** 32 + 2 ** 31));
  writers.add(encodePath('/a'), OpCode.create, headerOf(2 ** 32 + 5));
  writers.add(encodePath('/a'), OpCode.create, headerOf(2 ** 31));
  equal(writers.find(encodePath('/a'), null)?.type, OpCode.delete);
});

test('LastWriters forgets old writes first when it is full, and never mixes up paths', () => {
  const writers = new LastWriters(256);
  for (let number = 1; number <= 10_000; number += 1) {
    writers.add(encodePath(`/service/instance-${number}`), OpCode.create, headerOf(number));
  }
  let recentCount = 0;
  for (let number = 1; number <= 10_000; number += 1) {
    const write = writers.find(encodePath(`/service/instance-${number}`), null);
    if (write === null) continue;
    equal(write.timeMs, number + 2);
    if (number > 9_500) recentCount += 1;
  }
  ok(recentCount > 450, `${recentCount} of the last 500`);
});

test('LastWriters returns the later of the writes of a node and of its path', () => {
  const writers = new LastWriters(16);
  const [nodeId, zxid] = [2 ** 33 + 5, headerOf(20).zxid];
  writers.add(encodePath('/a'), OpCode.delete, headerOf(10));
  writers.addNode(nodeId, OpCode.create, headerOf(20));
  equal(writers.find(encodePath('/a'), { nodeId, mzxid: zxid })?.type, OpCode.create);
  equal(writers.find(encodePath('/a'), null)?.type, OpCode.delete);
  writers.add(encodePath('/a'), OpCode.setACL, headerOf(30));
  equal(writers.find(encodePath('/a'), { nodeId, mzxid: zxid })?.type, OpCode.setACL);
});

test('LastWriters ignores the write of another node with the same id', () => {
  const writers = new LastWriters(16);
  writers.addNode(7, OpCode.setData, headerOf(20));
  equal(writers.find(encodePath('/a'), { nodeId: 7, mzxid: headerOf(19).zxid }), null);
});

test('LastWriters does not take the delete of an earlier node for the last write of a node', () => {
  const writers = new LastWriters(16);
  writers.add(encodePath('/a'), OpCode.delete, headerOf(10));
  equal(writers.find(encodePath('/a'), { nodeId: 7, mzxid: headerOf(20).zxid }), null);
});
