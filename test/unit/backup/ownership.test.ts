import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobOptions } from '../../../backup/backup-job.ts';
import { beginNewHistory } from '../../../backup/restore/new-history.ts';
import { MANIFEST_NAME } from '../../../backup/store/manifest.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { FIRST_MS } from '../cli/files/backup/backup-fixtures.ts';
import { Member, Site } from './job-fixtures.ts';

const as = (name: string, takeOverAt: Zxid | null = null): Partial<JobOptions> => ({
  claim: { names: name.split(','), takeOverAt },
});

async function restored(site: Site, name = 'zk1'): Promise<Member> {
  const { database } = await site.load();
  beginNewHistory(database, { highestEpoch: 1 });
  return new Member({ database, name, firstMs: FIRST_MS + 500 });
}

async function exactCopy(site: Site): Promise<Member> {
  return new Member({ database: (await site.load()).database, firstMs: FIRST_MS + 500 });
}

async function assertRefused(
  site: Site,
  server: Member,
  options: Partial<JobOptions>,
  message: RegExp,
): Promise<void> {
  const [before, reportCount] = [new Map(site.bucket.objects), server.reports.length];
  await assert.rejects(site.backUp(server, options), { code: 'OTHER_HISTORY', message });
  assert.deepEqual([site.bucket.objects, server.reports.length], [before, reportCount]);
}

const MODES: Readonly<Record<string, Partial<JobOptions>>> = {
  'with logs': {},
  'without logs': { isSnapshotsOnly: true },
  'with index pages': { limits: { manifestFiles: 2, pageFiles: 3, sweepCommits: 1 } },
};

for (const [mode, options] of Object.entries(MODES)) {
  for (const [kind, copyOf] of Object.entries({ restored, exact: exactCopy })) {
    test(`a copy (${kind}) takes a backup ${mode} only when told, and so does its owner`, async () => {
      const [site, production] = [new Site(), new Member()];
      const by = (...claim: Parameters<typeof as>) => ({ ...options, ...as(...claim) });
      for (let run = 0; run < 5; run++) await site.backUp(production.write(2).snapshot(), by('zk'));
      const handover = production.last;
      const copy = await copyOf(site);
      const belongs = /it belongs to zk, .* add --take-over 0x10000000a$/;
      await assertRefused(site, copy, by('test'), belongs);
      await assertRefused(site, copy.write(3), by('test'), belongs);
      await assertRefused(site, copy, by('test', { hi: 1, lo: 9 }), /not end at 0x100000009;/);

      const { notes } = await site.backUp(copy, by('test', handover));
      assert.match(notes.join(), /has passed from zk to test/);
      for (let run = 0; run < 5; run++) await site.backUp(copy.write(2).snapshot(), by('test'));
      await site.assertSound(copy);

      const taken = /after zxid 0x10000000a, test has continued it .* --take-over 0x\w+, which del/;
      await assertRefused(site, production, by('zk'), taken);
      await assertRefused(site, production.write(30), by('zk', handover), taken);
      const { manifest, gaps } = await site.backUp(production, by('zk', copy.last));
      assert.deepEqual([gaps, manifest.epochs.current], [[], 1]);
      await site.assertSound(production);
      await site.load({ hi: 1, lo: 4 });
      // The option of the copy's job has no effect any more.
      await assertRefused(site, copy, by('test', handover), /Nothing was changed|nothing was/);
    });
  }
}

test('a rehearsal does not take a backup that has never had a znode', async () => {
  const site = new Site();
  await site.backUp(new Member().connect());
  for (const copy of [await restored(site), await exactCopy(site)])
    await assertRefused(site, copy.write(1), as('test'), /belongs to zk/);
});

test('after a restore, a job continues if it has one of the names of the last run', async () => {
  const site = new Site();
  await site.backUp(new Member().write(10), as('zk1,zk2,zk3'));
  const server = (await restored(site)).write(1);
  assert.match((await site.backUp(server, as('zk3,zk4'))).notes.join(), /^the data was restored/);
  await site.assertSound(server);
});

test('the owner can change its name, also while it is idle', async () => {
  const [site, server] = [new Site(), new Member().write(10)];
  await site.backUp(server, as('old'));
  await site.backUp(server, as('new'));
  await assertRefused(site, await restored(site), as('old'), /belongs to new/);
  await site.backUp(await restored(site), as('new'));
});

test('after a gap, another name needs the id of an epoch, or the option', async () => {
  for (const epochIds of [new Map(), new Map([[1, '0000abcd']])]) {
    const [site, server] = [new Site(), Object.assign(new Member().write(10), { epochIds })];
    const end = server.last;
    await site.backUp(server);
    server.write(5).purge();
    if (epochIds.size === 0) await assertRefused(site, server, as('zk2'), /belongs to zk/);
    await site.backUp(server, as('zk2', epochIds.size === 0 ? end : null));
    await site.assertSound(server);
  }
});

test('the owner takes its backup back from a copy of its disk', async () => {
  const [site, production, clone] = [new Site(), new Member().write(10), new Member().write(10)];
  await site.backUp(production);
  await site.backUp(clone.connect().write(2), as('pod1'));
  await site.backUp(clone.write(2), as('pod2'));
  production.write(5).purge();
  await assertRefused(site, production, {}, /after zxid 0x10000000a, pod2 has/);
  await site.backUp(production, as('zk', clone.last));
  await site.assertSound(production);
  assert.equal((await site.load({ hi: 1, lo: 10 })).isVerified, true);
});

test('only an earlier owner takes a backup back, also while it is idle', async () => {
  for (const name of ['zk', 'test']) {
    const [site, production] = [new Site(), new Member().write(10)];
    await site.backUp(production);
    const [exact, copy] = [await exactCopy(site), (await restored(site)).write(5)];
    await site.backUp(copy, as(name, production.last));
    await assertRefused(site, exact, as('other', copy.last), /empty, behind, or has other data/);
    const { manifest } = await site.backUp(production, as('zk', copy.last));
    assert.deepEqual(manifest.owners, [{ names: ['zk'], afterZxid: null }]);
    await site.assertSound(production);
  }
});

test('an owner that was renamed while idle takes its backup back from a copy with that name', async () => {
  const [site, production] = [new Site(), new Member().write(10)];
  for (const name of ['zk', 'prod']) await site.backUp(production, as(name));
  const copy = (await restored(site)).write(1);
  await site.backUp(copy, as('prod'));
  await site.backUp(production.write(1), as('prod', copy.last));
  await site.assertSound(production);
});

test('the id of the first epoch after a restore does not identify the owner', async () => {
  const site = new Site();
  await site.backUp(new Member().write(10));
  const epochIds = new Map([[200_000, '0000abcd']]);
  const [server, copy] = [await restored(site), await restored(site)];
  await site.backUp(Object.assign(server, { epochIds }));
  await assertRefused(site, Object.assign(copy, { epochIds }).write(1), as('test'), /belongs to/);
});

test('the option gives the backup to no server that is empty, behind or unrelated', async () => {
  const site = new Site();
  await site.backUp(new Member().write(10));
  const server = (await restored(site)).write(1);
  await site.backUp(server);
  const foreign = (): Member => new Member({ firstMs: FIRST_MS + 77 }).write(30);
  const { database } = foreign();
  beginNewHistory(database, { highestEpoch: 200_000 });
  const others = [new Member(), new Member().write(5), foreign(), foreign().purge()];
  for (const other of [...others, new Member({ database })]) {
    await assertRefused(site, other, as('zk', server.last), /empty, behind, or has other data/);
  }
});

test('a backup of release 0.4.0 belongs to the server that it names', async () => {
  const [site, production] = [new Site(), new Member({ name: 'zk=10.0.0.1:2181' }).write(10)];
  const forgetOwner = (): void => {
    const { owners: _, ...others } = JSON.parse(String(site.bucket.objects.get(MANIFEST_NAME)));
    site.bucket.objects.set(MANIFEST_NAME, Buffer.from(JSON.stringify(others)));
  };
  await site.backUp(production);
  forgetOwner();
  await assertRefused(site, await restored(site, 'test:2181'), {}, /belongs to zk=10.0.0.1:2181/);
  const copy = await restored(site, 'zk=10.0.0.7:2181');
  await site.backUp(copy);
  forgetOwner();
  await site.backUp(production.write(1), as('zk', copy.last));
  await site.assertSound(production);
});
