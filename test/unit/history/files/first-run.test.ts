import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordFirstRun } from '../../../../history/files/first-run.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { SimLog } from '../../../sim/in-process-server.ts';
import { Random } from '../../../support/random.ts';
import { DIR, zxid } from '../../storage/txn-log-fixtures.ts';

const at = (counter: number, wallMs: number) => ({ zxid: zxid(counter), wallMs });
const STORED = '["okapi-first-run",1,"5",1000]\n';

for (const [title, files, present, first] of [
  ['the data of Apache ZooKeeper', {}, at(9, 2000), at(9, 2000)],
  ['version 1 of the file', { 'first-run': STORED }, at(9, 2000), at(5, 1000)],
  ['the authors of release 0.2.0', { 'authors/authors.1.3': '' }, at(9, 2000), at(2, 0)],
  ['the authors of this run', { 'authors/authors.1.a': '' }, at(9, 2000), at(9, 2000)],
  ['a damaged file', { 'first-run': STORED.slice(0, -3) }, at(9, 2000), at(9, 2000)],
  ['data that was replaced', { 'first-run': STORED }, at(4, 2000), at(4, 2000)],
  ['a clock that was ahead', { 'first-run': STORED }, at(9, 500), at(5, 500)],
] as const) {
  test(`the first run is found, and kept for the next start, with ${title}`, async () => {
    const disk = new SimDisk({ random: new Random(1) }, [DIR, `${DIR}/authors`]);
    for (const [name, text] of Object.entries(files)) {
      disk.putFile(`${DIR}/${name}`, Buffer.from(text));
    }
    const ports = { disk, log: new SimLog() };
    assert.deepEqual(await disk.run(recordFirstRun(DIR, present, ports)), first);
    assert.deepEqual(await disk.run(recordFirstRun(DIR, at(20, 9000), ports)), first);
  });
}
