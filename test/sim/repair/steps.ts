/** Steps that scenarios and planted bugs share. */
import { ok } from 'node:assert/strict';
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
export async function damageLog(site: Site, member: SimMember, loss: Loss): Promise<void> {
  const damage = toNewest(member, 'log', loss === 'unreadable' ? 'flipped bit' : 'lost');
  for (let count = 0; count < 20; count++) {
    if ((await site.damage(member, damage, [loss])) !== null) return;
  }
  throw new Error(`the log of ${member.name} does not become ${loss}`);
}

/**
 * Of three voters, leaves the first behind and damages the second. The third is down, and has the
 * only copy of the last writes.
 */
export async function hideLastWrites(site: Site, loss: Loss): Promise<void> {
  const [lagging, damaged, intact] = site.voters as [SimMember, SimMember, SimMember];
  lagging.stop('kill');
  await site.write();
  await site.write();
  intact.stop('kill');
  damaged.stop('kill');
  await damageLog(site, damaged, loss);
  lagging.start();
  damaged.start();
}
