/** Steps that scenarios and planted bugs share. */
import { equal, ok } from 'node:assert/strict';
import { withEpochId } from '../../../election/membership/lineage.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { Loss } from './checkers/loss.ts';
import { type Damage, dirsOf, filesIn, kindOfFile } from './damage.ts';
import { Site, type SiteOptions } from './site.ts';

type FileDamage = Extract<Damage, { kind: 'file' }>;

/** Returns an ensemble that has acknowledged writes. */
export async function started(options: SiteOptions = {}): Promise<Site> {
  const site = new Site(options);
  await site.start();
  // The commit records lag.
  await site.write();
  return site;
}

/** Returns the damage of the newest file of a kind. */
export function toNewest(
  { disk, config }: SimMember,
  kind: string,
  harm: FileDamage['harm'],
): FileDamage {
  const path = filesIn(disk, dirsOf(config)).findLast((it) => kindOfFile(it) === kind);
  ok(path !== undefined, `there is no ${kind}`);
  return { kind: 'file', path, harm };
}

/** Damages the log of a stopped member. */
export function damageLog(site: Site, member: SimMember, loss: Loss): Promise<void> {
  const damage = toNewest(member, 'log', loss === 'unreadable' ? 'flipped bit' : 'lost');
  return damageUntil(site, member, damage, loss);
}

/** Damages a file of a stopped member, at a place at which that causes `loss`. */
export async function damageUntil(
  site: Site,
  member: SimMember,
  damage: FileDamage,
  loss: Loss,
): Promise<void> {
  for (let count = 0; count < 100; count++) {
    if ((await site.damage(member, damage, [loss])) !== null) return;
  }
  throw new Error(`${damage.path} does not make ${member.name} ${loss}`);
}

/**
 * Of three voters, leaves the first behind and damages the second. The third is down, and has the
 * only copy of the last writes.
 */
export async function hideLastWrites(
  site: Site,
  loss: Loss | 'new disk',
  file?: readonly [kind: string, harm: FileDamage['harm']],
): Promise<void> {
  const [lagging, damaged, intact] = site.voters as [SimMember, SimMember, SimMember];
  lagging.stop('kill');
  await site.write();
  await site.write();
  intact.stop('kill');
  damaged.stop('kill');
  if (loss === 'new disk') ok(await site.damage(damaged, { kind: loss }));
  else if (file) await damageUntil(site, damaged, toNewest(damaged, ...file), loss);
  else await damageLog(site, damaged, loss);
  lagging.start();
  damaged.start();
}

/**
 * Stops all voters after the second has promised to follow the epoch 3, whose history would begin
 * with a txn that it lacks. Returns that member.
 */
export async function stopAfterPromise(site: Site): Promise<SimMember> {
  const member = site.voters[1]!;
  const { epochs } = member.peer!.member!;
  equal(epochs.accepted, 1);
  epochs.accept(3, withEpochId(epochs.ids, 3, '0000abcd', { hi: 1, lo: 1_000_000 }), () => {});
  const record = (): string => `${member.disk.contentOf('/data/version-2/epochs')}`;
  await site.until('the epoch record', () => record().startsWith('1 3 1 '));
  for (const voter of site.voters) voter.stop('kill');
  return member;
}
