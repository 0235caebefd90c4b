/** Members with different amounts of memory, in a whole ensemble. */

import { equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import type {
  MemoryLevel,
  MemorySource,
} from '../../../../../../server/clients/memory/memory-levels.ts';
import { encodeRequest } from '../../../../../support/keeper-requests.ts';
import {
  create,
  multi,
  onPath,
  read,
  remove,
  setData,
} from '../../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../../ensemble-script.ts';
import { WITH_KEY } from '../../../keeper-fixture.ts';

const MIB = 1 << 20;

class Memory implements MemorySource {
  readonly totalBytes = 1000 * MIB;
  availableBytes = 1000 * MIB;

  collectGarbage(): void {}

  async levels(): Promise<readonly MemoryLevel[]> {
    const { availableBytes } = this;
    return [
      { limitedBy: 'cgroup /g', limitBytes: 1000 * MIB, availableBytes, lowWaterBytes: 100 * MIB },
    ];
  }
}

async function start(
  lowSids: readonly number[],
  observerCount = 0,
  config = {},
): Promise<[EnsembleScript, Memory]> {
  const script = EnsembleScript.make({ observerCount, config });
  const memory = new Memory();
  for (const sid of lowSids) script.ensemble.member(sid).memory = memory;
  script.ensemble.start();
  await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
  return [script, memory];
}

test('a leader rejects growth while its quorum needs a follower whose memory is low', async () => {
  const [script, memory] = await start([1]);
  equal(script.inMode('leader'), 3);
  const client = await script.session(3, { timeOutMs: 40_000 });
  memory.availableBytes = 0;
  await script.run(3000);
  equal(await client.errorOf(create('/a', { data: 'x' })), ErrorCode.OK);
  script.ensemble.member(2).stop('kill');
  await script.run(1000);
  equal(await client.errorOf(create('/b')), ErrorCode.SYSTEMERROR);
  equal(await client.errorOf(setData('/a', 'xx')), ErrorCode.SYSTEMERROR);
  ok((await script.client(3).word('srvr')).endsWith('Refusal causes: followerMemory\n'));
  ok((await script.client(1).word('srvr')).endsWith('Refusal causes: memory\n'));
  equal(await client.errorOf(setData('/a', 'y')), ErrorCode.OK);
  equal(await client.errorOf(read(OpCode.getData, '/a')), ErrorCode.OK);
  equal(await client.errorOf(remove('/a')), ErrorCode.OK);
  ok((await script.session(1)) !== null, 'sessions are opened');

  memory.availableBytes = 1000 * MIB;
  await script.run(3000);
  equal(await client.errorOf(create('/b')), ErrorCode.OK);
});

test('a leader that alone is low on memory hands over', async () => {
  const [script, memory] = await start([3]);
  const client = await script.session(2);
  memory.availableBytes = 0;
  await script.run(3000);
  equal(script.modeOf(3), 'follower');
  equal(await client.errorOf(create('/a')), ErrorCode.OK);
});

test('no member adds data while a majority is low on memory', async () => {
  for (const other of [2, 3]) {
    const [script, memory] = await start([1, other]);
    memory.availableBytes = 0;
    await script.run(30_000);
    const client = await script.session(5 - other);
    equal(await client.errorOf(create('/a')), ErrorCode.SYSTEMERROR);
    memory.availableBytes = 1000 * MIB;
    await script.run(3000);
    equal(await client.errorOf(create('/a')), ErrorCode.OK);
  }
});

test('a leader ignores the low memory of disconnected followers and of observers', async () => {
  const [script, memory] = await start([1]);
  memory.availableBytes = 0;
  const client = await script.session(3, { timeOutMs: 40_000 });
  script.ensemble.member(2).stop('kill');
  await script.run(3000);
  equal(await client.errorOf(create('/a')), ErrorCode.SYSTEMERROR);
  script.ensemble.member(2).start();
  await script.until(() => script.modeOf(2) !== null);
  script.ensemble.member(1).stop('kill');
  await script.run(1000);
  equal(await client.errorOf(create('/a')), ErrorCode.OK);

  const [other, memoryOfObserver] = await start([4], 1);
  memoryOfObserver.availableBytes = 0;
  await other.run(3000);
  equal(await (await other.session(2)).errorOf(create('/a')), ErrorCode.OK);
});

test('a learner with low memory rejects growth, and forwards all other requests to the leader', async () => {
  // The leader ignores the memory of an observer.
  const [script, memory] = await start([4], 1);
  const client = await script.session(4);
  equal(await client.errorOf(create('/a', { data: 'x' })), ErrorCode.OK);
  memory.availableBytes = 0;
  await script.run(3000);
  equal(await client.errorOf(create('/b')), ErrorCode.SYSTEMERROR);
  equal(await client.errorOf(create('/a')), ErrorCode.NODEEXISTS);
  equal(await client.errorOf(setData('/a', 'xx')), ErrorCode.SYSTEMERROR);
  equal(await client.errorOf(multi(OpCode.multi, [create('/b')])), ErrorCode.SYSTEMERROR);
  equal(await client.errorOf(setData('/a', 'y')), ErrorCode.OK);
  equal(await client.errorOf(multi(OpCode.multi, [remove('/a')])), ErrorCode.OK);
  equal(await client.errorOf(onPath(OpCode.sync, '/')), ErrorCode.OK);
  const { metrics } = script.ensemble.member(4).peer!;
  equal(metrics.memory_low_refused_count.value, 3);
});

test('a learner with low memory rejects a createIfNotExists only if it creates', async () => {
  const [script, memory] = await start([4], 1, WITH_KEY);
  const client = await script.session(4);
  await client.ask(create('/a'));
  memory.availableBytes = 0;
  await script.run(3000);
  for (const [path, err] of [
    ['/a', ErrorCode.OK],
    ['/b', ErrorCode.SYSTEMERROR],
  ] as const) {
    const op = { kind: 'createIfNotExists', path, data: 'long' } as const;
    equal(await client.errorOf(encodeRequest(op)), err);
    equal(await client.errorOf(encodeRequest({ kind: 'multi', ops: [op] })), err);
  }
});
