import assert from 'node:assert/strict';
import { test } from 'node:test';
import { piecesText } from '../../../backup/store/manifest.ts';
import { Member, Site } from './job-fixtures.ts';

const KEEP_ONE = { retention: { snapshotCount: 1, keepMs: null } };
const SMALL_INDEX = { limits: { manifestFiles: 4, pageFiles: 4, sweepCommits: 1 } };

function withLogs(count: number): Member {
  const member = new Member();
  for (let log = 0; log < count; log++) member.write(1).roll();
  return member;
}

function lose(site: Site, pattern: RegExp, index = 0): () => void {
  const key = site.keys(pattern)[index]!;
  const bytes = site.bucket.objects.get(key)!;
  site.bucket.objects.delete(key);
  return () => void site.bucket.objects.set(key, bytes);
}

for (const page of [0, 1]) {
  test(`a job reports the loss of index page ${page}, and continues until that has expired`, async () => {
    const [site, member] = [new Site(), withLogs(12)];
    const job = site.job([member], { ...SMALL_INDEX, everyMs: 5000 });
    await job.run();
    await job.run();
    lose(site, /index/, page);
    site.clock.advance(600_000);
    member.write(1);
    assert.match((await job.run()).problems.join(), /index.* is missing/);
    await job.close();
    await site.assertRestores(member);
    const { problems, manifest } = await site.verify();
    assert.match(problems.join(), /index.* is missing/);
    assert.deepEqual(piecesText(manifest), [
      'restorable: every zxid from 0x10000000d to 0x10000000d',
    ]);
    await site.backUp(member.write(1).snapshot(), { ...SMALL_INDEX, ...KEEP_ONE });
    await site.assertSound(member);
  });

  test(`the files of lost index page ${page} stay, so that it can be put back`, async () => {
    const [site, member] = [new Site(), withLogs(12)];
    await site.backUp(member, SMALL_INDEX);
    const putBack = lose(site, /index/, page);
    await site.backUp(member.write(1), SMALL_INDEX);
    await site.assertRestores(member);
    putBack();
    await site.assertSound(member);
  });
}

test('retention does not count the snapshots of a lost index page', async () => {
  const [site, member] = [new Site(), new Member()];
  for (let run = 0; run < 12; run++) await site.backUp(member.write(1).snapshot(), SMALL_INDEX);
  lose(site, /index/);
  await site.backUp(member, { ...SMALL_INDEX, retention: { snapshotCount: 5, keepMs: null } });
  assert.equal(site.keys(/snapshot/).length, 5);
  await site.assertSound(member);
});

test('a lost log is reported also if the same run copies a later snapshot', async () => {
  const [site, member] = [new Site(), new Member().write(3)];
  await site.backUp(member);
  lose(site, /log/);
  const { problems } = await site.backUp(member.write(1).snapshot());
  assert.match(problems.join(), /log\.100000001 is missing/);
});

test('a lost log does not stop the retention while the server appends to the original', async () => {
  const [site, member] = [new Site(), new Member().write(3)];
  await site.backUp(member);
  lose(site, /log/);
  member.roll = () => member;
  await site.backUp(member.write(1));
  assert.deepEqual((await site.backUp(member.write(1), KEEP_ONE)).problems, []);
  await site.assertSound(member);
});

test('a job continues after a truncation within a log that the backup has lost', async () => {
  const site = new Site();
  await site.backUp(new Member({ isDirectory: true }).write(2).roll().write(6));
  lose(site, /log/, 1);
  const truncated = new Member({ isDirectory: true }).write(2).roll().write(4).elect().write(1);
  assert.equal((await site.backUp(truncated)).gaps.length, 1);
  await site.assertRestores(truncated);
});

test('an object of another program stays, and does not get into the manifest', async () => {
  const [site, member] = [new Site(), new Member().write(3)];
  await site.backUp(member, SMALL_INDEX);
  const key = `${site.keys(/log/)[0]} (copy)`;
  site.bucket.objects.set(key, Buffer.of(1));
  await site.backUp(member.write(1), SMALL_INDEX);
  assert.ok(site.bucket.objects.delete(key));
  await site.assertSound(member);
});
