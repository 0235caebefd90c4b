import type { QuorumConfig } from '../../election/quorum-config.ts';
import type { ChosenMembers } from '../choose-members.ts';
import type { Findings, SourceLocation } from '../config-error.ts';
import type { EnsembleConfig } from '../config-type.ts';
import { readWitnesses } from '../read-witnesses.ts';
import { readPeerSasl } from '../sasl/peer-sasl.ts';
import type { Settings } from '../settings.ts';
import { readPeerTls } from './build-tls.ts';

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
  const queueLimit = 'learnerQueueLimitInKb';
  const wins = settings.has('observer.syncEnabled');
  return {
    ...settings.fields('ensemble.'),
    quorum,
    proposed,
    hasServerLinesInFile: settings.value('dynamicConfigFile') === null,
    stored,
    overridden,
    ...(damagedMembers !== undefined && { damagedMembers }),
    ...(members.replacedVoters && { replacedVoters: members.replacedVoters }),
    declared,
    witnesses: readWitnesses(quorum, settings, findings),
    initLimitTicks,
    syncLimitTicks: readLimit('syncLimit', { place, example: 5 }, settings, findings),
    connectLimitTicks: settings.value('connectToLearnerMasterLimit') ?? initLimitTicks,
    tls: readPeerTls(settings, findings),
    sasl: readPeerSasl(settings, findings),
    learnerQueueLimitBytes: settings.has(queueLimit) ? settings.value(queueLimit) : null,
    observerLogs: settings.value(wins ? 'observer.syncEnabled' : 'syncEnabled'),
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
  const value = settings.value(key);
  if (setting === undefined) {
    const text = `${key} is missing, and a member of an ensemble needs it`;
    settings.missing(key, place, text, `add ${key}=${example}`);
  } else if (value === 0) {
    const text = `${key}=0 is not accepted for a member of an ensemble; write ${key}=${example}`;
    findings.error('BAD_VALUE', setting, key, text);
  }
  return value ?? example;
}
