import type { MemberAnswer } from '../../health/member-answer.ts';
import { toPlural } from '../../lib/text/quantities.ts';
import { pathText } from '../output/value-text.ts';
import type { RootChildren } from './bench-tree.ts';

/** Exists on every server. */
const SYSTEM_NAME = 'zookeeper';
const SHOWN_NAMES = 5;

/**
 * Returns the reasons for which loading a server could disturb others; none for an unused one.
 *
 * @param member its reply to `srvr`, before this command opened a session
 */
export function findOtherUse(
  member: MemberAnswer,
  { active, others }: Pick<RootChildren, 'active' | 'others'>,
): readonly string[] {
  const reasons: string[] = [];
  const facts = member.kind === 'serves' ? member.facts : null;
  const { clientCount = null, role = null } = facts ?? {};
  if (clientCount === null) reasons.push('it does not report whether it has other clients');
  else if (clientCount > 0) {
    reasons.push(`it has ${toPlural(clientCount, 'connection')} of other clients`);
  }
  if (role !== null && role !== 'standalone') {
    reasons.push(`it is the ${role} of an ensemble, whose other servers would be loaded, too`);
  }
  if (active.length > 0) {
    reasons.push('okapi bench already loads it, or was killed less than a minute ago');
  }
  const names = others.filter((name) => name !== SYSTEM_NAME).sort();
  if (names.length > 0) {
    const shown = names.slice(0, SHOWN_NAMES).map((name) => pathText(`/${name}`));
    const more = names.length > SHOWN_NAMES ? ', …' : '';
    reasons.push(`it has data: ${shown.join(', ')}${more}`);
  }
  return reasons;
}
