/** Random directories as Apache's server leaves them, with files missing or damaged. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openFileHistory } from '../../../../history/files/file-history.ts';
import { int64ToHex } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { SimScratch } from '../../../sim/scratch.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn, encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { fuzzySnapshot } from '../../storage/fuzzy-snapshot.ts';
import { leaderTxn } from '../../storage/leader-txns.ts';
import { newDatabase, writeSnapshot } from '../../storage/snapshot-fixtures.ts';
import { DIR, logFileOf } from '../../storage/txn-log-fixtures.ts';
import { assertEqualsModel, HistoryModel } from './history-model.ts';

const TXN_COUNT = 110;
/** In 29 the parent's ACL changes; in 97 a snapshot has an ephemeral of a later transaction. */
const SEEDS = [1, 2, 3, 29, 97];
/** Runs with temporary files, some of whose writes fail. */
const SORTED_SEEDS = [3, 29, 97];

function writeDirectory(random: Random): { files: Map<string, Buffer>; txns: Txn[] } {
  const database = newDatabase();
  const files = new Map<string, Buffer>();
  const txns: Txn[] = [];
  let isInSnapshot = false;
  const goOn = (): void => {
    let txn = leaderTxn(random, txns.length + 1, database);
    // During a snapshot, even Apache's recovery needs the list (ZOOKEEPER-3145).
    if (txn.type === OpCode.closeSession && !isInSnapshot && random.chance(60)) {
      txn = { ...txn, body: random.pick([null, { paths2Delete: [] }]) };
    }
    database.apply(encoded(txn));
    txns.push(txn);
  };
  while (txns.length < TXN_COUNT) {
    for (let left = random.between(5, 30); left > 0; left--) goOn();
    isInSnapshot = true;
    const percent = random.pick([0, 30, 90]);
    const { zxid, snapshot } = fuzzySnapshot(database, () => random.chance(percent) && goOn());
    isInSnapshot = false;
    files.set(`snapshot.${int64ToHex(zxid)}`, writeSnapshot(snapshot));
  }
  for (let start = 0; start < txns.length;) {
    const end = start + random.between(5, 40);
    // A learner can log transactions a second time.
    const part = txns.slice(start > 3 && random.chance(20) ? start - 3 : start, end);
    const bytes = logFileOf(
      part.map((txn) => bytesOfTxn(txn)),
      random.below(200),
    );
    files.set(`log.${int64ToHex(part[0]!.header.zxid)}`, bytes);
    start = end;
  }
  return { files, txns };
}

test('states and changes over fuzzy snapshots equal the model, or are refused', async () => {
  const total = { states: 0, refused: 0, unknown: 0 };
  const scratch = new SimScratch();
  const runs = [
    ...SEEDS.map((seed) => ({ seed, sorts: false })),
    ...SORTED_SEEDS.map((seed) => ({ seed, sorts: true })),
  ];
  for (const { seed, sorts } of runs) {
    const random = new Random(seed);
    const { files, txns } = writeDirectory(random);
    const disk = new SimDisk({ random }, [DIR]);
    const lossPercent = random.pick([0, 15, 30]);
    for (const [name, bytes] of files) {
      if (random.chance(lossPercent)) continue;
      if (random.chance(lossPercent)) bytes[random.below(bytes.length >> 1)]! ^= 0x10;
      disk.putFile(`${DIR}/${name}`, bytes);
    }
    const limits = {
      blockBytes: random.pick([1, 500, 1 << 20]),
      pageBytes: random.pick([8000, 1 << 20]),
      batchBytes: random.pick([1, 100, 1 << 20]),
      // Sorts all changes after the first batch.
      searchBytes: Number.NEGATIVE_INFINITY,
    };
    const options = { directories: { logDir: DIR, snapDir: DIR }, limits };
    scratch.isFull = () => random.chance(3);
    const ports = { disk, gzip: SIM_GZIP, openScratch: sorts ? scratch.open : undefined };
    const storedHistory = await openFileHistory(options, ports);
    const compared = await assertEqualsModel(storedHistory, new HistoryModel(txns), random).catch(
      (cause) => Promise.reject(new Error(`seed ${seed}`, { cause })),
    );
    if (lossPercent === 0) assert.equal(compared.refused, 0, `seed ${seed}`);
    total.states += compared.states;
    total.refused += compared.refused;
    total.unknown += compared.unknown;
  }
  assert(scratch.writeCount > 100 && scratch.openCount === 0, JSON.stringify(scratch));
  assert(total.states > 200 && total.refused > 0 && total.unknown > 0, JSON.stringify(total));
});
