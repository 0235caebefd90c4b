import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import { isOrAre } from '../../../health/ensemble-verdict.ts';
import { toleratedFailureCount } from '../../../health/fault-tolerance.ts';
import { type LearnedEnsemble, servingIdsOf } from '../../../health/learned-ensemble.ts';
import { toPlural } from '../../../lib/text/quantities.ts';

/** What a change of the voters means for an ensemble. */
export type Judgement = {
  /** Reason and remedy if the change must not be made; null if it may. */
  readonly refusal: string | null;
  /** Whether the operator can insist on the change. */
  readonly canBeForced: boolean;
  /** Remarks about a change that is made. */
  readonly remarks: readonly string[];
};

/** What is known about the servers at the time of a change. */
export type ServerStates = {
  /** Servers that serve now, and new ones that have all data. */
  readonly serving: ReadonlySet<ServerId>;
  /** Servers about which nothing is proven; they count as missing. */
  readonly unknown: ReadonlySet<ServerId>;
  readonly witnesses: ReadonlySet<ServerId>;
};

/** Returns the states of the members. @param joined a server that counts as serving */
export function statesOf(learned: LearnedEnsemble, joined?: ServerId): ServerStates {
  const unknown = learned.members.filter(({ state }) => state === 'unknown').map(({ id }) => id);
  const serving = new Set([...servingIdsOf(learned), ...(joined === undefined ? [] : [joined])]);
  return { serving, unknown: new Set(unknown), witnesses: learned.witnesses };
}

/** Judges a change of the members. */
export function judgeChange(
  before: QuorumConfig,
  after: QuorumConfig,
  states: ServerStates,
): Judgement {
  const { serving, unknown, witnesses } = states;
  const { verifier, voters } = after;
  const missing = [...voters].filter((id) => !serving.has(id));
  const margin = toleratedFailureCount(after, serving, witnesses);
  const refused = (refusal: string): Judgement => ({ refusal, canBeForced: false, remarks: [] });
  const unproven = missing.filter((id) => unknown.has(id));
  if (margin < 0 && unproven.length > 0) {
    return refused(
      `it is unknown whether the ensemble would have a quorum: the state of ${namesOf(unproven)} is unknown; okapi member list says why`,
    );
  }
  if (!verifier.containsQuorum(serving)) {
    const those = missing.length === 1 ? 'it' : 'them';
    return refused(
      `the ensemble would have no quorum: of its ${toPlural(voters.size, 'voter')}, ${namesOf(missing)} ${isOrAre(missing)} not in service; start ${those}, or remove ${those} first`,
    );
  }
  if (margin < 0) {
    return refused(
      'no serving voter would have the data: the others are witnesses; add a server with data first',
    );
  }
  const tolerated = toleratedFailureCount(after, voters, witnesses);
  const remarks = remarksOn(after, { missing, margin, tolerated });
  if (tolerated === 0 && toleratedFailureCount(before, before.voters, witnesses) > 0) {
    const size =
      verifier.toleratedFailureCount(voters) > 0
        ? 'one voter with data'
        : toPlural(voters.size, 'voter');
    const text = `the ensemble would have ${size} and tolerate no failure; add another member first, or use okapi member replace`;
    return { refusal: text, canBeForced: true, remarks };
  }
  return { refusal: null, canBeForced: true, remarks };
}

function remarksOn(
  { voters }: QuorumConfig,
  facts: {
    readonly missing: readonly ServerId[];
    readonly margin: number;
    readonly tolerated: number;
  },
): readonly string[] {
  const { missing, margin, tolerated } = facts;
  const remarks: string[] = [];
  if (voters.size % 2 === 0) {
    remarks.push(
      `${toPlural(voters.size, 'voter')} tolerate ${failures(tolerated)}, as ${voters.size - 1} would; add or remove another one`,
    );
  }
  if (margin < tolerated) {
    remarks.push(
      `${namesOf(missing)} ${isOrAre(missing)} not in service; until then the ensemble tolerates ${failures(margin)}`,
    );
  }
  return remarks;
}

/** Returns the size of an ensemble, for programs. */
export function summaryOf(config: QuorumConfig, { witnesses }: ServerStates): object {
  const { voters } = config;
  return {
    voters: [...voters],
    toleratedFailures: toleratedFailureCount(config, voters, witnesses),
  };
}

/** Returns the size of an ensemble as a sentence. */
export function summaryText(config: QuorumConfig, { witnesses }: ServerStates): string {
  const tolerated = failures(toleratedFailureCount(config, config.voters, witnesses));
  return `The ensemble has ${toPlural(config.voters.size, 'voter')}, and tolerates ${tolerated}.`;
}

/** Returns a number of failures, as in `no failure` or `2 failures`. */
function failures(count: number): string {
  return count === 0 ? 'no failure' : toPlural(count, 'failure');
}

function namesOf(ids: readonly ServerId[]): string {
  return `${ids.length === 1 ? 'server' : 'servers'} ${ids.join(' and ')}`;
}
