import type { QuorumConfig } from '../../election/membership/quorum-config.ts';
import type { ChosenMembers } from '../choose-members.ts';
import type { EnsembleConfig } from '../config-type.ts';
import { readWitnesses } from '../read-witnesses.ts';
import { readPeerSasl } from '../sasl/peer-sasl.ts';
import type { Settings } from '../settings.ts';
import { readPeerTls } from './build-tls.ts';

/** Reads the keys that apply to the members of an ensemble. */
export function readEnsemble(
  members: ChosenMembers & { readonly quorum: QuorumConfig },
  settings: Settings,
): EnsembleConfig {
  const { quorum, proposed, stored, overridden, damagedMembers, declared = null } = members;
  const initLimitTicks = readLimit('initLimit', 10, settings);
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
    witnesses: readWitnesses(quorum, settings),
    initLimitTicks,
    syncLimitTicks: readLimit('syncLimit', 5, settings),
    connectLimitTicks: settings.value('connectToLearnerMasterLimit') ?? initLimitTicks,
    tls: readPeerTls(settings),
    sasl: readPeerSasl(settings),
    learnerQueueLimitBytes: settings.has(queueLimit) ? settings.value(queueLimit) : null,
    observerLogs: settings.value(wins ? 'observer.syncEnabled' : 'syncEnabled'),
  };
}

/** Reads a limit that has no default in Apache ZooKeeper either. */
function readLimit(key: 'initLimit' | 'syncLimit', example: number, settings: Settings): number {
  const value = settings.value(key);
  if (!settings.has(key)) {
    const text = `${key} is missing, and a member of an ensemble needs it`;
    settings.missing(key, settings.placeOf(key), text, `add ${key}=${example}`);
  } else if (value === 0) {
    const text = `${key}=0 is not accepted for a member of an ensemble; write ${key}=${example}`;
    settings.error('BAD_VALUE', key, text);
  }
  return value ?? example;
}
