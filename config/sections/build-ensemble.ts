import type { QuorumConfig } from '../../election/quorum-config.ts';
import type { ChosenMembers } from '../choose-members.ts';
import type { Findings, SourceLocation } from '../config-error.ts';
import type { EnsembleConfig } from '../config-type.ts';
import { readWitnesses } from '../read-witnesses.ts';
import { readPeerSasl } from '../sasl/peer-sasl.ts';
import type { Settings } from '../settings.ts';
import { readPeerTls } from './build-tls.ts';

const KIB = 1024;

/** Reads the keys that apply to the members of an ensemble. */
export function readEnsemble(
  file: string | null,
  members: ChosenMembers & { readonly quorum: QuorumConfig },
  settings: Settings,
  findings: Findings,
): EnsembleConfig {
  const { quorum, proposed, stored, overridden, damagedMembers, declared = null } = members;
  const place: SourceLocation = { source: file, line: null };
  const initLimitTicks = readLimit('initLimit', { place, example: 10 }, settings, findings);
  const snapshotSizeFactor = settings.number('snapshotSizeFactor');
  const maxTimeToWaitForEpochMs = settings.number('leader.maxTimeToWaitForEpoch');
  const wins = settings.get('observer.syncEnabled') !== undefined;
  return {
    quorum,
    proposed,
    hasServerLinesInFile: settings.text('dynamicConfigFile') === null,
    stored,
    overridden,
    ...(damagedMembers !== undefined && { damagedMembers }),
    ...(members.replacedVoters && { replacedVoters: members.replacedVoters }),
    declared,
    witnesses: readWitnesses(quorum, settings, findings),
    standaloneEnabled: settings.boolean('standaloneEnabled'),
    oraclePath: settings.text('oraclePath'),
    multiAddressEnabled: settings.boolean('multiAddress.enabled'),
    initLimitTicks,
    syncLimitTicks: readLimit('syncLimit', { place, example: 5 }, settings, findings),
    connectLimitTicks: settings.limit('connectToLearnerMasterLimit') ?? initLimitTicks,
    connectRetryDelayMs: settings.number('leaderConnectDelayDuringRetryMs'),
    listensOnAllIps: settings.boolean('quorumListenOnAllIPs'),
    tls: readPeerTls(settings, findings),
    sasl: readPeerSasl(settings, findings),
    electionConnectTimeoutMs: settings.number('cnxTimeout'),
    electionPortBindRetryCount: settings.limit('electionPortBindRetry'),
    minNotificationIntervalMs: settings.number('fastleader.minNotificationInterval'),
    maxNotificationIntervalMs: settings.number('fastleader.maxNotificationInterval'),
    rebalancesClients: settings.boolean('rebalanceClients'),
    leaderServes: settings.boolean('leaderServes'),
    maxTimeToWaitForEpochMs: maxTimeToWaitForEpochMs < 0 ? null : maxTimeToWaitForEpochMs,
    maxConcurrentSnapSyncs: settings.number('leader.maxConcurrentSnapSyncs'),
    maxConcurrentDiffSyncs: settings.number('leader.maxConcurrentDiffSyncs'),
    forceSnapshotSync: settings.boolean('forceSnapshotSync'),
    commitLogCount: settings.number('commitLogCount'),
    snapshotSizeFactor: snapshotSizeFactor < 0 ? null : snapshotSizeFactor,
    learnerQueueLimitBytes:
      settings.get('learnerQueueLimitInKb') === undefined
        ? null
        : settings.number('learnerQueueLimitInKb') * KIB,
    observerLogs: settings.boolean(wins ? 'observer.syncEnabled' : 'syncEnabled'),
    observerReconnectDelayMs: settings.number('observer.reconnectDelayMs'),
    observerElectionDelayMs: settings.number('observer.election.DelayMs'),
    observerMasterPort: settings.limit('observerMasterPort'),
    observerMasterLimitBytes: settings.number('observerMaster.sizeLimit'),
  };
}

/** Reads a limit that has no default in Apache ZooKeeper either. */
function readLimit(
  key: 'initLimit' | 'syncLimit',
  { place, example }: { readonly place: SourceLocation; readonly example: number },
  settings: Settings,
  findings: Findings,
): number {
  const setting = settings.get(key);
  const value = settings.numberOrNull(key);
  if (setting === undefined) {
    const text = `${key} is missing, and a member of an ensemble needs it`;
    settings.missing(key, place, text, `add ${key}=${example}`);
  } else if (value === 0) {
    const text = `${key}=0 is not accepted for a member of an ensemble; write ${key}=${example}`;
    findings.error('BAD_VALUE', setting, key, text);
  }
  return value ?? example;
}
