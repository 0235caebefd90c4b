import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { CreateMode, OPEN_ACL_UNSAFE, Permission, WatcherType } from '../../../../client/index.ts';
import { Queue } from '../../../../client/recipes/index.ts';
import { decodeDelay } from '../../../../client/recipes/queue/queue-layout.ts';
import { Random } from '../../../support/random.ts';
import { stageTest } from './stage.ts';

function allBut(permission: number) {
  return [{ perms: Permission.ALL & ~permission, id: { scheme: 'world', id: 'anyone' } }];
}

async function consume(queue: Queue): Promise<string> {
  const item = await queue.take();
  await item.ack();
  return String(item.data);
}

stageTest('urgent items that always fail block no other item of a lone consumer', async (stage) => {
  const client = stage.client();
  const queue = (): Queue => new Queue(client, '/q');
  for (const it of ['X', 'Y']) await queue().put(it, { priority: 0 });
  for (const it of ['a', 'b']) await queue().put(it);
  let seen = '';
  while (seen.length < 10) {
    await stage.pass(1000);
    await using item = await queue().take();
    seen += item.data;
    if (/[a-z]$/.test(seen)) await item.ack();
    if (seen.length === 6) await queue().put('c');
  }
  assert.equal(seen, 'XYabXYXcYX');
});

stageTest('an item that was given back returns although new ones keep coming', async (stage) => {
  const queue = new Queue(stage.client(), '/q');
  for (const it of ['a', 'b']) await queue.put(it);
  await (await queue.take()).release();
  assert.equal(await consume(queue), 'b');
  await queue.put('c');
  assert.equal(await consume(queue), 'a');
});

for (const shiftMs of [0, -3000]) {
  stageTest(`delays follow a clock of the leader that moves by ${shiftMs} ms`, async (stage) => {
    const [producer, queue] = [stage.client(), new Queue(stage.client(), '/q')];
    const takeAfter = async (delayMs: number) => {
      const startMs = stage.nowMs;
      void stage.pass(1000).then(() => stage.server.clock.shiftWall(shiftMs));
      const item = await queue.take();
      assert.equal(stage.nowMs - startMs, delayMs + 1 - shiftMs);
      return item;
    };
    await new Queue(producer, '/q').put('x', { delayMs: 5000 });
    await producer.close();
    const first = await takeAfter(5000);
    await first.release({ delayMs: 70_000 });
    await first.release();
    await assert.rejects(first.release({ delayMs: 1 }), { name: 'ClaimLostError' });
    const second = await takeAfter(70_000);
    assert.equal(second.id, first.id);
    await second.ack();
    assert.equal(await stage.client().getAllChildrenNumber('/q'), 4);
  });
}

stageTest('after their delays, items have the positions of their puts', async (stage) => {
  const queue = new Queue(stage.client(), '/q');
  const delays = { a: 0, b: 20, c: 0, d: 10, e: 5, f: 0 };
  await Promise.all(Object.entries(delays).map(([it, delayMs]) => queue.put(it, { delayMs })));
  await stage.pass(100);
  for (const it of 'abcdef') assert.equal(await consume(queue), it);
});

stageTest('a delay is stored in version 1, and one of another version stays', async (stage) => {
  const client = stage.client();
  for (const [version, item] of [
    [2, 'entry-100-0000000000'],
    [1, 'entry-100-0000000001'],
  ] as const) {
    const record = `{"item":"${item}","delayMs":50,"id":"a-1"}`;
    await client.create(`/q/entries/${item}`, `v${version}`, { parents: true });
    await client.create(`/q/taken/${item}`, record, { parents: true });
    await client.create(`/q/delays/v${version}-0000000000`, record, { parents: true });
  }
  const queue = new Queue(client, '/q');
  assert.equal(await consume(queue), 'v1');
  await queue.put('', { priority: 7, delayMs: 9 });
  assert.match(
    String((await client.getData('/q/delays/v1-0000000002')).data),
    /^{"item":"entry-007-0000000002\.\w+","delayMs":9,"id":"[\w-]+"}$/,
  );
});

stageTest(
  'the record of a delay that an operator has ended does not end the next',
  async (stage) => {
    const client = stage.client();
    const queue = new Queue(client, '/q');
    await queue.put('x', { delayMs: 1000 });
    await client.deleteRecursive('/q/taken');
    await (await queue.take()).release({ delayMs: 9000 });
    const startMs = stage.nowMs;
    await queue.take();
    assert.ok(stage.nowMs - startMs >= 9000);
    assert.deepEqual(await client.getChildren('/q/delays'), []);
  },
);

stageTest(
  'a waiting consumer outlasts the deletion of its queue, and of all data',
  async (stage) => {
    const client = stage.client({ reopenSession: true });
    for (const remove of [() => client.deleteRecursive('/q'), () => stage.loseData()]) {
      const consumed = consume(new Queue(client, '/q'));
      await stage.pass(10);
      await remove();
      await new Queue(stage.client(), '/q').put('x');
      assert.equal(await consumed, 'x');
    }
    await stage.pass(1000);
    await assert.rejects(client.checkWatches('/q/entries', WatcherType.Any), { name: 'NOWATCHER' });
  },
);

stageTest(
  'a consumer passes claims that it may not read, and sees their end at once',
  async (stage) => {
    const [queue, other] = [new Queue(stage.client(), '/q'), stage.client()];
    for (const it of 'abc') await queue.put(it);
    await other.create('/q/taken');
    const how = { acl: allBut(Permission.READ), mode: CreateMode.EPHEMERAL };
    const first = await other.create('/q/taken/entry-100-0000000000', '', how);
    assert.equal(await consume(queue), 'b');
    // The number of claims stays the same.
    await other.delete(first);
    await other.create('/q/taken/entry-100-0000000002', '', how);
    assert.equal(await consume(queue), 'a');
    const startMs = stage.nowMs;
    const newcomer = new Queue(stage.client(), '/q');
    await Promise.all([consume(newcomer), stage.pass(10).then(() => other.close())]);
    assert.equal(stage.nowMs - startMs, 10);
  },
);

for (const [path, permission] of [
  ['/q/delays/v1-0000000000', Permission.READ],
  ['/q/receipts', Permission.CREATE],
  ['/q/delays', Permission.DELETE],
] as const) {
  stageTest(`NOAUTH for ${path} is reported only when no item is free`, async (stage) => {
    const client = stage.client();
    const queue = new Queue(client, '/q');
    await queue.put('late', { delayMs: 1 });
    for (const it of 'ab') await queue.put(it);
    await client.setACL(path, allBut(permission));
    await stage.pass(10);
    const reads = mock.method(client, 'getData').mock;
    for (const it of 'ab') assert.equal(await consume(queue), it);
    assert.equal(reads.calls.filter((it) => it.arguments[0].includes('/delays/')).length, 1);
    await assert.rejects(queue.take(), { name: 'NOAUTH' });
    await client.setACL(path, OPEN_ACL_UNSAFE);
    assert.equal(await consume(queue), 'late');
  });
}

stageTest('an item keeps its position after a delay and after a lost claim', async (stage) => {
  const client = stage.client();
  const queue = new Queue(client, '/q');
  for (const it of 'abcd') await queue.put(it);
  await (await queue.take()).release({ delayMs: 1 });
  await stage.pass(10);
  const item = await queue.take();
  await client.delete(`/q/taken/${item.id}`);
  await stage.pass(10);
  await item.release();
  assert.deepEqual([String(item.data), await consume(queue)], ['a', 'a']);
});

stageTest('a slow reply with the time of the leader does not prolong a delay', async (stage) => {
  const client = stage.client();
  const queue = new Queue(client, '/q');
  await queue.put('x', { delayMs: 5000 });
  const slow = mock.method(
    client,
    'createWithStat',
    async (...args: Parameters<typeof client.createWithStat>) => {
      slow.mock.restore();
      return await client.createWithStat(...args).finally(() => stage.pass(3000));
    },
  );
  const startMs = stage.nowMs;
  await queue.take();
  assert.equal(stage.nowMs - startMs, 5001);
});

stageTest('wrong priorities and delays are refused', async (stage) => {
  const queue = new Queue(stage.client(), '/q');
  await queue.put('x');
  const item = await queue.take();
  for (const priority of [-1, 1000, 1.5, '1']) {
    await assert.rejects(queue.put('', { priority } as never), TypeError);
  }
  for (const options of [{ delayMs: -1 }, { delayMs: 1 / 0 }, { delayMs: '1' }, { delay: 1 }, 5]) {
    await assert.rejects(queue.put('', options as never), TypeError);
    await assert.rejects(item.release(options as never), TypeError);
  }
  await item.ack();
});

test('a damaged record is no delay, or one of a child with a duration', () => {
  const random = new Random(1);
  for (let count = 0; count < 2000; count++) {
    const delay = { item: `e${random.below(99)}`, delayMs: random.below(1e6), id: 'a' };
    const data = Buffer.from(JSON.stringify(delay));
    assert.deepEqual(decodeDelay(data), delay);
    data.write(random.pick([...'/-"e.{[\0']), random.below(data.length));
    const found = decodeDelay(data);
    if (found === null) continue;
    assert.ok(!found.item.includes('/') && found.delayMs >= 0 && Number.isFinite(found.delayMs));
  }
});
