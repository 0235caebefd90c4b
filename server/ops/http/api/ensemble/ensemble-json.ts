import { toServerId } from '../../../../../election/membership/server-id.ts';
import { addressText } from '../../../../../health/address.ts';
import {
  blockedByStalls,
  isQuorumUnproven,
  judgeEnsemble,
} from '../../../../../health/ensemble-verdict.ts';
import { keepsQuorumWithout } from '../../../../../health/fault-tolerance.ts';
import type { LearnedEnsemble } from '../../../../../health/learned-ensemble.ts';
import { logsDespiteStall } from '../../../../../health/probe-result.ts';
import { causesText } from '../../../../../health/refusals.ts';
import { StatusExit } from '../../../../../health/srvr-answer.ts';
import { acceptsClients } from '../../../../../health/status-rows.ts';
import { int64ToHex } from '../../../../../protocol/int64.ts';
import { NO_FACTS } from '../../../../../protocol/word-replies.ts';
import type { ApiEnsemble, ApiMember, ApiVerdict } from '../ensemble-types.ts';
import type { EnsembleCaller, EnsembleSource } from './ensemble-port.ts';
import type { Round } from './ensemble-watch.ts';

type Row = Round['rows'][number];

/** Returns what a caller may see of a round. */
export function ensembleJson(
  round: Round,
  source: EnsembleSource,
  caller: EnsembleCaller,
): ApiEnsemble {
  const { own } = source.hints();
  const ownName = own === undefined ? null : addressText(own.address);
  const members = round.rows.map((row) => ({
    ...memberJson(row, round.ensemble, caller),
    isSelf: row.name === ownName,
    origins: originsOf(row, round, source),
  }));
  const lacksDisk = members.some(({ version, disk }) => version !== null && disk === null);
  return {
    name: source.name,
    isStandalone: members.length === 1 && members[0]!.kind === 'standalone',
    verdict: verdictJson(round),
    leaderId:
      members.find(({ role, state }) => role === 'leader' && state === 'serves')?.id ?? null,
    members,
    hasProof: caller.admin !== null,
    hidden: lacksDisk
      ? { what: 'disks', remedy: 'add dirs, mntr to 4lw.commands.whitelist' }
      : null,
    wallMs: round.wallMs,
  };
}

function originsOf({ name, facts }: Row, round: Round, source: EnsembleSource): readonly string[] {
  const addresses = round.ensemble.members.flatMap(({ address }) => address ?? []);
  const address = addresses.find((it) => addressText(it) === name);
  if (address === undefined || facts?.isOkapi === false) return [];
  return source.originsOf?.(address) ?? [`http${source.servers.usesTls ? 's' : ''}://${name}`];
}

function verdictJson({ ensemble, rows }: Round): ApiVerdict {
  const {
    exitCode,
    toleratedFailureCount,
    missing,
    unknown,
    text,
    waitsFor,
    declaredSize,
    refuses,
  } = judgeEnsemble(ensemble);
  const verdict = (state: ApiVerdict['state'], summary: string): ApiVerdict => ({
    state,
    toleratedFailureCount,
    summary,
    text,
  });
  const mayCommit =
    ensemble.config === null
      ? ensemble.others.some(({ probeResult }) => logsDespiteStall(probeResult))
      : blockedByStalls(ensemble) === 'elections';
  if (mayCommit) return verdict('degraded', 'disk stalled');
  const isDown = exitCode === StatusExit.NO_QUORUM || exitCode === StatusExit.DOES_NOT_SERVE;
  if (isDown && rows.some(({ isStalled }) => isStalled)) return verdict('noQuorum', 'stalled');
  if (rows.every(({ state }) => state !== 'serves')) {
    if (rows.some(({ waitsFor }) => waitsFor === 'data')) {
      return verdict(unknown.length > 0 ? 'unknown' : 'noQuorum', 'loading data');
    }
    if (rows.length === 1 && ensemble.config === null) return verdict('noQuorum', 'not serving');
    // A member that runs would have found the leader.
    const isCertain = unknown.length === 0 || ensemble.answers.length > 0;
    return isCertain ? verdict('noQuorum', 'no quorum') : verdict('unknown', 'quorum unknown');
  }
  if (refuses) return verdict('refusing', `refuses ${refuses.join(' and ')}`);
  if (waitsFor !== undefined && missing.length === 0) {
    const isResizing = declaredSize !== undefined && rows.every(({ reason }) => !reason);
    return verdict('degraded', isResizing ? 'waits for its declared size' : 'a member waits');
  }
  const state = exitCode === StatusExit.ALL_SERVE ? 'healthy' : 'degraded';
  if (rows.some(({ facts }) => facts?.role === 'standalone') && ensemble.config === null) {
    return verdict(state, 'standalone');
  }
  const count = toleratedFailureCount;
  if (isQuorumUnproven(ensemble)) return verdict(state, 'quorum unknown');
  if (count === null) return verdict(state, 'serves; tolerance unknown');
  return verdict(state, `tolerates ${count || 'no'} more ${count === 1 ? 'failure' : 'failures'}`);
}

function memberJson(
  row: Row,
  ensemble: LearnedEnsemble,
  caller: EnsembleCaller,
): Omit<ApiMember, 'isSelf'> {
  const { name, id, state, lag, probe } = row;
  const causes = causesText(row.facts);
  const problem = row.problem ?? (causes && `is ${causes}`);
  const { role, version, isDraining, zxid, clientCount, nodeCount, latencyMs } =
    row.facts ?? NO_FACTS;
  const usedBytes = caller.allowsWord('dirs') ? (probe?.usedBytes ?? null) : null;
  const freeBytes = caller.allowsWord('mntr') ? (probe?.resources?.freeBytes ?? null) : null;
  const kind = kindOf(row, ensemble);
  return {
    name,
    id,
    state,
    role,
    kind,
    problem,
    ...(row.isStalled && { isStalled: true }),
    ...(row.waitsFor && { waitsFor: row.waitsFor }),
    ...(row.reason && { reason: row.reason }),
    ...(row.repairs && { repairs: row.repairs }),
    version,
    isOkapi: row.facts?.isOkapi === true,
    isDrained: isDraining,
    zxid: zxid === null ? null : `0x${int64ToHex(zxid)}`,
    lagTxns: lag,
    clientCount,
    nodeCount,
    latencyMs: latencyMs?.avg ?? null,
    disk: usedBytes === null && freeBytes === null ? null : { usedBytes, freeBytes },
    restart: restartOf(row, kind, ensemble),
  };
}

function kindOf({ id, facts }: Row, { config, witnesses }: LearnedEnsemble): ApiMember['kind'] {
  if (facts?.role === 'standalone') return 'standalone';
  if (id === null || config?.servers.has(toServerId(id)) !== true) return null;
  if (witnesses.has(toServerId(id))) return 'witness';
  return config.voters.has(toServerId(id)) ? 'voter' : 'observer';
}

function restartOf(
  { id, state, facts }: Row,
  kind: ApiMember['kind'],
  ensemble: LearnedEnsemble,
): ApiMember['restart'] {
  const unsafe = (reason: string): ApiMember['restart'] => ({ isSafe: false, reason });
  const safe = (reason: string): ApiMember['restart'] => ({ isSafe: true, reason });
  if (kind === 'standalone') return unsafe('It is the only server: its clients would wait.');
  const accepting = ensemble.members.filter(acceptsClients);
  if (kind === null || id === null) return unsafe('It is unknown whether the ensemble needs it.');
  if (kind === 'observer' || keepsQuorumWithout(ensemble, toServerId(id))) {
    if (accepting.length === 1 && accepting[0]!.id === id)
      return unsafe('No other member accepts clients: their sessions could expire.');
    if (kind === 'observer') return safe('It has no vote.');
    const leads = state === 'serves' && facts?.role === 'leader';
    return safe(`The other members keep the quorum${leads ? ', and one of them will lead' : ''}.`);
  }
  return ensemble.members.some((it) => it.state === 'serves')
    ? unsafe('The other members are not known to form a quorum that has the data.')
    : unsafe('There is no quorum: start the stopped members first.');
}
