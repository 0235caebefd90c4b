import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { type OkapiClient, READ_ACL_UNSAFE } from '../../../../client/index.ts';
import { EphemeralNode } from '../../../../client/recipes/index.ts';
import { stageTest } from './stage.ts';

async function expectNode(owner: OkapiClient, text: string): Promise<void> {
  const { data, stat } = await owner.getData('/a/me');
  assert.deepEqual([String(data), stat.ephemeralOwner], [text, owner.session?.id]);
}

stageTest(
  'the znode returns with its last data after a delete and an expiry, until close',
  async (stage) => {
    const client = stage.client({ reopenSession: true });
    const node = await new EphemeralNode(client, '/a/me', { data: 'one' }).start();
    await expectNode(client, 'one');
    const buffer = Buffer.from('two');
    await node.setData(buffer);
    buffer.fill(0);
    await client.transaction().delete('/a/me').delete('/a').commit();
    await stage.pass(10);
    await expectNode(client, 'two');
    await stage.loseData();
    await node.whenCreated();
    await expectNode(client, 'two');
    await node.close();
    await stage.pass(10);
    assert.equal(await client.exists('/a/me'), null);
    assert.equal(node.signal.aborted, true);
    await assert.rejects(node.setData('three'), /is closed/);
  },
);

stageTest(
  'it waits for the znode of another session, and an abort leaves that alone',
  async (stage) => {
    const [first, second] = [stage.client(), stage.client()];
    const old = await new EphemeralNode(first, '/a/me', { data: 'old' }).start();
    const stop = new AbortController();
    const aborted = new EphemeralNode(second, '/a/me').start({ signal: stop.signal });
    const next = new EphemeralNode(second, '/a/me', { data: 'new' });
    const started = next.start();
    await stage.pass(5000);
    assert.match(String(next.error), /belongs to the session/);
    stop.abort();
    await assert.rejects(aborted, { name: 'AbortError' });
    await expectNode(first, 'old');
    await first.close();
    await started;
    await expectNode(second, 'new');
    assert.deepEqual([old.signal.aborted, next.error], [true, null]);
  },
);

stageTest('with takeOver the newer process wins, and the older returns after it', async (stage) => {
  const [first, second] = [stage.client(), stage.client()];
  const old = await new EphemeralNode(first, '/a/me', { data: 'old', takeOver: true }).start();
  const next = await new EphemeralNode(second, '/a/me', { data: 'new', takeOver: true }).start();
  await stage.pass(5000);
  await expectNode(second, 'new');
  await next.close();
  await old.whenCreated();
  await expectNode(first, 'old');
});

stageTest('a znode that is not ephemeral is never replaced', async (stage) => {
  const client = stage.client();
  await client.create('/data', 'kept');
  await assert.rejects(
    new EphemeralNode(client, '/data', { takeOver: true }).start(),
    /is not ephemeral/,
  );
  assert.equal(String((await client.getData('/data')).data), 'kept');
});

stageTest('wrong calls are refused, and refused data is not kept', async (stage) => {
  const client = stage.client();
  assert.throws(() => new EphemeralNode(client, '/'), TypeError);
  assert.throws(() => new EphemeralNode(client, '/a', { data: 5 as never }), TypeError);
  const node = new EphemeralNode(client, '/a/me', { data: 'one' });
  await assert.rejects(node.setData('two'), /call start first/);
  await node.start();
  await assert.rejects(node.setData(Buffer.alloc(2 << 20)), { name: 'MARSHALLINGERROR' });
  await client.delete('/a/me');
  await node.whenCreated();
  await expectNode(client, 'one');
});

stageTest("a predecessor's late write misses the znode that has taken over", async (stage) => {
  const first = stage.client();
  await new EphemeralNode(first, '/a/me').start();
  for (const data of ['second', 'third']) {
    const [client, { stat }] = [stage.client(), await first.getData('/a/me')];
    await new EphemeralNode(client, '/a/me', { data, takeOver: true }).start();
    for (const version of [0, stat.version]) {
      await assert.rejects(first.setData('/a/me', 'late', version), { name: 'BADVERSION' });
    }
    await expectNode(client, data);
  }
  const last = stage.client();
  await new EphemeralNode(last, '/a/me', {
    data: 'fixed',
    takeOver: true,
    acl: READ_ACL_UNSAFE,
  }).start();
  await expectNode(last, 'fixed');
});

stageTest('aborted calls leave no listener', async (stage) => {
  const node = await new EphemeralNode(stage.client(), '/me').start();
  await new EphemeralNode(stage.client(), '/me', { takeOver: true }).start();
  const listenerCount = async (): Promise<number> => {
    await stage.pass(10);
    // The recipes share one listener of a signal.
    const [shared] = getEventListeners(node.signal, 'abort');
    return (shared as unknown as { calls: Set<unknown> }).calls.size;
  };
  const [before, stop] = [await listenerCount(), new AbortController()];
  const calls = [
    node.setData('x', { signal: stop.signal }),
    node.whenCreated({ signal: stop.signal }),
  ];
  assert.equal(await listenerCount(), before + 2);
  stop.abort();
  await Promise.all(calls.map((it) => assert.rejects(it, { name: 'AbortError' })));
  assert.equal(await listenerCount(), before);
});
