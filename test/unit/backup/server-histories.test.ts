import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SourceServer } from '../../../backup/ports.ts';
import { MANIFEST_NAME, piecesText } from '../../../backup/store/manifest.ts';
import { Database } from '../../../storage/database.ts';
import { TREE } from '../cli/files/backup/backup-fixtures.ts';
import * as make from '../storage/tree-txns.ts';
import { Member, Site } from './job-fixtures.ts';

function standalone(zxid: number): Database {
  const database = new Database(TREE);
  database.apply(make.logged(zxid, make.create('/earlier')));
  return database;
}

for (const first of ['a session', 'a znode']) {
  test(`an epoch 1 that begins with ${first} can follow purged txns of a standalone server`, async () => {
    const [site, member] = [new Site(), new Member({ database: standalone(1) })];
    if (first === 'a session') member.connect();
    member.write(3).snapshot().write(1).snapshots.shift();
    await site.backUp(member);
    await site.assertSound(member);
  });
}

test('a backup begins at zxid 0 if the first txn has the digest of the empty tree', async () => {
  const [site, member] = [new Site(), new Member().connect().write(3).snapshot()];
  member.snapshots.shift();
  const { manifest } = await site.backUp(member);
  assert.deepEqual(piecesText(manifest), ['restorable: every zxid from 0x0 to 0x100000004']);
});

test("an earlier release's backup of a server without txns continues", async () => {
  const [site, member] = [new Site(), new Member({ isDirectory: true })];
  await site.backUp(member);
  const manifest = JSON.parse(site.bucket.objects.get(MANIFEST_NAME)!.toString());
  manifest.digest = null;
  manifest.files[0].lastEntry = null;
  site.bucket.objects.set(MANIFEST_NAME, Buffer.from(JSON.stringify(manifest)));
  assert.deepEqual((await site.backUp(member.connect().write(2))).gaps, []);
  await site.assertSound(member);
});

test('txns that a later run finds committed are never set aside', async () => {
  const [site, member] = [new Site(), new Member({ isDirectory: true }).write(8)];
  await site.backUp(member);
  const telling: SourceServer = {
    name: member.name,
    open: async () => ({ ...(await member.snapshot().open()), confirm: async () => member.last }),
  };
  await site.backUp(telling);
  const olderCopy = new Member({ isDirectory: true }).write(5).elect();
  await assert.rejects(site.backUp(olderCopy), { code: 'OTHER_HISTORY' });
});

for (const isDirectory of [false, true]) {
  test(`runs from a ${isDirectory ? 'directory' : 'server'} can end at each txn around a carry`, async () => {
    const site = new Site();
    const member = new Member({ isDirectory, database: standalone(2 ** 33 - 3) });
    const options = { retention: { snapshotCount: 2, keepMs: null } };
    for (let run = 0; run < 6; run++) {
      assert.deepEqual((await site.backUp(member.write(1).snapshot(), options)).gaps, []);
      await site.assertSound(member);
    }
  });
}
