import { differenceText, SAME_VALUE_REMEDY } from '../../../../../health/difference-text.ts';
import { CAUSES, causesOf, judgeRefusals, refusedFor } from '../../../../../health/refusals.ts';
import type { ApiAdvice, ApiFinding } from '../ensemble-types.ts';
import type { EnsembleCaller } from './ensemble-port.ts';
import type { Round } from './ensemble-watch.ts';

const SEVERITIES: readonly ApiFinding['severity'][] = ['error', 'warning', 'note'];

/** Returns the findings about the ensemble and about this server that a caller may see. */
export async function adviceOf(round: Round, caller: EnsembleCaller): Promise<ApiAdvice> {
  const own = await caller.findings();
  const findings = [
    ...round.rows.flatMap((row) => memberFindings(row, round, caller)),
    ...ensembleFindings(round, caller),
    ...own.findings,
  ];
  findings.sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
  return { findings, hidden: own.hidden };
}

function memberFindings(
  { name: server, state, problem, isStalled, facts, probe }: Round['rows'][number],
  { rows }: Round,
  caller: EnsembleCaller,
): ApiFinding[] {
  const found: ApiFinding[] = [];
  const add = (severity: ApiFinding['severity'], topic: string, what: string, remedy: string) =>
    found.push({ severity, topic, server, what, remedy });
  if (isStalled === true) {
    const remedy = 'read its log; it resumes automatically once the cause is fixed';
    add('error', 'members', `${server} ${problem}`, remedy);
  } else if (state !== 'serves') {
    const severity = rows.some((it) => it.state === 'serves') ? 'warning' : 'error';
    const remedy =
      'start it if it is not running; otherwise read its log, and run okapi doctor there';
    add(severity, 'members', `${server} is ${state}: ${problem}`, remedy);
  }
  const causes = new Set(causesOf(facts));
  // A member of 0.5.0 reports these only in its vitals.
  const resources = caller.allowsWord('mntr') ? probe?.resources : null;
  if (resources?.isDiskLow === true) causes.add('disk');
  if (resources?.isMemoryLow === true) causes.add('memory');
  const { refuses } = judgeRefusals(rows.filter((it) => it.state !== 'missing'));
  for (const cause of causes) {
    const { severity, topic, state: condition, remedy } = CAUSES[cause];
    const refused = refusedFor(cause, facts?.role ?? null);
    const isError = refused !== null && (severity === 'warning' || refuses.includes(refused));
    if (severity) add(isError ? 'error' : severity, topic, `${server} is ${condition}`, remedy);
  }
  return found;
}

function ensembleFindings({ ensemble, rows }: Round, caller: EnsembleCaller): ApiFinding[] {
  const base = { topic: 'members', server: null };
  const showsValues = caller.admin !== null || caller.allowsWord('conf');
  const found = ensemble.differences.map((it): ApiFinding => {
    const what = differenceText(showsValues ? it : { ...it, value: '', expected: '' });
    return { ...base, severity: 'warning', what, remedy: SAME_VALUE_REMEDY };
  });
  const versions = new Set(rows.flatMap(({ facts }) => facts?.version ?? []));
  if (versions.size > 1) {
    const what = `the members have different versions: ${[...versions].sort().join(', ')}`;
    found.push({ ...base, severity: 'note', what, remedy: 'complete the upgrade' });
  }
  return found;
}
