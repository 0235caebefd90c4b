import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { ViewRead } from '../../../../../server/clients/request/read/view-read.ts';
import { ReadExecutor } from '../../../../../server/io/threads/read-executor.ts';
import { TreeView } from '../../../../../storage/tree/tree-view.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { requestFrame } from '../../../../support/frames.ts';
import { mutateBytes } from '../../../../support/mutate-bytes.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';
import {
  create,
  multi,
  onPath,
  read,
  remove,
  setData,
} from '../../../../support/vectors/requests.ts';
import { PATHS, randomWrite } from '../../clients/request/random-writes.ts';
import { WRITE_ONLY_ACL } from '../../clients/request/read/read-fixture.ts';

const { exists, getData, getChildren, getChildren2 } = OpCode;
const TYPES: readonly number[] = [exists, getData, getChildren, getChildren2];
const ODD_PATHS: readonly string[] = ['', '/', '/a/', 'a', '/a\0', '/é', '/secret', '/zookeeper'];

/** Starts a server whose tree a ReadExecutor also reads, as on a socket thread. */
async function start() {
  const server = await InProcessServer.start();
  const client = server.session();
  client.request(create('/secret', { acl: WRITE_ONLY_ACL }));
  client.request(create('/é', { data: null }));
  const { database } = server.recovery;
  const sharing = database.tree.share({ onMemory: (part) => view.show(part), onChange: () => {} });
  const view: TreeView = new TreeView(sharing.shared);
  const viewRead = new ViewRead(view);
  viewRead.client = { hasGrant: () => false, onMissingGrant() {} };
  const executor = new ReadExecutor();
  return {
    client,
    view,
    viewRead,
    executor,
    open: (): void => sharing.open(database.lastProcessedZxid),
    /** Returns the thread's reply, or null. `meanwhile` runs after the read has begun. */
    onThread(frame: Buffer, meanwhile = (): void => {}): Buffer | null {
      sharing.open(database.lastProcessedZxid);
      assert.ok(view.begin());
      meanwhile();
      const chunk = Buffer.concat([frame, Buffer.from([0, 0, 0, 0xee])]);
      const length = executor.execute(viewRead, chunk, 4, frame.length);
      const reply = Buffer.from(executor.take());
      assert.equal(reply.length, length < 0 ? 0 : 4 + length);
      return length < 0 ? null : reply;
    },
    onMain(frame: Buffer): Buffer {
      client.connection.send(frame);
      server.settle();
      return client.connection.take();
    },
  };
}

test('a socket thread and the main thread reply with the same bytes', async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= seedCount(5, 200); seed++) {
    const random = new Random(seed);
    const { client, onThread, onMain } = await start();
    for (let step = 1; step <= 1000; step++) {
      if (random.chance(20)) client.request(randomWrite(random));
      if (random.chance(3)) client.request(setData('/a', 'x'.repeat(random.below(20_000))));
      const path = random.pick(random.chance(70) ? PATHS : ODD_PATHS);
      let frame = requestFrame(read(random.pick(TYPES), path), step);
      if (random.chance(20)) {
        frame = Buffer.concat([Buffer.alloc(4), mutateBytes(frame.subarray(4), random)]);
        frame.writeInt32BE(frame.length - 4);
      }
      const reply = onThread(frame);
      if (reply === null) continue;
      assert.deepEqual(reply, onMain(frame), `seed ${seed}, request ${frame.toString('hex')}`);
      outcomes.add(`${frame.readInt32BE(8)} ${reply.readInt32BE(16)}`);
    }
  }
  assert.deepEqual(outcomes, new Set(TYPES.flatMap((type) => [`${type} 0`, `${type} -101`])));
});

test('a socket thread leaves each request that is not a simple read to the main thread', async () => {
  const { client, onThread, onMain } = await start();
  client.request(create('/long', { data: 'x'.repeat(70_000) }));
  const children = Array.from({ length: 100 }, (_, i) => create(`/long/${'n'.repeat(90)}${i}`));
  client.request(multi(OpCode.multi, children));
  const frames = {
    watch: requestFrame(read(getData, '/', true), 1),
    'watch of a missing node': requestFrame(read(exists, '/missing', true), 1),
    ACL: requestFrame(read(exists, '/secret'), 1),
    'long data': requestFrame(read(getData, '/long'), 1),
    'long list': requestFrame(read(getChildren, '/long'), 1),
    'long list with Stat': requestFrame(read(getChildren2, '/long'), 1),
    NUL: requestFrame(read(exists, '/a\0'), 1),
    'reserved xid': requestFrame(read(getData, '/'), -2),
    'other type': requestFrame(read(OpCode.getACL, '/'), 1),
    truncated: requestFrame(onPath(getData, '/'), 1),
  };
  for (const [name, frame] of Object.entries(frames)) assert.equal(onThread(frame), null, name);
  const simple = requestFrame(read(exists, '/long'), 1);
  assert.deepEqual(onThread(simple), onMain(simple));
  const change = (): void => void client.request(setData('/long', 'new'));
  assert.equal(onThread(simple, change), null, 'the tree has changed');
});

test('a listing whose child is replaced by a shorter path leaves earlier replies intact', async (t) => {
  const { client, view, viewRead, executor, open, onMain } = await start();
  const parent = `/${'p'.repeat(80)}`;
  for (const path of ['/config', parent, `${parent}/child`]) client.request(create(path));
  const first = requestFrame(read(getData, '/config'), 1);
  const second = requestFrame(read(getChildren2, parent), 2);
  const expected = Buffer.from(onMain(first));
  const { blocks } = view.nodes;
  const writePath = blocks.writePath.bind(blocks);
  t.mock.method(blocks, 'writePath', (...args: Parameters<typeof writePath>) => {
    client.request(remove(`${parent}/child`));
    client.request(create('/a'));
    writePath(...args);
  });
  open();
  assert.ok(view.begin());
  assert.equal(executor.execute(viewRead, first, 4, first.length), expected.length - 4);
  assert.equal(executor.execute(viewRead, second, 4, second.length), -1);
  assert.deepEqual(executor.take(), expected);
});
