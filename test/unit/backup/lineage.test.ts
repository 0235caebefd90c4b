import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as make from '../storage/tree-txns.ts';
import { Member, Site } from './job-fixtures.ts';

const LOST_WRITES: Record<string, (member: Member) => Member> = {
  create: (member) => member.write(1),
  change: (member) => member.change(make.setData('/1-1', Buffer.from('new'))),
  deletion: (member) => member.change(make.remove('/1-2')),
};

for (const [what, write] of Object.entries(LOST_WRITES)) {
  test(`an older copy that lacks a ${what} is refused, also after its logs are purged`, async () => {
    for (const epochIds of [new Map(), new Map([[1, '0000abcd']])]) {
      const copy = (): Member => Object.assign(new Member().write(5), { epochIds });
      const [site, server] = [new Site(), write(copy())];
      await site.backUp(server);
      const before = new Map(site.bucket.objects);
      await assert.rejects(site.backUp(copy().elect().write(30).purge()), {
        code: 'OTHER_HISTORY',
      });
      assert.deepEqual(site.bucket.objects, before);
      await site.backUp(server.elect().write(30).purge());
      await site.assertSound(server);
    }
  });
}

test('a backup without logs refuses an older copy whose logs are purged', async () => {
  const [site, options] = [new Site(), { isSnapshotsOnly: true }];
  await site.backUp(new Member().write(6), options);
  const copy = new Member().write(5).elect().write(30).purge();
  await assert.rejects(site.backUp(copy, options), { code: 'OTHER_HISTORY' });
});
