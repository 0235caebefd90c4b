import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Member, Site } from './job-fixtures.ts';

const directory = (): Member => new Member({ isDirectory: true }).write(5);

test('a backup continues if the first txn of a leader is truncated', async () => {
  const [site, leader] = [new Site(), directory().elect().write(1)];
  leader.confirmed = { hi: 2, lo: 0 };
  await site.backUp(leader);
  const truncated = directory().elect().elect().write(1);
  await site.backUp(truncated);
  await site.assertSound(truncated);
});

test('a backup that ends with a committed snapshot refuses an older copy', async () => {
  const [site, server] = [new Site(), directory().purge().elect().write(3)];
  server.confirmed = server.last;
  server.snapshots = [];
  await site.backUp(server);
  await assert.rejects(site.backUp(directory().elect().elect().write(1)), {
    code: 'OTHER_HISTORY',
  });
});
