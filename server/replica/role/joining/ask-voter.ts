import { type Lineage, parseLineage } from '../../../../election/membership/lineage.ts';
import type { MemberPorts } from '../../../../health/address.ts';
import type { NoReply } from '../../../../health/srvr-answer.ts';
import { LOADING, POSITION } from '../../../../protocol/admin-words.ts';
import { compareInt64, INT64_ZERO } from '../../../../protocol/int64.ts';
import type { Notification } from '../../../../protocol/notification.ts';
import { type MemberFacts, parsePosition, parseSrvr } from '../../../../protocol/word-replies.ts';
import { BUILT_IN_COUNT } from '../../../../storage/database.ts';

/** Sends a four-letter word to another server. Settles within a few seconds, and never rejects. */
export type AskWord = (ports: MemberPorts, word: string) => Promise<string | NoReply>;

/** What a voter reports of its data. */
export type VoterReport =
  /** It has znodes. `lineage` is null unless it is an Okapi member. */
  | { readonly kind: 'znodes'; readonly lineage: Lineage | null }
  /** It has txns, and does not tell whether they are more than sessions. */
  | { readonly kind: 'txns' }
  | { readonly kind: 'empty member' | 'empty standalone' }
  | { readonly kind: 'loading' }
  /** Apache's server replies alike while it loads its data and while it looks for a leader. */
  | { readonly kind: 'not serving' }
  | { readonly kind: 'silent' };

/** The two ports of a voter. Neither function rejects. */
export type VoterPorts = {
  /** Resolves with the reply of the election port; null if there is none. */
  readonly probe: () => Promise<Notification | null>;
  /** Resolves with the reply of the client port; '' if there is none. */
  readonly word: (word: string) => Promise<string>;
};

/** Asks a voter on both ports, because a standalone server has no election port. */
export async function askVoter({ probe, word }: VoterPorts): Promise<VoterReport> {
  const [vote, srvr] = [probe(), word('srvr').then(parseSrvr)];
  const byBoth = async (): Promise<VoterReport> => {
    const answer = await srvr;
    const facts = answer.kind === 'serving' ? answer.facts : null;
    const served = facts && reportOfFacts(facts);
    // A firewall may drop connections to the election port of a standalone server.
    if (served !== null && facts?.role === 'standalone') return served;
    const reply = await vote;
    if (reply !== null) return reportOfLineage(reply) ?? served ?? reportOfVote(reply);
    if (served !== null) return served;
    if (answer.kind !== 'notServing') return { kind: 'silent' };
    if ((await word(LOADING)) !== '') return { kind: 'loading' };
    const zxid = parsePosition(await word(POSITION))?.zxid;
    if (zxid === undefined) return { kind: 'not serving' };
    return { kind: compareInt64(zxid, INT64_ZERO) > 0 ? 'txns' : 'empty member' };
  };
  const both = byBoth();
  // A firewall may also keep members from each other's client ports.
  return Promise.race([both, vote.then((reply) => (reply && reportOfLineage(reply)) ?? both)]);
}

function reportOfLineage(reply: Notification): VoterReport | null {
  const lineage = parseLineage(reply.lineage ?? '');
  if (lineage === null) return null;
  return lineage.hasZnodes ? { kind: 'znodes', lineage } : { kind: 'empty member' };
}

function reportOfVote({ zxid }: Notification): VoterReport {
  return { kind: zxid.hi >= 0 && zxid.lo !== 0 ? 'txns' : 'empty member' };
}

function reportOfFacts({ nodeCount, zxid, role }: MemberFacts): VoterReport | null {
  if (nodeCount === null) return null;
  if (nodeCount > BUILT_IN_COUNT) return { kind: 'znodes', lineage: null };
  if (zxid?.lo !== 0) return { kind: 'txns' };
  return { kind: role === 'standalone' ? 'empty standalone' : 'empty member' };
}
