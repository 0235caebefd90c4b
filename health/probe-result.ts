import type { KeyName } from '../config/keys/keys.ts';
import type { SettingValues } from '../config/shared-settings.ts';
import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../election/membership/server-id.ts';
import { parseNotifiedConfig } from '../election/vote/notified-config.ts';
import { MEMBERS } from '../protocol/admin-words.ts';
import { isLogWorking, type MemberFacts, NO_FACTS } from '../protocol/word-replies.ts';
import type { Address } from './address.ts';
import type { ProbePorts } from './ensemble-ports.ts';
import { examineMember, isRunning, type MemberAnswer, NO_LEADER } from './member-answer.ts';
import { type MemberReport, parseMemberReport } from './member-report.ts';

/** What the server at one address says of itself. A field is null if the server does not tell. */
export type ProbeResult = {
  readonly address: Address;
  readonly answer: MemberAnswer;
  readonly id: ServerId | null;
  /** The members of its ensemble. */
  readonly config: QuorumConfig | null;
  /** Only Okapi's servers have one. */
  readonly report: MemberReport | null;
  /** Shared settings; only a few of them without a report. */
  readonly settings: SettingValues | null;
  /** Number of voters that follow it, if it is a leader of Apache ZooKeeper. */
  readonly votingFollowerCount: number | null;
};

/** Shared settings in the reply to `conf`. */
const CONF_KEYS: readonly KeyName[] = ['tickTime', 'initLimit', 'syncLimit'];

/** Returns what a server has said of itself; null if it does not serve. */
export function factsOf(seen: ProbeResult | null): MemberFacts | null {
  return seen?.answer.kind === 'serves' ? seen.answer.facts : null;
}

/** Returns the `Mode:` of a server; null if it does not serve, or does not tell. */
export function roleOf({ answer }: ProbeResult): string | null {
  return answer.kind === 'serves' ? answer.facts.role : null;
}

/** Returns why a server makes no progress, to complete a sentence about it; else null. */
export function stallOf(seen: ProbeResult): string | null {
  const stall = reportedStall(seen);
  return stall === undefined ? null : `is stalled: ${stall}`;
}

/** Returns whether a server is stalled, but says that it still takes part in writes. */
export function logsDespiteStall(seen: ProbeResult): boolean {
  const role = roleOf(seen);
  return role !== null && role !== 'read-only' && isLogWorking(reportedStall(seen) ?? '');
}

function reportedStall({ answer, report }: ProbeResult): string | undefined {
  return report?.stall ?? (answer.kind === 'serves' ? answer.facts.stall : undefined);
}

/** Returns a probe result without an identity. */
export function anonymousProbeResult(address: Address, answer: MemberAnswer): ProbeResult {
  const unknown = { id: null, config: null, report: null, settings: null };
  return { address, answer, ...unknown, votingFollowerCount: null };
}

/** Asks a server what it does, and who it is, by the four-letter words that it permits. */
export async function probeServer(address: Address, ports: ProbePorts): Promise<ProbeResult> {
  const textOf = async (word: string): Promise<string> => {
    const reply = await ports.askWord(address, word);
    return typeof reply === 'string' ? reply : '';
  };
  const answer = await examineMember((word) => ports.askWord(address, word));
  const seen = anonymousProbeResult(address, answer);
  if (!isRunning(answer) || roleOf(seen) === 'standalone') return seen;
  // Apache's server logs a warning for each word that it does not know.
  const isApache = answer.kind === 'serves' && answer.facts.isOkapi === false;
  const report = isApache ? null : parseMemberReport(await textOf(MEMBERS));
  if (report !== null) return withReport(seen, report);
  if (answer.kind !== 'serves') return seen;
  const identified = withConf(seen, await textOf('conf'));
  if (!isApache || roleOf(seen) !== 'leader') return identified;
  const mntr = await textOf('mntr');
  const figure = (name: string): number =>
    Number(new RegExp(`^zk_${name}\t(\\d+)$`, 'm').exec(mntr)?.[1]);
  const count = figure('synced_followers') - figure('synced_non_voting_followers');
  return { ...identified, votingFollowerCount: Number.isNaN(count) ? null : count };
}

/**
 * Completes the identity of a server that forbids `conf`, as Apache's do by default, from a
 * session. This writes two transactions, so it is the last resort.
 */
export async function identifyBySession(
  seen: ProbeResult,
  ports: ProbePorts,
): Promise<ProbeResult> {
  const role = roleOf(seen);
  const hasSessions =
    seen.answer.kind === 'serves' && role !== 'standalone' && role !== 'read-only';
  if (seen.config !== null || !hasSessions) return seen;
  const facts = await ports.askSession(seen.address);
  const config = parseNotifiedConfig(facts?.members ?? '');
  if (facts === null || config === null) return seen;
  const fitting = [...config.servers.keys()].filter((id) => id % 256 === facts.idByte);
  // A server that is no member yet has an id that is not in the list.
  const id = fitting.length > 1 ? null : (fitting[0] ?? toServerId(facts.idByte));
  return { ...seen, config, id: seen.id ?? id };
}

function withReport(seen: ProbeResult, report: MemberReport): ProbeResult {
  const { id, members, settings, mode, refusalCauses } = report;
  const identity = { id: toServerId(id), config: parseNotifiedConfig(members), report, settings };
  const { answer } = seen;
  // The report is the later answer. A leader without clients (leaderServes=no) answers only it.
  if (mode === null && answer.kind === 'serves') return { ...seen, ...identity, answer: NO_LEADER };
  if (answer.kind === 'unavailable' && mode !== 'leader') return { ...seen, ...identity };
  const told = { role: mode, ...(refusalCauses && { refusalCauses }) };
  const facts = { ...(answer.kind === 'serves' ? answer.facts : NO_FACTS), ...told };
  return { ...seen, ...identity, answer: { kind: 'serves', facts } };
}

function withConf(seen: ProbeResult, conf: string): ProbeResult {
  const told = (key: string): string | undefined =>
    new RegExp(`^${key}=(\\d+)$`, 'm').exec(conf)?.[1];
  const id = told('serverId');
  if (id === undefined) return seen;
  const settings = CONF_KEYS.flatMap((key) => (told(key) === undefined ? [] : [[key, told(key)]]));
  return {
    ...seen,
    id: toServerId(Number(id)),
    config: parseNotifiedConfig(/^membership: *\n(.*)/ms.exec(conf)?.[1] ?? ''),
    settings: Object.fromEntries(settings),
  };
}
