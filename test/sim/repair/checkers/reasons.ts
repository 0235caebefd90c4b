import type { Reason } from '../../../../server/replica/role/joining/reason.ts';
import { Violation } from '../../checkers/violation.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';
import type { Site } from '../site.ts';

/** Time without a change after which each member knows why it waits, in ms. */
const STABLE_MS = 10_000;

/**
 * Lets time pass without a fault, and checks ReasonsAreTrue: each running member that does not
 * serve gives a reason that the simulated world confirms. One that has lost data says so.
 */
export async function checkReasons(site: Site): Promise<void> {
  await site.world.run(STABLE_MS);
  for (const member of site.ensemble.members) {
    if (!member.isUp || site.serves(member)) continue;
    const reason = member.peer?.member?.joining.reason ?? null;
    const namesLoss = site.damaged.lossOf(member) === null || /damage|data/.test(`${reason?.text}`);
    if (reason === null || !namesLoss || !isTrue(reason, member, site)) {
      throw new Violation('ReasonsAreTrue', `that of ${member.name} is not:${site.describe()}`);
    }
    site.world.count(`reason: ${reason.kind}`);
  }
}

export function describeReason({ peer }: SimMember): string {
  const reason = peer?.member?.joining.reason;
  return `${reason?.kind} [${reason?.servers}] ${reason?.text}`;
}

function isTrue({ kind, servers }: Reason, member: SimMember, site: Site): boolean {
  const { ensemble, damaged, voters, leader } = site;
  const named = servers.map((id) => ensemble.member(id));
  const isDamaged = (it: SimMember): boolean => damaged.all.includes(it);
  // Beside a leader, nothing in this simulation keeps a member out.
  if (leader !== undefined) return false;
  switch (kind) {
    case 'election':
      return named.every(isDamaged);
    case 'no-reply':
      return named.length > 0 && named.every(({ isUp }) => !isUp);
    case 'damaged':
      return isDamaged(member);
    case 'no-intact-copy':
      return 2 * voters.filter(isDamaged).length > voters.length && named.every(isDamaged);
    // These states pass.
    case 'synchronizing':
    case 'repairing':
    case 'bootstrap':
    case 'voter-starting':
    // Names resolve, the size is known, and all data is from one ensemble.
    case 'dns':
    case 'one-way-network':
    case 'size-unknown':
    case 'not-declared':
    case 'data-elsewhere':
    case 'empty-ensemble':
    case 'foreign-data':
    case 'diverged':
    case 'fenced':
    case 'superseded':
    case 'server-lines':
      return false;
  }
}
