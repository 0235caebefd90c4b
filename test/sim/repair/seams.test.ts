/** A member loses the end of an epoch from its log, and keeps the log of the next one. */
import { equal, match, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { Site } from './site.ts';
import { started, toNewest } from './steps.ts';

/** Returns a stopped member whose log of the first epoch is gone. */
async function withGap(digestEnabled: boolean): Promise<[Site, SimMember]> {
  const settings = { snapCount: 100_000, 'digest.enabled': digestEnabled };
  const site = await started({ ensemble: { settings } });
  const member = site.voters.find((it) => it !== site.leader)!;
  const damage = toNewest(member, 'log', 'lost');
  for (const it of [site.leader!, member]) it.stop('kill');
  site.ensemble.start();
  await site.converge();
  member.stop('kill');
  // The state of a server that was stopped before it had stored the second epoch in any other form.
  const { disk, checkpoints } = member;
  for (const path of disk.paths.filter((it) => /snapshot\.[^0]/.test(it))) {
    await disk.run(disk.remove(path));
  }
  await checkpoints.setAside(null);
  equal(await site.damage(member, damage), 'unreadable');
  return [site, member];
}

for (const digestEnabled of [true, false]) {
  test(`a member repairs a gap before an epoch with digest.enabled=${digestEnabled}`, async () => {
    const [site, member] = await withGap(digestEnabled);
    member.start();
    await site.converge();
    equal(member.peer!.member!.repair.recent.length, 1);
  });
}

test('a member notices by the base of its epoch that the log has lost its end', async () => {
  const site = await started({ ensemble: { settings: { snapCount: 100_000 } } });
  const member = site.voters.find((it) => it !== site.leader)!;
  const record = member.disk.contentOf('/data/version-2/committed')!;
  const log = toNewest(member, 'log', 'lost').path;
  const shorter = member.disk.contentOf(log)!;
  await site.write();
  for (const it of [site.leader!, member]) it.stop('kill');
  site.ensemble.start();
  await site.converge();
  member.stop('kill');
  // As after a power failure, the commit record is older than the epoch.
  const { disk, checkpoints } = member;
  for (const path of disk.paths.filter((it) => /(snapshot|log)\.[^0]/.test(it))) {
    await disk.run(disk.remove(path));
  }
  await checkpoints.setAside(null);
  disk.putFile(log, shorter);
  disk.putFile('/data/version-2/committed', record);
  site.damaged.onDamaged(member, { loss: 'incomplete', loads: true, path: null });
  member.start();
  await site.converge();
  match(member.peer!.member!.repair.recent[0]!.problem, /but epoch \d+ continues from/);
});

test('the checkers fail if a member does not know the base of the epoch after a gap', async () => {
  const [site, member] = await withGap(false);
  await member.disk.run(member.disk.remove('/data/version-2/epochIds'));
  member.start();
  await rejects(site.converge(), { property: 'WritesAreKept' });
});
