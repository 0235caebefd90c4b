/** Stores differ in their conditional writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BucketStore } from '../../../backup/store/bucket-store.ts';
import { MANIFEST_NAME } from '../../../backup/store/manifest.ts';
import { LOCK_NAME } from '../../../backup/store/store.ts';
import { AS_CEPH, type IfMatch } from '../../sim/backup/sim-bucket.ts';
import { Member, Site } from './job-fixtures.ts';

const RIVAL = Buffer.from('{"format":1,"id":"f","host":"other","beat":0,"isAsked":false}');
/** What a job can find. Release 0.4.0 has left the same records. */
const LOCKS = { 'no lock': null, 'a free lock': Buffer.of(), 'a stale lock': RIVAL };
const USABLE: readonly IfMatch[] = [
  AS_CEPH,
  { quoted: 'obeys', unquoted: 'rejects' },
  { quoted: 'obeys', unquoted: 'ignores' },
];
const UNUSABLE: readonly (readonly [IfMatch, RegExp])[] = [
  [{ quoted: 'rejects', unquoted: 'rejects' }, /rejects conditional writes .*; use a store/],
  [{ quoted: 'rejects', unquoted: 'ignores' }, /ignores conditional writes \(If-Match\)/],
  [{ quoted: 'ignores', unquoted: 'obeys' }, /ignores conditional writes \(If-Match\)/],
];

const storeThat = ({ quoted, unquoted }: IfMatch): string =>
  `a store that ${quoted} quoted and ${unquoted} unquoted ETags`;

function siteWith(ifMatch: IfMatch, lock: Buffer | null = null): Site {
  const site = new Site();
  site.bucket.ifMatch = ifMatch;
  if (lock !== null) site.bucket.objects.set(LOCK_NAME, lock);
  return site;
}

for (const [found, lock] of Object.entries(LOCKS)) {
  for (const ifMatch of USABLE) {
    test(`${storeThat(ifMatch)} gets a backup, with ${found}`, async () => {
      const [site, member] = [siteWith(ifMatch, lock), new Member()];
      for (const _ of [1, 2]) await site.withTime(site.backUp(member.write(2)));
      await site.assertSound(member);
      assert.equal(site.bucket.objects.get(LOCK_NAME)?.length, 0);
    });
  }

  for (const [ifMatch, message] of UNUSABLE) {
    test(`${storeThat(ifMatch)} is refused each time, with ${found}`, async () => {
      const [site, member] = [siteWith(ifMatch, lock), new Member().write(2)];
      for (const _ of [1, 2])
        await assert.rejects(site.withTime(site.backUp(member)), { code: 'UNUSABLE', message });
      assert.deepEqual(site.keys(/./), [LOCK_NAME]);
    });
  }
}

for (const ifMatch of USABLE) {
  test(`a job that loses its lock during the probe yields, on ${storeThat(ifMatch)}`, async () => {
    // The requests up to the write that must succeed.
    for (let raceAt = 1; raceAt <= (ifMatch === AS_CEPH ? 5 : 3); raceAt++) {
      const { bucket } = siteWith(ifMatch, Buffer.from('own'));
      let count = 0;
      bucket.around = async (_, perform) => {
        if (++count === raceAt) bucket.objects.set(LOCK_NAME, RIVAL);
        return perform();
      };
      const probe = new BucketStore(bucket).onLocked(Buffer.from('own'));
      await assert.rejects(probe, { code: 'OTHER_WRITER' });
      assert.deepEqual(bucket.objects.get(LOCK_NAME), RIVAL);
    }
  });

  test(`a lock that is taken and freed meanwhile is no fault of ${storeThat(ifMatch)}`, async () => {
    for (const raceAt of [1, 2]) {
      const [site, member] = [siteWith(ifMatch, Buffer.of()), new Member().write(2)];
      const { bucket } = site;
      let count = 0;
      bucket.around = async ({ kind }, perform) => {
        const isFree = bucket.objects.get(LOCK_NAME)?.length === 0;
        if (kind !== 'putIf' || ++count !== raceAt || !isFree) return perform();
        bucket.objects.set(LOCK_NAME, RIVAL);
        const result = perform();
        bucket.objects.set(LOCK_NAME, Buffer.of());
        return result;
      };
      await site.backUp(member);
      await site.assertSound(member);
    }
  });

  test(`a lost reply does not mislead the probe of ${storeThat(ifMatch)}`, async (t) => {
    const [site, member] = [siteWith(ifMatch), new Member().write(2)];
    const { bucket } = site;
    const putIf = bucket.putIf.bind(bucket);
    // As `S3Bucket` does: it repeats the write, and after a rejection compares the content.
    t.mock.method(bucket, 'putIf', async (...[key, bytes, expected]: Parameters<typeof putIf>) => {
      await putIf(key, bytes, expected);
      const found = await bucket.get(key);
      return found?.bytes.equals(bytes) ? found.version : null;
    });
    await site.backUp(member);
    await site.assertSound(member);
  });

  test(`of two probed writers only one commits, on ${storeThat(ifMatch)}`, async () => {
    const { bucket } = siteWith(ifMatch);
    const stores = [new BucketStore(bucket), new BucketStore(bucket)];
    for (const store of stores) {
      bucket.objects.set(LOCK_NAME, RIVAL);
      await store.onLocked(RIVAL);
    }
    const version = await bucket.putIf(MANIFEST_NAME, Buffer.from('old'), null);
    const results = await Promise.all(
      stores.map((store, at) => store.writeRecord(MANIFEST_NAME, Buffer.of(at), version)),
    );
    assert.deepEqual(results, [(await bucket.get(MANIFEST_NAME))?.version, null]);
  });
}

test('a store that begins to reject true conditions is unavailable, not in use', async () => {
  const [site, member] = [new Site(), new Member().write(2)];
  const job = site.job([member], { everyMs: 1000 });
  await job.run();
  site.bucket.ifMatch = { quoted: 'rejects', unquoted: 'ignores' };
  member.write(1);
  await assert.rejects(job.run(), { code: 'UNAVAILABLE', message: /rejects conditional writes/ });
});
