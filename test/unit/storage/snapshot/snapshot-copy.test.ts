import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { Database } from '../../../../storage/database.ts';
import { SnapshotCopy } from '../../../../storage/snapshot/snapshot-copy.ts';
import { SnapshotCut } from '../../../../storage/snapshot/snapshot-cut.ts';
import { writeSnapshotFile } from '../../../../storage/snapshot/snapshot-file.ts';
import type { SnapshotCompression } from '../../../../storage/snapshot/snapshot-format.ts';
import { loadSnapshotFile } from '../../../../storage/snapshot/snapshot-loader.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { TREE } from '../checkpoint-fixtures.ts';
import * as make from '../tree-txns.ts';
import { DIR } from '../txn-log-fixtures.ts';

function begin(compression: SnapshotCompression = 'none') {
  const disk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR]);
  disk.putFile(`${DIR}/new.snapshot.received-7`, Buffer.from('left by a crash'));
  const options = { dir: DIR, compression, namesLastZxid: true };
  const wasBehind: boolean[] = [];
  const ports = { disk, gzip: SIM_GZIP, onProgress: () => wasBehind.push(copy.isBehind) };
  const copy: SnapshotCopy = new SnapshotCopy({ ...options, id: 0 }, ports);
  return { disk, options, ports, copy, wasBehind };
}

/** Sends the body of a database of `count` znodes, as a leader does, and returns the database. */
function send(copy: SnapshotCopy, count: number, dataBytes = 50): Database {
  const database = new Database(TREE);
  for (let zxid = 1; zxid <= count; zxid++) {
    const data = Buffer.alloc(dataBytes, zxid);
    database.apply(encoded(make.txn(zxid, make.create(`/n${zxid}`, { data }))));
  }
  database.isConsistent = false;
  const options = { form: 'body', namesLastZxid: false, chunkBytes: 1000 } as const;
  const cut = new SnapshotCut(database, (chunk) => copy.push(chunk), options);
  while (!cut.step(100));
  return database;
}

test('the copy of a body is the file that the loaded database would be written to', async () => {
  const { disk, options, ports, copy } = begin();
  const database = send(copy, 100, 50_000);
  copy.end(database);
  equal(await disk.run(copy.moveTo(`${DIR}/copy`)), true);
  equal(await disk.run(copy.moveTo(`${DIR}/again`)), false);
  deepEqual(disk.paths, [`${DIR}/copy`]);
  const { path } = await disk.run(writeSnapshotFile(database, options, ports));
  deepEqual(disk.contentOf(`${DIR}/copy`), disk.contentOf(path));
});

for (const [compression, suffix] of [
  ['none', ''],
  ['snappy', '.snappy'],
] as const) {
  test(`a copy is behind until the disk has taken its chunks, with compression ${compression}`, async () => {
    const { disk, ports, copy, wasBehind } = begin(compression);
    const database = send(copy, 20, 1e6);
    ok(copy.isBehind);
    copy.end(database);
    const path = `${DIR}/snapshot.14${suffix}`;
    const done: number[] = [];
    const progress = { begin() {}, advance: (bytes: number) => done.push(bytes), end() {} };
    equal(await disk.run(copy.moveTo(path, progress)), true);
    equal(done.length, 5, 'each chunk is progress');
    equal(wasBehind.at(-1), false);
    const loaded = new Database(TREE, 'none');
    await disk.run(loadSnapshotFile(loaded, path, ports, { logsFollow: false }));
    deepEqual(loaded.tree.digest, database.tree.digest);
  });
}

test('a copy that fails or is discarded leaves no file, and does not hold up the sender', async () => {
  const failing = begin();
  const database = send(failing.copy, 20, 1e6);
  failing.disk.failAt(failing.disk.steps + 4, diskError('ENOSPC', 'write'));
  failing.copy.end(database);
  equal(await failing.disk.run(failing.copy.moveTo(`${DIR}/copy`)), false);
  equal(failing.wasBehind.at(-1), false);
  deepEqual(failing.disk.paths, []);

  const { disk, copy } = begin();
  send(copy, 100, 50_000);
  await disk.run(copy.discard());
  equal(await disk.run(copy.moveTo(`${DIR}/copy`)), false);
  deepEqual(disk.paths, []);
});

test('a small snapshot gets no copy', async () => {
  const { disk, copy } = begin();
  copy.end(send(copy, 100));
  equal(await copy.moveTo(`${DIR}/copy`), false);
  equal(disk.pendingCount, 0);
});
