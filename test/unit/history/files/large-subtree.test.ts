/** Subtrees that are many times as large as the memory of a query. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openFileHistory } from '../../../../history/files/file-history.ts';
import type { StoredHistory } from '../../../../storage/history-types.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { SimScratch } from '../../../sim/scratch.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import * as make from '../../storage/tree-txns.ts';
import { DIR, logFileOf, zxid } from '../../storage/txn-log-fixtures.ts';
import { collect } from './history-model.ts';

/** Returns the result of a query on a subtree that was deleted, and how often it read a file. */
async function ask(
  query: (storedHistory: StoredHistory) => AsyncIterable<unknown>,
  scratch: SimScratch | null,
) {
  const paths = Array.from({ length: 100 }, (_, i) => `/a/${i}`);
  const creates = paths.map((path, i) =>
    make.create(path, {
      data: Buffer.alloc(i % 2 === 0 ? 3000 : 9000, path),
      parentCVersion: i % 3 === 0 ? -1 : i + 1,
    }),
  );
  const ops = [
    make.create('/a'),
    make.multi(...creates),
    make.setData('/', null),
    make.multi(...paths.map(make.remove)),
    make.remove('/a'),
  ];
  const disk = new SimDisk({ random: new Random(1) }, [DIR]);
  disk.putFile(`${DIR}/log.1`, logFileOf(ops.map((op, i) => bytesOfTxn(make.txn(i + 1, op)))));
  const limits = { blockBytes: 1, pageBytes: 20_000, batchBytes: 20_000, searchBytes: 0 };
  const storedHistory = await openFileHistory(
    { directories: { logDir: DIR, snapDir: DIR }, limits },
    { disk, gzip: SIM_GZIP, openScratch: scratch?.open },
  );
  let readCount = 0;
  const open = disk.openForReading.bind(disk);
  disk.openForReading = (path) => {
    readCount++;
    return open(path);
  };
  return { items: await collect(query(storedHistory)), readCount };
}

const QUERIES = {
  nodesAt: (storedHistory: StoredHistory) => storedHistory.nodesAt({ path: '/a', zxid: zxid(2) }),
  changes: (storedHistory: StoredHistory) =>
    storedHistory.changes({
      path: '/a',
      isRecursive: true,
      since: { kind: 'zxid', zxid: zxid(2) },
    }),
};

for (const [name, query] of Object.entries(QUERIES)) {
  test(`${name} reads the files a few times with temporary files, and works without them`, async () => {
    const scratch = new SimScratch();
    const [sorted, plain] = [await ask(query, scratch), await ask(query, null)];
    assert.equal(plain.items.length, 101);
    assert.deepEqual(sorted.items, plain.items);
    assert(
      sorted.readCount < 40 && plain.readCount > 80,
      `${sorted.readCount}, ${plain.readCount}`,
    );
    const lastWrite = 2 * scratch.writeCount - 1;
    scratch.isFull = () => scratch.writeCount === lastWrite;
    assert.deepEqual((await ask(query, scratch)).items, plain.items);
    assert.equal(scratch.openCount, 0);
  });
}
