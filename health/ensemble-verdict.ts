import type { ServerId } from '../election/membership/server-id.ts';
import { toPlural } from '../lib/text/quantities.ts';
import { restoreWaitText } from '../protocol/word-replies.ts';
import { addressText } from './address.ts';
import { declaredSizeOf, waitsOf } from './declared-state.ts';
import { toleratedFailureCount } from './fault-tolerance.ts';
import {
  type KnownServer,
  type LearnedEnsemble,
  nameOf,
  servingIdsOf,
} from './learned-ensemble.ts';
import { factsOf, logsDespiteStall, type ProbeResult, roleOf, stallOf } from './probe-result.ts';
import { causesOf, judgeRefusals, type Refusals, type Refused } from './refusals.ts';
import { StatusExit, withRefusals } from './srvr-answer.ts';

export type Verdict = {
  readonly exitCode: number;
  /** Number of further failures that the ensemble survives, whichever; null if it is unknown. */
  readonly toleratedFailureCount: number | null;
  /** Names of the servers that are not known to serve. */
  readonly missing: readonly string[];
  /** Those of them about which nothing is proven. */
  readonly unknown: readonly string[];
  /** The result as a sentence. */
  readonly text: string;
  /** Null if it cannot be read; absent without that key. */
  readonly declaredSize?: number | null;
  /** What the servers wait for; absent if nothing. */
  readonly waitsFor?: readonly string[];
  /** What is refused although servers serve; absent if nothing. */
  readonly refuses?: readonly Refused[];
};

/** Judges a whole ensemble, whichever of its members were named. */
export function judgeEnsemble(ensemble: LearnedEnsemble): Verdict {
  let verdict = judgeMembers(ensemble);
  const refusals = refusalsOf(ensemble);
  const { refuses, errors, warnings, notes } = refusals;
  const said = errors.length > 0 && verdict.text === SERVES ? [] : [verdict.text];
  verdict = {
    ...verdict,
    exitCode: withRefusals(verdict.exitCode, refusals),
    text: [...errors, ...said, ...warnings, ...notes].join(' '),
    ...(refuses.length > 0 && { refuses }),
  };
  const declaredSize = declaredSizeOf(ensemble);
  if (declaredSize !== undefined) {
    const text = `${verdict.text} The declared size is ${declaredSize ?? 'unknown'}.`;
    verdict = { ...verdict, text, declaredSize };
  }
  const waitsFor = [...waitsOf(ensemble), ...restoreWaitOf(ensemble)];
  return waitsFor.length === 0
    ? verdict
    : withFailure({ ...verdict, waitsFor }, `${waitsFor.join('. ')}.`);
}

/** Judges what the servers refuse. A member that has not answered is taken to refuse nothing. */
export function refusalsOf({ config, members, others }: LearnedEnsemble): Refusals {
  const listed = members
    .filter(({ state }) => state !== 'missing')
    .map((it) => ({ name: nameOf(it), facts: factsOf(it.probeResult) }));
  const named = others
    .map(({ probeResult }) => probeResult)
    .filter(saysItServes)
    .map((it) => ({ name: nameAt(it), facts: factsOf(it) }));
  return judgeRefusals(config === null ? named : listed);
}

function restoreWaitOf({ members, others }: LearnedEnsemble): readonly string[] {
  const waits = (members.length > 0 ? members : others).flatMap(
    ({ probeResult }) => factsOf(probeResult)?.restoreWaitSeconds ?? [],
  );
  // A member that has joined late overestimates the time.
  return waits.length === 0
    ? []
    : [`The data was restored: ${restoreWaitText(Math.min(...waits))}`];
}

function judgeMembers(ensemble: LearnedEnsemble): Verdict {
  const { config, members, guests, others, witnesses } = ensemble;
  if (config === null) return judgeServers(others.map(({ probeResult }) => probeResult));
  const serving = servingIdsOf(ensemble);
  const unlocated = unlocatedMembers(ensemble);
  const dead = others
    .filter(({ kind }) => kind === 'unavailable')
    .map(({ probeResult }) => nameAt(probeResult));
  const listed = members.filter((it) => !unlocated.includes(it));
  const named = (state: KnownServer['state']): string[] =>
    listed.filter((it) => it.state === state).map(nameOf);
  const absent = [...named('missing'), ...(unlocated.length > 0 ? dead : [])];
  const unknown = named('unknown');
  // A member without room for more data still votes, but as the leader it would refuse creates.
  const full = members.filter(({ probeResult }) =>
    causesOf(factsOf(probeResult)).some((cause) => cause === 'disk' || cause === 'memory'),
  );
  const cannotLead = new Set([...witnesses, ...full.map(({ id }) => id)]);
  // Failures that leave only drained members leave a quorum that no client can use.
  const undrained = members.filter(
    ({ id, probeResult }) => !witnesses.has(id) && factsOf(probeResult)?.isDraining !== true,
  );
  const toleratedBy = (ids: ReadonlySet<ServerId>): number =>
    Math.min(
      toleratedFailureCount(config, ids, witnesses),
      Math.max(0, toleratedFailureCount(config, ids, cannotLead)),
      Math.max(0, undrained.filter(({ id }) => ids.has(id)).length - 1),
    );
  const least = toleratedBy(serving);
  const possible = listed.filter(({ state }) => state !== 'missing').map(({ id }) => id);
  const isCertain = least >= 0 && least === toleratedBy(new Set(possible));
  const strangers = others.filter(({ kind }) => kind === 'foreign' || kind === 'unproven');
  const outside = [
    ...(unlocated.length > 0 ? [] : dead),
    ...guests.filter(({ state }) => state !== 'serves').map(nameOf),
    ...strangers.map(({ probeResult }) => nameAt(probeResult)),
  ];
  const copies = [...serving].filter((id) => config.voters.has(id) && !witnesses.has(id)).length;
  const mayHaveQuorum = config.verifier.containsQuorum(new Set(possible));
  const blocked = blockedByStalls(ensemble);
  const servingCount = blocked ? 0 : serving.size;
  const withoutService = blocked ? BLOCKED[blocked] : mayHaveQuorum ? UNKNOWN_QUORUM : NO_QUORUM;
  const withService = isQuorumUnproven(ensemble) ? UNPROVEN : toleranceText(least, isCertain);
  const waiting = listed
    .filter((it) => servingCount === 0 && it.state === 'missing')
    .filter(({ probeResult, instead }) => waitsForQuorum(probeResult ?? instead))
    .map(nameOf);
  const parts = [
    servingCount > 0 ? withService : withoutService,
    witnesses.size > 0 && servingCount > 0 && `the data is on ${toPlural(copies, 'serving voter')}`,
    absent.length + unknown.length === 0 && 'no member is missing',
    absent.length > 0 && missingText(absent, members.length, waiting),
    unknown.length > 0 && `the state of ${unknown.join(', ')} is unknown`,
    outside.length > 0 &&
      `${outside.join(', ')} ${isOrAre(outside)} not known to be in this ensemble`,
  ].filter((part) => part !== false);
  const missing = [...absent, ...unknown, ...outside];
  return {
    exitCode: exitCodeOf(servingCount, serving.size + missing.length, {
      mayCommit: blocked === 'elections',
    }),
    toleratedFailureCount: isCertain ? least : null,
    missing,
    unknown,
    text: `${parts.join('; ')}.`,
  };
}

/**
 * Returns whether neither a leader nor a quorum answers. The follower of a frozen leader still says
 * that it serves, and so does one whose leader is only hidden by a firewall.
 */
export function isQuorumUnproven(ensemble: LearnedEnsemble): boolean {
  const { config, leader } = ensemble;
  return leader === null && config?.verifier.containsQuorum(servingIdsOf(ensemble)) === false;
}

/**
 * Returns what is impossible because the quorum needs a stalled member; null if it needs none. The
 * others can still seem to serve then. An election writes to `dataDir`, and a commit does not.
 */
export function blockedByStalls(ensemble: LearnedEnsemble): 'writes' | 'elections' | null {
  const { config, members, witnesses } = ensemble;
  if (config === null) return null;
  if (!members.some(({ id, isStalled }) => isStalled && config.voters.has(id))) return null;
  const isQuorum = (servers: readonly KnownServer[]): boolean =>
    toleratedFailureCount(config, new Set(servers.map(({ id }) => id)), witnesses) >= 0;
  const working = members.filter(
    (it) => !it.isStalled && (it.state !== 'missing' || it.isAttested),
  );
  if (isQuorum(working)) return null;
  return isQuorum([...working, ...members.filter((it) => it.mayStillLog)]) ? 'elections' : 'writes';
}

/** Adds to a verdict that the server whose zoo.cfg was named is not a member. */
export function withNonMember(
  verdict: Verdict,
  id: ServerId,
  { isDeclared }: { readonly isDeclared: boolean },
): Verdict {
  const remedy = isDeclared
    ? 'it joins by itself if it runs and the declared size includes it'
    : 'stop it if it runs, or add it with okapi member add';
  return withFailure(
    verdict,
    `Server ${id}, whose configuration this is, is not a member; ${remedy}.`,
  );
}

/** Adds to a verdict that `successor` has the id of the server whose zoo.cfg was named. */
export function withSuccessor(verdict: Verdict, successor: KnownServer): Verdict {
  const { id } = successor;
  return withFailure(
    verdict,
    `Server ${id} is ${nameOf(successor)} now, and not the server whose configuration this is; if that was replaced, keep it stopped.`,
  );
}

function withFailure(verdict: Verdict, sentence: string): Verdict {
  const { exitCode, text } = verdict;
  return {
    ...verdict,
    exitCode: exitCode === StatusExit.ALL_SERVE ? StatusExit.SOME_DO_NOT_SERVE : exitCode,
    text: `${text} ${sentence}`,
  };
}

/**
 * Returns the members without an address, if as many named addresses do not answer. Those addresses
 * are then shown instead; which of them is which member remains unknown.
 */
export function unlocatedMembers({ members, others }: LearnedEnsemble): readonly KnownServer[] {
  const unlocated = members.filter(({ state, address }) => state !== 'serves' && address === null);
  const deadCount = others.filter(({ kind }) => kind === 'unavailable').length;
  return unlocated.length === deadCount ? unlocated : [];
}

/** Returns whether a server says that it serves clients that write, or votes for those that do. */
export function saysItServes(seen: ProbeResult): boolean {
  return seen.answer.kind === 'serves' && roleOf(seen) !== 'read-only' && stallOf(seen) === null;
}

/** Judges servers of which no ensemble is known. */
function judgeServers(servers: readonly ProbeResult[]): Verdict {
  if (servers.length === 0) {
    const text = `${NO_QUORUM}; no server reports its members.`;
    return {
      exitCode: StatusExit.NO_QUORUM,
      toleratedFailureCount: null,
      missing: [],
      unknown: [],
      text,
    };
  }
  const missing = servers.filter((it) => !saysItServes(it)).map(nameAt);
  const standalone = servers.filter((it) => roleOf(it) === 'standalone').map(nameAt);
  const mayCommit = servers.some(logsDespiteStall);
  const severalText = (): string => {
    if (standalone.length > 0) {
      return `These servers are not one ensemble: ${standalone.join(', ')} ${isOrAre(standalone)} standalone.`;
    }
    if (missing.length === servers.length && !mayCommit) {
      const waiting = servers.filter(waitsForQuorum).map(nameAt);
      return `${NO_QUORUM}; ${missingText(missing, servers.length, waiting)}.`;
    }
    const unknown =
      'It is unknown how many failures the ensemble tolerates, because no server reports its members';
    return `${unknown}${missing.length === 0 ? '' : `; ${missingText(missing, servers.length)}`}.`;
  };
  return {
    exitCode: exitCodeOf(servers.length - missing.length, servers.length, { mayCommit }),
    toleratedFailureCount: standalone.length > 0 ? 0 : null,
    missing,
    unknown: [],
    text: servers.length === 1 ? singleText(servers[0]!) : severalText(),
  };
}

/** Returns whether a server answers, and would serve if there were a quorum. */
function waitsForQuorum(seen: ProbeResult | null): boolean {
  if (seen === null || stallOf(seen) !== null) return false;
  const { answer } = seen;
  return answer.kind === 'serves' ? roleOf(seen) === 'read-only' : answer.isStarting === true;
}

/** @param waiting those of `absent` that run, and so need not be started */
function missingText(
  absent: readonly string[],
  count: number,
  waiting: readonly string[] = [],
): string {
  const missing = absent.filter((it) => !waiting.includes(it));
  return [
    missing.length > 0 &&
      `${missing.length} of ${toPlural(count, 'member')} ${isOrAre(missing)} missing: ${missing.join(', ')}`,
    waiting.length > 0 && `${waiting.join(', ')} ${isOrAre(waiting)} running without a leader`,
  ]
    .filter(Boolean)
    .join('; ');
}

function singleText(seen: ProbeResult): string {
  if (stallOf(seen) !== null) return `The server ${stallOf(seen)}.`;
  if (roleOf(seen) === 'standalone') return 'The server is standalone: it tolerates no failure.';
  if (roleOf(seen) === 'witness') return 'The server is a witness: it votes, and has no clients.';
  return saysItServes(seen) ? SERVES : 'The server does not serve clients.';
}

function exitCodeOf(
  servingCount: number,
  count: number,
  { mayCommit }: { readonly mayCommit: boolean },
): number {
  if (servingCount === count) return StatusExit.ALL_SERVE;
  if (count === 1) return StatusExit.DOES_NOT_SERVE;
  return servingCount === 0 && !mayCommit ? StatusExit.NO_QUORUM : StatusExit.SOME_DO_NOT_SERVE;
}

const SERVES = 'The server serves clients.';
const NO_QUORUM = 'The ensemble has no quorum, as far as this machine can reach it';
const BLOCKED = {
  writes: 'The ensemble cannot commit writes: it has no quorum without its stalled members',
  elections: 'The ensemble has a leader, but cannot elect another one without its stalled members',
} as const;
const UNKNOWN_QUORUM = 'It is unknown whether the ensemble has a quorum';
const UNPROVEN = `${UNKNOWN_QUORUM}: a member still reports a leader, but neither that leader nor a quorum answers here`;

/** A leader that serves has a quorum, even if few members can be reached. */
function toleranceText(least: number, isCertain: boolean): string {
  if (least < 0 || (least === 0 && !isCertain)) {
    return 'The ensemble serves clients, but too few of its voters answer here to tell how many failures it tolerates';
  }
  const count = least === 0 ? 'no' : `${isCertain ? '' : 'at least '}${least}`;
  return `The ensemble tolerates ${count} more ${least === 1 ? 'failure' : 'failures'}`;
}

function nameAt({ address }: ProbeResult): string {
  return addressText(address);
}

export function isOrAre({ length }: readonly unknown[]): string {
  return length === 1 ? 'is' : 'are';
}
