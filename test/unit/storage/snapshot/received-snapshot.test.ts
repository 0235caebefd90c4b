import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { loadReceivedSnapshot } from '../../../../storage/snapshot/received-snapshot.ts';
import type { SnapshotTrailer } from '../../../../storage/snapshot/snapshot-format.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import {
  newDatabase,
  type PlainSnapshot,
  snapshotError,
  snapshotOf,
  writeSnapshot,
} from '../snapshot-fixtures.ts';

const ZXID = { hi: 1, lo: 5 };
const CONTENT = snapshotOf(newDatabase());
const DIGEST = { zxid: ZXID, version: 2, value: newDatabase().tree.digest };

function load(
  trailer: SnapshotTrailer,
  nodes: PlainSnapshot['nodes'] = CONTENT.nodes,
): Promise<Zxid> {
  async function* chunks(): AsyncGenerator<Buffer> {
    yield writeSnapshot({ ...CONTENT, nodes, trailer });
  }
  return loadReceivedSnapshot(newDatabase(), chunks(), { gzip: SIM_GZIP }, async () => {});
}

test('a received snapshot without its last zxid is refused', async () => {
  await assert.rejects(
    load({ digest: DIGEST, lastProcessedZxid: null }),
    snapshotError('BAD_STRUCTURE', /does not contain its last zxid/),
  );
});

test('a received snapshot is refused if the digest for its last zxid is wrong', async () => {
  assert.deepEqual(await load({ digest: DIGEST, lastProcessedZxid: ZXID }), ZXID);
  const digest = { ...DIGEST, value: { hi: 0, lo: 1 } };
  await assert.rejects(
    load({ digest, lastProcessedZxid: ZXID }),
    snapshotError('BAD_CHECKSUM', /the digest of its tree is not that of 0x100000005/),
  );
  const later = { hi: 1, lo: 6 };
  assert.deepEqual(await load({ digest, lastProcessedZxid: later }), later);
});

test('a received snapshot with two roots is refused', async () => {
  await assert.rejects(
    load({ digest: DIGEST, lastProcessedZxid: ZXID }, [...CONTENT.nodes, CONTENT.nodes[0]!]),
    snapshotError('BAD_STRUCTURE', /the root occurs twice/),
  );
});
