import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../protocol/int64.ts';
import { type MemberFacts, NO_FACTS } from '../protocol/word-replies.ts';
import { type Address, addressText } from './address.ts';
import { saysItServes, unlocatedMembers } from './ensemble-verdict.ts';
import {
  type KnownServer,
  type LearnedEnsemble,
  nameOf,
  type OtherAddress,
} from './learned-ensemble.ts';
import type { MemberReport } from './member-report.ts';
import { factsOf, type ProbeResult, roleOf, stallOf } from './probe-result.ts';
import { causesOf, refusedFor } from './refusals.ts';

/** A server as `okapi status` and the console show it. */
export type StatusRow = {
  readonly name: string;
  /** Null unless it is proven, or the row stands for a server line. */
  readonly id: number | null;
  readonly state: KnownServer['state'];
  /** Null if nothing is known, or if it is not a server of the ensemble. */
  readonly facts: MemberFacts | null;
  /** Number of transactions behind the leader; null if it is unknown. */
  readonly lag: number | null;
  readonly problem: string | null;
  /** Present if it runs, but its disk or its quorum makes no progress. */
  readonly isStalled?: true;
  /** What the server waits for, if it runs and does not serve yet. */
  readonly waitsFor?: 'data' | 'leader';
  /** Why it does not serve, with the remedy. Absent during an ordinary election. */
  readonly reason?: { readonly kind: string; readonly text: string };
  readonly repairs?: NonNullable<MemberReport['repairs']>;
  /** From its report. A standalone server has it in `facts`. */
  readonly unappliedConfig?: NonNullable<MemberReport['unappliedConfig']>;
};

/** Returns a row for each server: first the named ones in their order, then the others by id. */
export function rowsOf(ensemble: LearnedEnsemble, named: readonly Address[]): readonly StatusRow[] {
  const hidden = unlocatedMembers(ensemble);
  const rows = [
    ...ensemble.members.filter((it) => !hidden.includes(it)).map((it) => rowOfServer(it, ensemble)),
    ...ensemble.guests.map((it) => {
      if (ensemble.config === null) return rowOfServer(it, ensemble);
      const problem = `is not a member${it.problem === null ? ', and follows without a vote' : `: ${it.problem}`}`;
      return rowOfServer({ ...it, problem }, ensemble);
    }),
    ...ensemble.others.map((it) => rowOfOther(it, ensemble)),
  ];
  const names = named.map(addressText);
  const placeOf = ({ name }: StatusRow): number =>
    names.includes(name) ? names.indexOf(name) : names.length;
  return rows.sort((a, b) => placeOf(a) - placeOf(b));
}

/** Returns the row of a member or a guest. */
export function rowOfServer(server: KnownServer, { leader }: LearnedEnsemble): StatusRow {
  const { id, state, role, probeResult, instead, problem } = server;
  const isReadOnly = instead !== null && instead.config === null && roleOf(instead) === 'read-only';
  const facts =
    factsOf(isReadOnly ? instead : probeResult) ?? (role === null ? null : { ...NO_FACTS, role });
  const lag = state === 'serves' ? lagBehind(facts, leader) : null;
  return {
    name: nameOf(server),
    id,
    state,
    facts,
    lag,
    problem,
    ...(server.isStalled && { isStalled: true }),
    ...waitingOf(probeResult ?? instead, problem),
    ...toldIn((probeResult ?? instead)?.report ?? null),
  };
}

const OTHER_STATES = {
  duplicate: 'serves',
  unproven: 'unknown',
  foreign: 'missing',
  unavailable: 'missing',
} as const;

function rowOfOther(
  { probeResult, kind, problem }: OtherAddress,
  ensemble: LearnedEnsemble,
): StatusRow {
  const facts = factsOf(probeResult);
  const row = { name: addressText(probeResult.address), id: null };
  const told = { ...waitingOf(probeResult, problem), ...toldIn(probeResult.report) };
  if (ensemble.config !== null) {
    const shown = kind === 'foreign' ? null : facts;
    return { ...row, state: OTHER_STATES[kind], facts: shown, lag: null, problem, ...told };
  }
  const serves = saysItServes(probeResult);
  const isExplained = !serves || (kind === 'unproven' && ensemble.others.length > 1);
  return {
    ...row,
    state: serves ? 'serves' : 'missing',
    facts,
    lag: facts?.role === 'leader' ? 0 : null,
    problem: isExplained ? problem : null,
    ...(stallOf(probeResult) !== null && { isStalled: true }),
    ...told,
  };
}

/** Returns what only the server itself knows, whichever ensemble it belongs to. */
export function toldIn(
  report: MemberReport | null,
): Pick<StatusRow, 'reason' | 'repairs' | 'unappliedConfig'> {
  const { reason: kind, waitsFor: text, repairs, unappliedConfig } = report ?? {};
  return {
    ...(kind && text && { reason: { kind, text } }),
    ...(repairs && { repairs }),
    ...(unappliedConfig && { unappliedConfig }),
  };
}

/** An answer counts if it is the problem of the row, and not that of another server. */
function waitingOf(seen: ProbeResult | null, problem: string | null): Pick<StatusRow, 'waitsFor'> {
  const answer = seen?.answer;
  if (answer?.kind !== 'unavailable' || !answer.isStarting || answer.why !== problem) return {};
  return { waitsFor: answer.isLoading ? 'data' : 'leader' };
}

/** Returns whether no member besides the one at an address is known to accept clients. */
export function isLastForClients({ members }: LearnedEnsemble, address: Address): boolean {
  const others = members.filter((it) => it.probeResult?.address !== address);
  return members.length > 0 && !others.some(acceptsClients);
}

export function acceptsClients({ state, role, probeResult }: KnownServer): boolean {
  const refuses = causesOf(factsOf(probeResult)).some((it) => refusedFor(it, role) === 'clients');
  return state === 'serves' && role !== 'witness' && !refuses;
}

function lagBehind(facts: MemberFacts | null, leader: ProbeResult | null): number | null {
  const [zxid, leaderZxid] = [facts?.zxid ?? null, factsOf(leader)?.zxid ?? null];
  return zxid === null || leaderZxid === null || facts?.role === 'witness'
    ? null
    : lagOf(zxid, leaderZxid);
}

/**
 * Returns the number of transactions behind the leader. A member that serves has all transactions
 * of earlier epochs.
 */
export function lagOf(zxid: Int64, leaderZxid: Int64): number {
  // The leader can have been asked a moment earlier.
  if (compareInt64(zxid, leaderZxid) >= 0) return 0;
  return (leaderZxid.lo >>> 0) - (zxid.hi === leaderZxid.hi ? zxid.lo >>> 0 : 0);
}
