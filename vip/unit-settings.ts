import type { VipConfig } from './config/model.ts';
import { canAskPeers } from './config/okapi-settings.ts';
import { leasePath } from './lease/lease-paths.ts';
import type { LeaseSettings } from './lease/lease-settings.ts';
import { type LeaseUnit, leaseNodesOf } from './lease-unit.ts';

/** Returns the settings of a unit's lease for the machine `self`. */
export function unitSettings(
  unit: LeaseUnit,
  { okapi }: VipConfig,
  self: Pick<LeaseSettings, 'machine' | 'name'>,
): LeaseSettings {
  const { instances } = unit;
  const [first] = instances;
  return {
    ...self,
    paths: leaseNodesOf(unit).map((node) => leasePath(okapi.site, node)),
    leaseMs: Math.max(...instances.map(({ leaseMs }) => leaseMs)),
    startsAsMaster: instances.some(({ startsAsMaster }) => startsAsMaster),
    nopreempt: instances.some(({ nopreempt }) => nopreempt),
    preemptDelayMs: Math.max(...instances.map(({ preemptDelayMs }) => preemptDelayMs)),
    onEnsembleLoss:
      okapi.onEnsembleLoss === 'ask_peers' && canAskPeers(first!) ? 'askPeers' : 'release',
    self: first!.unicastSourceIp ?? '',
    peers: first!.unicastPeers,
  };
}
