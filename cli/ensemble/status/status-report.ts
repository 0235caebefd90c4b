import { addressText } from '../../../health/address.ts';
import { assessHealth } from '../../../health/assess-health.ts';
import { differenceText, WITHHELD_FLAGS } from '../../../health/difference-text.ts';
import type { ProbePorts } from '../../../health/ensemble-ports.ts';
import {
  judgeEnsemble,
  type Verdict,
  withNonMember,
  withSuccessor,
} from '../../../health/ensemble-verdict.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import {
  type EnsembleHints,
  type KnownServer,
  type LearnedEnsemble,
  serverOf,
  withholdsKeeperFlags,
} from '../../../health/learned-ensemble.ts';
import { askReport, examineMember, obstacleIn } from '../../../health/member-answer.ts';
import type { MemberReport } from '../../../health/member-report.ts';
import { namedServers } from '../../../health/named-servers.ts';
import { anonymousProbeResult, roleOf } from '../../../health/probe-result.ts';
import { ProbeSet } from '../../../health/probe-set.ts';
import { causesOf, causesText } from '../../../health/refusals.ts';
import { areDifferentLines } from '../../../health/same-ensemble.ts';
import { type Ask, NOT_RUNNING, unappliedWarnings } from '../../../health/srvr-answer.ts';
import { rowsOf, type StatusRow, toldIn } from '../../../health/status-rows.ts';
import { toCountText } from '../../../lib/text/quantities.ts';
import { isoUtcTime } from '../../../lib/utc-time.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { NO_FACTS, restoreWaitText } from '../../../protocol/word-replies.ts';
import { fittedTable, textWidth } from '../../output/fitted-table.ts';
import type { TextStyle } from '../../output/output.ts';
import { visibleLine } from '../../output/visible-text.ts';

/** One round of questions to all members. */
export type StatusReport = {
  readonly hints: EnsembleHints;
  readonly ensemble: LearnedEnsemble;
  readonly rows: readonly StatusRow[];
  readonly verdict: Verdict;
};

const HEADINGS = ['server', 'role', 'lag', 'clients', 'latency', 'version'] as const;
const RIGHT_COLUMNS = [2, 3, 4] as const;
/** A narrow terminal omits latency first, then version and clients. */
const OPTIONAL_COLUMNS = [4, 5, 3] as const;
const NOTHING = '-';

const HIDDEN = 'The other members are unknown; name them, or add conf to 4lw.commands.whitelist.';

/**
 * Asks the servers. A single address stands for that server alone, as probes expect, unless
 * `showsAll` asks for its ensemble.
 */
export async function askStatus(
  given: EnsembleHints,
  { showsAll }: { readonly showsAll: boolean },
  ports: ProbePorts,
): Promise<StatusReport> {
  const hints = { ...given, named: await namedServers(given.named, ports) };
  const [address, ...more] = hints.named;
  let ensemble: LearnedEnsemble;
  let single: MemberReport | null = null;
  if (address === undefined || more.length > 0 || showsAll) {
    ensemble = await learnEnsemble(hints, ports);
  } else {
    const ask: Ask = (word) => ports.askWord(address, word);
    let answer = await examineMember(ask);
    const mayReport =
      answer.kind === 'serves'
        ? answer.facts.isOkapi && answer.facts.role !== 'standalone'
        : answer.isStarting;
    if (mayReport) single = await askReport(ask);
    const why = answer.kind === 'unavailable' ? obstacleIn(single) : null;
    if (why !== null) answer = { kind: 'unavailable', why };
    ensemble = assessHealth(new ProbeSet(hints, [anonymousProbeResult(address, answer)], ports));
  }
  const isDeclared = hints.possible !== undefined;
  const hasMembers = isDeclared ? ensemble.config !== null : hints.config !== undefined;
  const ownId = hasMembers ? (hints.own?.id ?? hints.unlistedId) : undefined;
  let verdict = judgeEnsemble(ensemble);
  if (ownId !== undefined && isOutside(ownId, ensemble)) {
    verdict = withNonMember(verdict, ownId, { isDeclared });
  }
  if (showsAll && hidesMembers(ensemble))
    verdict = { ...verdict, text: `${verdict.text} ${HIDDEN}` };
  const successor = successorOf(hints, ensemble);
  if (successor !== null) verdict = withSuccessor(verdict, successor);
  const rows = rowsOf(ensemble, hints.named).map((row) => ({ ...row, ...toldIn(single) }));
  return { hints, ensemble, rows, verdict };
}

/** Returns whether servers of an ensemble have answered, and none has told its members. */
function hidesMembers({ config, others }: LearnedEnsemble): boolean {
  const roles = others.map(({ probeResult }) => roleOf(probeResult));
  return config === null && roles.some((role) => role !== null && role !== 'standalone');
}

/** Returns whether a server is not a member, and is not known to follow the leader either. */
function isOutside(id: number, { members, guests }: LearnedEnsemble): boolean {
  return ![...members, ...guests.filter(({ state }) => state === 'serves')].some(
    (it) => it.id === id,
  );
}

/** Returns the member that has taken over the id of the server whose zoo.cfg was read, or null. */
function successorOf(
  { config, own, unlistedId }: EnsembleHints,
  { members }: LearnedEnsemble,
): KnownServer | null {
  const member = members.find(({ id }) => id === (own?.id ?? unlistedId));
  if (member === undefined) return null;
  // A member that serves has stored a list of members that includes itself.
  if (own === undefined) return member.state === 'serves' ? member : null;
  const { line, probeResult } = member;
  const ownLine = config?.servers.get(own.id);
  if (ownLine === undefined || line === null || probeResult === null) return null;
  const isElsewhere = addressText(probeResult.address) !== addressText(own.address);
  return isElsewhere && areDifferentLines(ownLine, line) ? member : null;
}

/** Returns what people read: the mode of the own server, the table, and the result. */
export function reportText(report: StatusReport, style?: TextStyle): readonly string[] {
  const lines = modeLines(report);
  const isSingle = report.rows.length === 1 && report.hints.possible === undefined;
  const [row] = report.rows;
  const isPlain = !row?.reason && !report.verdict.waitsFor && !causesText(row?.facts ?? null);
  if (lines.length > 0 && isSingle && isPlain) return [...lines, ...serverLines(report)];
  const table = membersTable(report.rows, { hasHeading: true, style });
  return [...lines, ...(lines.length > 0 ? [''] : []), ...table, '', ...resultLines(report)];
}

/** Returns the lines that are appended at each repetition. */
export function reportLines(report: StatusReport, time: string): readonly string[] {
  const lines = [...membersTable(report.rows, { hasHeading: false }), ...resultLines(report)];
  return lines.map((line) => `${time}  ${line}`);
}

/** Returns the objects of `--json`: one for each server, and the result. */
export function reportJson({ rows, verdict, ensemble }: StatusReport): readonly object[] {
  const { toleratedFailureCount: toleratedFailures, missing, unknown, text: summary } = verdict;
  const { differences } = ensemble;
  const { refuses } = verdict;
  const result = {
    toleratedFailures,
    missing,
    unknown,
    differences,
    summary,
    ...(refuses && { refuses }),
  };
  return [...rows.map(rowJson), { ...result, ...declaredJson(verdict) }];
}

/** Returns the fields of `--json` that only some ensembles have. */
export function declaredJson({ declaredSize, waitsFor }: Verdict): object {
  return { ...(declaredSize !== undefined && { declaredSize }), ...(waitsFor && { waitsFor }) };
}

/** Returns a warning for each setting that differs between the members, and for withheld flags. */
export function differenceLines(ensemble: LearnedEnsemble): readonly string[] {
  const lines = ensemble.differences.map(
    (it) => `warning: ${differenceText(it)}; it must be equal on all members.`,
  );
  const { what, remedy } = WITHHELD_FLAGS;
  return withholdsKeeperFlags(ensemble) ? [...lines, `warning: ${what}; ${remedy}.`] : lines;
}

function resultLines(report: StatusReport): readonly string[] {
  const { ensemble, verdict } = report;
  // A reason can quote a damaged file.
  return [...differenceLines(ensemble), ...serverLines(report), visibleLine(verdict.text)];
}

/** Returns the warnings about what only each server itself knows. */
function serverLines({ rows }: StatusReport): readonly string[] {
  return rows.flatMap(({ name, facts, repairs = [], unappliedConfig = facts?.unappliedConfig }) => [
    ...unappliedWarnings(name, unappliedConfig).map(visibleLine),
    ...repairs.map(
      ({ atMs, problem }) =>
        `warning: ${name} repaired its data at ${isoUtcTime(atMs)}; check its disk (the damage: ${visibleLine(problem)}).`,
    ),
  ]);
}

/** Returns what zkServer.sh prints of its server, and the reason if that does not serve. */
function modeLines({ hints, ensemble }: StatusReport): readonly string[] {
  const { own } = hints;
  if (own === undefined || successorOf(hints, ensemble) !== null) return [];
  const server = serverOf(ensemble, own.id);
  const seen =
    server === undefined ? ensemble.others[0]?.probeResult : (server.probeResult ?? server.instead);
  if (seen === undefined || seen === null) return [];
  const { answer, address } = seen;
  if (answer.kind === 'unavailable') return [NOT_RUNNING, `${addressText(address)}: ${answer.why}`];
  return [`Mode: ${answer.facts.role ?? 'unknown'}`];
}

/** Returns the lines of a table. Problems that do not fit a terminal follow below it. */
function membersTable(
  rows: readonly StatusRow[],
  { hasHeading, style }: { readonly hasHeading: boolean; readonly style?: TextStyle | undefined },
): readonly string[] {
  const cells = rows.map(cellsOf);
  const hasProblem = cells.some((row) => row.length > HEADINGS.length);
  const heading = hasProblem ? [...HEADINGS, 'problem'] : HEADINGS;
  const table = hasHeading ? [heading, ...cells] : cells;
  if (style?.isTerminal !== true) return fittedTable(table, { right: RIGHT_COLUMNS });
  const visible = table.map((row) => row.map(visibleLine));
  const whole = fittedTable(visible, { style, right: RIGHT_COLUMNS });
  if (whole.every((line) => textWidth(line) <= style.width)) return whole;
  const narrow = visible.map((row) => row.slice(0, HEADINGS.length));
  const problems = cells
    .filter((row) => row.length > HEADINGS.length)
    .map((row) => visibleLine(`${row[0]}: ${row.at(-1)}`));
  return [
    ...fittedTable(narrow, { style, right: RIGHT_COLUMNS, optional: OPTIONAL_COLUMNS }),
    ...(hasProblem ? ['', ...problems] : []),
  ];
}

function cellsOf({ name, state, facts, lag, problem }: StatusRow): readonly string[] {
  const { role, clientCount, latencyMs, version, permitsSrvr } = facts ?? NO_FACTS;
  const unknown = permitsSrvr ? NOTHING : 'no srvr';
  const wait = facts?.restoreWaitSeconds;
  const remark =
    problem ?? (wait === undefined ? (causesText(facts) ?? []) : restoreWaitText(wait));
  return [
    name,
    state === 'unknown' ? 'unknown' : (role ?? unknown),
    lag === null ? unknown : toCountText(lag),
    clientCount === null ? unknown : toCountText(clientCount),
    latencyMs === null ? unknown : latencyText(latencyMs.avg),
    version ?? unknown,
    remark,
  ].flat();
}

/** Returns the object of `--json` for a server. */
function rowJson(row: StatusRow): object {
  const {
    name,
    id,
    state,
    facts,
    lag,
    problem,
    reason,
    repairs,
    unappliedConfig = facts?.unappliedConfig,
  } = row;
  const head = {
    server: name,
    id,
    state,
    serves: state === 'serves',
    ...(problem === null ? {} : { problem }),
    ...(reason && { reason: reason.kind, waitsFor: reason.text }),
    ...(unappliedConfig && { unappliedConfig }),
    ...(repairs && {
      repairs: repairs.map((it) => ({ time: isoUtcTime(it.atMs), problem: it.problem })),
    }),
  };
  if (facts === null) return head;
  const { role, zxid, clientCount, latencyMs, version, isDraining, restoreWaitSeconds } = facts;
  const refusalCauses = causesOf(facts);
  return {
    ...head,
    role,
    zxid: zxid === null ? null : `0x${int64ToHex(zxid)}`,
    lagTxns: lag,
    clients: clientCount,
    isDrained: isDraining,
    ...(refusalCauses.length > 0 && { refusalCauses }),
    ...(restoreWaitSeconds !== undefined && { restoreWaitSeconds }),
    latencyMs,
    version,
  };
}

function latencyText(ms: number): string {
  return `${ms < 10 ? Number(ms.toFixed(1)) : Math.round(ms)} ms`;
}
