import { deepEqual, equal, match, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { int64ToHex } from '../../../../protocol/int64.ts';
import { Database } from '../../../../storage/database.ts';
import { temporaryPath } from '../../../../storage/disk/replace-file.ts';
import {
  findReplacedFolders,
  isRedundantFolder,
} from '../../../../storage/files/replaced-folder.ts';
import { type Recovery, recover } from '../../../../storage/recovery/recovery.ts';
import { Purger } from '../../../../storage/retention/purge.ts';
import { MINIMUM_RULE } from '../../../../storage/retention/retention.ts';
import type { SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn, encoded } from '../../../support/encode-txn.ts';
import { TREE } from '../checkpoint-fixtures.ts';
import { fuzzySnapshot } from '../fuzzy-snapshot.ts';
import { snapshotOf, writeSnapshot } from '../snapshot-fixtures.ts';
import * as make from '../tree-txns.ts';
import { DIR, diskWith, logFileOf, ManualClock, NotedLog } from '../txn-log-fixtures.ts';

/** Txns that create `/<salt>1`, and so on, encoded with their digests. */
class History {
  readonly database: Database = new Database(TREE);
  readonly encoded: Buffer[] = [];

  grow(count: number, salt: string): this {
    for (let left = count; left > 0; left--) {
      const zxid = this.encoded.length + 1;
      const txn = make.txn(zxid, make.create(`/${salt}${zxid}`));
      this.database.apply(encoded(txn));
      this.encoded.push(bytesOfTxn(txn, this.database.tree.digest));
    }
    return this;
  }

  log(from: number, to?: number): Buffer {
    return logFileOf(this.encoded.slice(from - 1, to));
  }

  get snapshot(): Buffer {
    return writeSnapshot(snapshotOf(this.database));
  }
}

function start(disk: SimDisk, log: NotedLog = new NotedLog()): Promise<Recovery> {
  const options = {
    dataDir: '/data',
    dataLogDir: '/data',
    autocreate: true,
    dbAutocreate: true,
    trustEmptySnapshot: false,
    tree: TREE,
  };
  const ports = { disk, clock: new ManualClock(), log, checkpoints: null, gzip: SIM_GZIP };
  return disk.run(recover(options, ports));
}

function namesOn(disk: SimDisk): string[] {
  return disk.paths.map((path) => path.slice(DIR.length + 1));
}

function rotten(bytes: Buffer): Buffer {
  const copy = Buffer.from(bytes);
  copy[copy.length >> 1]! ^= 0x10;
  return copy;
}

test('recovery moves a damaged snapshot aside, so that a purge does not keep it instead of a valid one', async () => {
  const log = new NotedLog();
  const files = {
    'snapshot.a': new History().grow(10, 'n').snapshot,
    'snapshot.14': rotten(new History().grow(20, 'n').snapshot),
    'log.1': new History().grow(12, 'n').log(1),
    'log.d': new History().grow(20, 'n').log(13),
    'log.15': new History().grow(25, 'n').log(21),
  };
  const disk = diskWith(files);
  const { lastZxid, logDir } = await start(disk, log);
  equal(int64ToHex(lastZxid), '19');
  match(log.notes.join(), /moved away a file that the start could not use/);
  const purger = new Purger({ logDir, snapDir: DIR }, { disk, clock: new ManualClock(), log });
  await disk.run(purger.purge(MINIMUM_RULE, null));
  const [folder] = await findReplacedFolders({ logDir, snapDir: DIR }, disk);
  equal(await isRedundantFolder(folder!, disk), true);
  const left = ['log.1', 'log.15', 'log.d', 'snapshot.a'];
  const aside = [`${folder!.name}/replaced.json`, `${folder!.name}/version-2/snapshot.14`];
  deepEqual(namesOn(disk).sort(), [...left.slice(0, 3), ...aside, 'snapshot.a']);
  await new Promise((done) => {
    disk.unlockDirectory(DIR, done);
    disk.step();
  });
  equal(int64ToHex((await start(disk)).lastZxid), '19');
});

test('a read error in a snapshot or a log is damage, and names the file', async () => {
  const history = new History().grow(10, 'n');
  const files = { 'snapshot.a': history.snapshot, 'log.1': history.grow(2, 'n').log(1) };
  for (const offset of [0, 200]) {
    const disk = diskWith(files);
    disk.spoil(`${DIR}/snapshot.a`, offset);
    const { lastZxid, skipped } = await start(disk);
    deepEqual([lastZxid.lo, skipped.map(({ kind }) => kind)], [12, ['damaged']]);
    const other = diskWith(files);
    other.spoil(`${DIR}/log.1`, offset);
    await rejects(start(other), { code: 'DAMAGED_LOG', file: `${DIR}/log.1`, isRepairable: true });
  }
});

test('a start moves a damaged snapshot away when the disk is full', async () => {
  const disk = diskWith({
    'snapshot.a': rotten(new History().grow(10, 'n').snapshot),
    'log.1': new History().grow(12, 'n').log(1),
  });
  disk.alienBytes = disk.freeBytes;
  equal(int64ToHex((await start(disk)).lastZxid), 'c');
  const names = namesOn(disk).sort();
  equal(names.length, 2, names.join());
  match(names[1]!, /^replaced-\d+T\d+Z\.snapshot\.a$/);
});

test('recovery never uses a snapshot with parts of lost txns when other txns have their zxids', async () => {
  const lost = new History().grow(10, 'n');
  // The snapshot was taken at 10 while txns 11 to 20 were applied. A power failure has removed all
  // of these from the log.
  const ahead = fuzzySnapshot(lost.database, () => {
    if (lost.encoded.length < 20) lost.grow(10, 'lost');
  });
  const kept = new History().grow(10, 'n');
  const disk = diskWith({
    'snapshot.5': new History().grow(5, 'n').snapshot,
    'snapshot.a': writeSnapshot(ahead.snapshot),
    'log.1': kept.log(1),
  });
  const first = await start(disk);
  equal(int64ToHex(first.lastZxid), 'a');
  kept.grow(15, 'other');
  disk.putFile(`${DIR}/log.b`, kept.log(11));
  await new Promise((done) => {
    disk.unlockDirectory(DIR, done);
    disk.step();
  });
  const second = await start(disk);
  deepEqual(second.database.tree.digest, kept.database.tree.digest);
  equal(second.digestMismatchCount, 0);
});

test('a start removes the temporary copy of a log that a crash has left', async () => {
  const history = new History().grow(3, 'a');
  const disk = diskWith({ 'log.1': history.log(1) });
  const copy = temporaryPath(`${DIR}/log.1`);
  disk.putFile(copy, history.log(1, 2));
  const { database } = await start(disk);
  deepEqual([database.lastProcessedZxid.lo, disk.contentOf(copy)], [3, undefined]);
});
