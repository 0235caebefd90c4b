/**
 * A read that races with a change can see any number in the memory of the tree. Here it gets
 * arbitrary ones, also different ones for the same place, and must have no effect.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { ViewRead } from '../../../../../server/clients/request/read/view-read.ts';
import { ReadExecutor } from '../../../../../server/io/threads/read-executor.ts';
import { ZnodeField, ZnodeTable } from '../../../../../storage/tree/memory/znode-table.ts';
import {
  MAX_CHAIN_STEPS,
  MAX_CHILD_STEPS,
  TreeView,
} from '../../../../../storage/tree/tree-view.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { requestFrame } from '../../../../support/frames.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';
import { drawName, drawValueBytes } from '../../../../support/shapes.ts';
import { create, read, setData } from '../../../../support/vectors/requests.ts';
import { WRITE_ONLY_ACL } from '../../clients/request/read/read-fixture.ts';

const TYPES = [OpCode.exists, OpCode.getData, OpCode.getChildren, OpCode.getChildren2];
const NODE_COUNT = 30;
/** No step of a loop takes more than eight fields of records. */
const MAX_FIELD_READS = 8 * (MAX_CHAIN_STEPS + MAX_CHILD_STEPS + 4);
const { CHAIN, NEXT_SIBLING } = ZnodeField;

/** Returns an int32. Small ones pass for slots, addresses and lengths, and so get furthest. */
function arbitrary(random: Random): number {
  return random.weighted([
    [6, () => random.below(NODE_COUNT)],
    [3, () => random.below(1000)],
    [2, () => -random.below(1000)],
    [1, () => random.pick([0x7fff_ffff, -0x8000_0000, 0xffff, 0x1_0000])],
    [1, () => (random.below(0x1_0000) << 16) | random.below(0x1_0000)],
  ])();
}

/** Starts a server with a random tree, of which the view has a copy that a test can damage. */
async function start(random: Random) {
  const server = await InProcessServer.start();
  const client = server.session();
  const paths = [''];
  for (let i = 0; i < NODE_COUNT; i++) {
    const path = `${random.pick(paths)}/${drawName(random)}`;
    const data = 'x'.repeat(drawValueBytes(random, 3000));
    client.request(create(path, { data, ...(random.chance(15) ? { acl: WRITE_ONLY_ACL } : {}) }));
    if (random.chance(30)) client.request(setData(path, data));
    paths.push(path);
  }
  const { database } = server.recovery;
  const sharing = database.tree.share({ onMemory() {}, onChange() {} });
  const { parts, ...shared } = sharing.shared;
  const copies = parts.map((part) => {
    const memory = new SharedArrayBuffer(part.memory!.byteLength);
    Buffer.from(memory).set(Buffer.from(part.memory!));
    return { ...part, memory };
  });
  return {
    paths: [...paths, '/missing'],
    view: new TreeView({ ...shared, parts: copies }),
    open: (): void => sharing.open(database.lastProcessedZxid),
    close: (): void => sharing.close(),
    isUnchanged: (): boolean =>
      copies.every(({ memory }, i) => Buffer.from(memory).equals(Buffer.from(parts[i]!.memory!))),
  };
}

/**
 * Calls `run` while records, the index and blocks return arbitrary numbers in `percent` of all
 * accesses. Returns the number of accesses to records, and ends a read that has too many.
 */
function withArbitraryMemory(random: Random, percent: number, run: () => void): number {
  const { get } = ZnodeTable.prototype;
  const { getInt32 } = DataView.prototype;
  const hasCircles = random.chance(20);
  let count = 0;
  ZnodeTable.prototype.get = function (slot, field) {
    if (++count > MAX_FIELD_READS) throw new Error('the read does not end');
    if (hasCircles && (field === CHAIN || field === NEXT_SIBLING)) return slot;
    return random.chance(percent) ? arbitrary(random) : get.call(this, slot, field);
  };
  DataView.prototype.getInt32 = function (this: DataView, ...args) {
    const isReplaced = this.buffer instanceof SharedArrayBuffer && random.chance(percent);
    return isReplaced ? arbitrary(random) : getInt32.apply(this, args);
  };
  try {
    run();
  } finally {
    ZnodeTable.prototype.get = get;
    DataView.prototype.getInt32 = getInt32;
  }
  return count;
}

test('a read of arbitrary memory ends soon, and changes no reply, no grant and no memory', async () => {
  let longestCount = 0;
  for (let seed = 1; seed <= seedCount(4, 60); seed++) {
    const random = new Random(seed);
    const { paths, view, open, close, isUnchanged } = await start(random);
    const executor = new ReadExecutor();
    const viewRead = new ViewRead(view);
    const missingGrants: number[] = [];
    viewRead.client = { hasGrant: () => false, onMissingGrant: (id) => missingGrants.push(id) };
    const execute = (frame: Buffer): number => executor.execute(viewRead, frame, 4, frame.length);
    const begin = (): void => {
      open();
      assert.ok(view.begin());
    };
    const request = (): Buffer => requestFrame(read(random.pick(TYPES), random.pick(paths)), 1);
    for (let step = 1; step <= 1000; step++) {
      const where = `seed ${seed}, step ${step}`;
      const [before, torn, after] = [request(), request(), request()];
      begin();
      for (const frame of [before, after]) execute(frame);
      const expected = [Buffer.from(executor.take()), missingGrants.splice(0)];

      execute(before);
      close();
      if (random.chance(10)) view.nodes.buckets = arbitrary(random);
      const count = withArbitraryMemory(random, random.pick([0, 2, 10, 30, 100]), () =>
        assert.equal(execute(torn), -1, where),
      );
      assert.ok(count <= MAX_FIELD_READS, `${where}: the read does not end`);
      longestCount = Math.max(longestCount, count);
      begin();
      execute(after);
      assert.deepEqual([executor.take(), missingGrants.splice(0)], expected, where);
    }
    assert.ok(isUnchanged(), `seed ${seed}: a read has written to the tree`);
  }
  assert.ok(longestCount > MAX_CHILD_STEPS, 'a listing has met a circle');
});
