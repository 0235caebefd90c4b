import assert from 'node:assert/strict';
import { test } from 'node:test';
import { beginNewHistory } from '../../../backup/restore/new-history.ts';
import { MANIFEST_NAME, piecesText } from '../../../backup/store/manifest.ts';
import { outage } from '../../sim/backup/sim-bucket.ts';
import { FIRST_MS, newDisk, runOnSim } from '../cli/files/backup/backup-fixtures.ts';
import { ManualClock } from '../storage/txn-log-fixtures.ts';
import { Member, Site } from './job-fixtures.ts';

const KEEP_ONE = { retention: { snapshotCount: 1, keepMs: null } };
const SMALL_INDEX = { limits: { manifestFiles: 4, pageFiles: 8, sweepCommits: 4 } };
const EVERY = { everyMs: 5000 };
const foreign = (): Member => new Member({ firstMs: FIRST_MS + 77 });
const directory = (): Member => new Member({ isDirectory: true });

for (const [kind, member, maxBytes] of [
  ['a server', new Member(), 0],
  ['a directory', directory(), 300_000],
] as const) {
  test(`an idle run from ${kind} uploads nothing, and does not read the log again`, async () => {
    const site = new Site();
    await site.backUp(member.write(100, 20_000));
    site.bucket.around = async ({ isWrite, key }, perform) =>
      isWrite ? assert.fail(key) : perform();
    member.bytesRead = 0;
    const { isComplete, copied } = await site.backUp(member);
    assert.deepEqual([isComplete, copied, member.reports.length], [true, [], 2]);
    assert.ok(member.bytesRead <= maxBytes, `${member.bytesRead}`);
  });
}

test('frequent small runs leave few objects, and upload each txn only a few times', async () => {
  const [site, member] = [new Site(), new Member()];
  const job = site.job([member], EVERY);
  for (let run = 0; run < 200; run++) {
    member.write(1, 4000);
    await job.run();
  }
  assert.ok(site.keys(/log\./).length <= 6, site.keys(/log\./).join());
  assert.ok(site.bucket.bytes.put < 10 * 200 * 4000, `${site.bucket.bytes.put}`);
  // Three at the start, and one for every 64 commits.
  assert.ok(site.bucket.requests.list <= 6, `${site.bucket.requests.list}`);
  await site.assertSound(member);
});

test('a run needs no more requests after many runs than after few', async () => {
  const [site, member] = [new Site(), new Member()];
  site.bucket.pageSize = 20;
  const options = { ...SMALL_INDEX, retention: { snapshotCount: null, keepMs: 86_400_000 } };
  const counts: number[] = [];
  for (let round = 0; round < 6; round++) {
    site.bucket.resetCounters();
    for (let run = 0; run < 24; run++) await site.backUp(member.write(1).snapshot(), options);
    counts.push(Object.values(site.bucket.requests).reduce((a, b) => a + b));
  }
  assert.ok(counts[5]! <= counts[1]!, counts.join());
  await site.assertSound(member);
  assert.equal((await site.load({ hi: 1, lo: 7 })).isVerified, true);
  await site.backUp(member, { ...SMALL_INDEX, retention: { snapshotCount: 10, keepMs: null } });
  assert.equal(site.keys(/snapshot/).length, 10);
  await site.assertSound(member);
});

const OTHER_SERVERS: Readonly<Record<string, () => Member>> = {
  'is empty': () => new Member(),
  'was emptied, and has had more elections': () => foreign().elect().elect().write(30),
  'was emptied, and has purged its logs': () => foreign().elect().elect().write(30).purge(),
  'is behind': () => new Member().write(5),
  'has continued from an older copy': () => new Member().write(5).elect().write(30),
  'has continued from an older snapshot': () =>
    new Member().write(5).purge().elect().connect().write(30),
  'has other txns with the same zxids': () => foreign().write(10),
  'has another state at the same zxid, and no logs': () => new Member().connect().write(9).purge(),
  'has other txns, and more': () => foreign().write(30),
  'has other txns, and only the next ones': () => foreign().write(10).purge().write(5),
  'has other txns, and no logs': () => foreign().write(30).purge(),
  'was restored from another backup': () => {
    const { database } = foreign().write(5);
    beginNewHistory(database, { highestEpoch: 1 });
    return new Member({ database });
  },
};

for (const [what, other] of Object.entries(OTHER_SERVERS)) {
  for (const isSnapshotsOnly of [false, true]) {
    test(`a run${isSnapshotsOnly ? ' without logs' : ''} changes nothing if the server ${what}`, async () => {
      const [site, server] = [new Site(), other()];
      await site.backUp(new Member().write(10), { isSnapshotsOnly });
      const before = new Map(site.bucket.objects);
      await assert.rejects(site.backUp(server, { ...KEEP_ONE, isSnapshotsOnly }), {
        code: 'OTHER_HISTORY',
      });
      assert.deepEqual([site.bucket.objects, server.reports], [before, []]);
    });
  }
}

test('a job moves to a member that can continue the backup without a gap', async () => {
  const site = new Site();
  await site.backUp(new Member().write(10));
  const replaced = new Member({ name: 'zk2' }).write(20).purge();
  const whole = new Member({ name: 'zk3' }).write(20);
  const { gaps, manifest } = await site.job([new Member(), replaced, whole]).run();
  assert.deepEqual([gaps, manifest.pieces.length], [[], 1]);
  await site.assertSound(whole);
});

test('a job accepts a gap if no member has the txns', async () => {
  const site = new Site();
  await site.backUp(new Member().write(10));
  const replaced = new Member({ name: 'zk2' }).write(20).purge().write(3);
  assert.equal((await site.job([replaced, new Member()]).run()).gaps.length, 1);
  await site.assertSound(replaced);
});

for (const laterCount of [0, 3]) {
  test(`truncated txns are set aside, with ${laterCount} txns after the truncation`, async () => {
    const site = new Site();
    await site.backUp(directory().write(8).roll().write(2));
    const truncated = directory().write(6).elect().write(laterCount);
    assert.match(
      (await site.backUp(truncated)).notes.join(),
      /discarded the txns after 0x100000006/,
    );
    await site.assertSound(truncated);
    await assert.rejects(site.load({ hi: 1, lo: 9 }), /has discarded this txn/);
    assert.notEqual((await site.load({ hi: 1, lo: 9 }, true)).database.tree.find('/1-9'), -1);
  });
}

test('txns that a later epoch has followed are never set aside', async () => {
  const site = new Site();
  await site.backUp(directory().write(8).elect().write(2));
  await assert.rejects(site.backUp(directory().write(6).elect().elect().write(1)), {
    code: 'OTHER_HISTORY',
  });
});

test('a first backup does not join a snapshot with logs of a later epoch', async () => {
  const [site, member] = [
    new Site(),
    directory().write(3).snapshot().elect().write(3).elect().write(3),
  ];
  member.logs.splice(0, 2);
  await site.backUp(member);
  await site.assertSound(member);
});

test('after a restore the job begins a generation, which does not displace the old one at once', async () => {
  const [site, servers] = [new Site(), [new Member().write(10)]];
  const job = site.job(servers, { ...EVERY, ...KEEP_ONE });
  await job.run();
  const { database } = await site.load({ hi: 1, lo: 4 });
  beginNewHistory(database, { highestEpoch: 1 });
  const restored = new Member({ database }).write(2);
  // These are from a dataLogDir that the restore was not told of.
  restored.logs.unshift(...foreign().write(12).logs);
  servers[0] = restored;
  const { notes, gaps } = await job.run();
  assert.match(notes.join(), /generation 2 begins/);
  assert.deepEqual(gaps, []);
  await site.assertSound(restored);
  assert.equal((await site.load({ hi: 1, lo: 10 })).isVerified, true);
  servers[0] = new Member().write(12);
  await assert.rejects(job.run(), { code: 'OTHER_HISTORY' });
  servers[0] = restored.snapshot();
  assert.deepEqual(
    (await job.run()).manifest.pieces.map((it) => it.generation),
    [2],
  );
});

test('a second writer is refused while the first one lives, even if that is idle', async () => {
  const [site, member] = [new Site(), new Member().write(3)];
  const first = site.job([member], EVERY);
  await first.run();
  await assert.rejects(
    site.withTime(site.backUp(member)),
    /in use by another okapi backup, on host1/,
  );
  member.write(1);
  await first.run();
  await first.close();
  await site.backUp(member.write(1));
  await site.assertSound(member);
});

test('a writer that was paused and replaced cannot change the backup', async () => {
  const [site, slow] = [new Site(), new Member().write(3)];
  const paused = site.job([slow], EVERY, new ManualClock());
  await paused.run();
  const member = new Member().write(9).snapshot();
  site.bucket.around = async ({ kind }, perform) => {
    if (kind !== 'put') return perform();
    site.bucket.around = async (_, atOnce) => atOnce();
    await site.withTime(site.backUp(member, KEEP_ONE));
    return perform();
  };
  slow.write(1);
  await assert.rejects(paused.run(), { code: 'OTHER_WRITER' });
  await site.assertRestores(member);
  assert.deepEqual((await site.verify()).problems, []);
});

test('a store that ignores conditions gets no backup', async () => {
  const site = new Site();
  site.bucket.ignoresConditions = true;
  await assert.rejects(site.backUp(new Member().write(3)), /ignores conditional writes/);
  assert.deepEqual(site.keys(/data|json/), []);
});

test('a job does not begin again when only the manifest has vanished', async () => {
  const site = new Site();
  const job = site.job([new Member().write(3)], EVERY);
  await job.run();
  site.bucket.objects.delete(MANIFEST_NAME);
  await assert.rejects(job.run(), { code: 'UNUSABLE' });
});

for (const takesEffect of [false, true]) {
  test(`a run can fail at each request, which ${takesEffect ? 'takes' : 'has no'} effect`, async () => {
    let failAt = 0;
    for (let count = 1; count >= failAt++;) {
      const [site, member] = [new Site(), new Member().write(2).roll().write(2).roll().write(2)];
      const options = { ...SMALL_INDEX, ...KEEP_ONE };
      await site.backUp(member, options);
      member.write(2).roll().write(1).snapshot().write(2);
      count = 0;
      site.bucket.around = async (request, perform) => {
        if (++count < failAt) return perform();
        if (takesEffect && count === failAt) perform();
        throw outage(request);
      };
      await site.backUp(member, options).catch((error) => assert.equal(error.code, 'UNAVAILABLE'));
      site.bucket.around = async (_, perform) => perform();
      assert.deepEqual((await site.verify()).problems, []);
      assert.ok((await site.load()).database.lastProcessedZxid.lo >= 6);
      await site.withTime(site.backUp(member.write(1).snapshot(), options));
      await site.assertSound(member);
    }
    assert.ok(failAt > 20, `${failAt}`);
  });
}

test('a store that refuses deletions is reported, and the backup continues', async () => {
  const [site, member] = [new Site(), new Member().write(3)];
  await site.backUp(member);
  site.bucket.around = async (request, perform) =>
    request.kind === 'remove' ? Promise.reject(outage(request)) : perform();
  assert.match(
    (await site.job([member.write(1), member]).run()).problems.join(),
    /old files remain/,
  );
  await site.assertRestores(member);
});

for (const lost of [/snapshot\.100000003/, /log\.100000004/]) {
  test(`a run reports the loss of ${lost.source}, removes nothing, and repairs the newest state`, async () => {
    const [site, member] = [new Site(), new Member().write(3).snapshot().write(2)];
    await site.backUp(member);
    site.bucket.objects.delete(site.keys(lost)[0]!);
    assert.match((await site.verify()).problems.join(), /is missing; replace it/);
    const { problems, removed } = await site.backUp(member.write(1), KEEP_ONE);
    assert.match(problems.join(), lost);
    assert.deepEqual(removed, []);
    await site.assertRestores(member);
    await site.backUp(member, KEEP_ONE);
    await site.assertSound(member);
  });
}

test('a restore uses an older snapshot in place of a missing one, but never skips a log', async () => {
  const [site, member] = [new Site(), new Member().write(3).snapshot().write(2).elect().write(2)];
  await site.backUp(member);
  site.bucket.objects.delete(site.keys(/snapshot\.100000003/)[0]!);
  await site.assertRestores(member);
  site.bucket.objects.delete(site.keys(/log\.100000004/)[0]!);
  await assert.rejects(site.load(), /log\.100000004 is missing/);
  assert.deepEqual(piecesText((await site.verify()).manifest), [
    'restorable: every zxid from 0x0 to 0x100000003',
  ]);
});

test('--verify fails if an epoch is missing, although each file is intact', async () => {
  const site = new Site();
  await site.backUp(new Member().write(3).elect().write(2).elect().write(2));
  const manifest = JSON.parse(site.bucket.objects.get(MANIFEST_NAME)!.toString());
  manifest.files.splice(2, 1);
  site.bucket.objects.set(MANIFEST_NAME, Buffer.from(JSON.stringify(manifest)));
  await assert.rejects(site.load(), { code: 'DAMAGED' });
  assert.match((await site.verify()).problems.join(), /cannot restore zxid 0x300000002/);
});

test('a restore begins again if the job removes its files meanwhile', async () => {
  const [site, member] = [new Site(), new Member().write(3)];
  await site.backUp(member);
  site.bucket.around = async ({ kind }, perform) => {
    if (kind !== 'getRange') return perform();
    site.bucket.around = async (_, atOnce) => atOnce();
    await site.backUp(member.write(1).snapshot(), KEEP_ONE);
    return perform();
  };
  await site.assertRestores(member);
});

test('new txns reach the store while a snapshot is being copied', async () => {
  const [site, member] = [new Site(), new Member().write(200, 20_000)];
  const job = site.job([member], EVERY);
  await job.run();
  const stored = new Set<string>();
  member.snapshot().onRead = (path) => {
    if (!path.startsWith('snapshot')) return;
    stored.add(JSON.parse(site.bucket.objects.get(MANIFEST_NAME)!.toString()).newestZxid);
    member.write(1);
    site.clock.advance(5000);
  };
  await job.run();
  assert.equal(stored.size, 4, 'one for each MiB');
  await site.assertSound(member);
});

test('a job without logs keeps one snapshot for each run that finds a new state', async () => {
  const [site, member] = [new Site(), new Member()];
  const options = { isSnapshotsOnly: true, retention: { snapshotCount: 3, keepMs: null } };
  for (const count of [0, 1, 1, 0, 1, 1, 0]) await site.backUp(member.write(count), options);
  assert.deepEqual(
    site.keys(/^data/).map((key) => key.split('/')[2]),
    ['snapshot.100000002', 'snapshot.100000003', 'snapshot.100000004'],
  );
  await site.assertSound(member);
});

test('okapi restore --to a time reads no earlier logs, and never takes a later generation', async () => {
  const [site, member] = [new Site(), new Member()];
  site.clock.advance(100_000);
  for (let run = 0; run < 20; run++) await site.backUp(member.write(2).snapshot());
  const { database } = await site.load({ hi: 1, lo: 4 });
  beginNewHistory(database, { highestEpoch: 1 });
  site.clock.advance(100_000);
  await site.backUp(new Member({ database }));
  const restore = async (ms: number): Promise<string> => {
    const args = ['restore', site.bucket.url, '/new', '--to', String(FIRST_MS + ms)];
    const { out, errors } = await runOnSim(args, newDisk(), {
      openBucket: async () => site.bucket,
    });
    return [...out, ...errors].join('\n');
  };
  site.bucket.resetCounters();
  assert.match(await restore(20_500), /restored zxid 0x100000015 /);
  // Half of the 20 logs follow, and are read for their sequence numbers.
  assert.ok(site.bucket.requests.getRange < 20, `${site.bucket.requests.getRange}`);
  assert.match(await restore(90_000), /restored zxid 0x100000028 /);
  assert.match(await restore(150_000), /cannot find the state at .* has no txns after 0x100000028/);
  await site.backUp(new Member({ database, firstMs: FIRST_MS + 160_000 }).write(1));
  assert.match(await restore(150_000), /was restored or recovered between 0x100000028/);
  const history = ['history', '/', '-r', '--from', site.bucket.url];
  const { out, errors } = await runOnSim(history, newDisk(), {
    openBucket: async () => site.bucket,
  });
  assert.match([...out, ...errors].join(' '), /Gap: the data was restored or recovered at/);
});
