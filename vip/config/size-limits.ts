import type { Diagnostics } from './diagnostics.ts';
import type { OkapiSettings, VrrpInstance } from './model.ts';
import { canAskPeers } from './okapi-settings.ts';

type SizeLimit = {
  readonly max: number;
  readonly what: string;
  readonly remedy: string;
  /** Returns what an instance adds. Equal entries count once. */
  readonly entriesOf: (instance: VrrpInstance, okapi: OkapiSettings) => readonly unknown[];
};

const SPLIT = 'divide the instances among several configurations, each with its own okapi vip';

const LIMITS: readonly SizeLimit[] = [
  { max: 2048, what: 'instances', remedy: SPLIT, entriesOf: (it) => [it] },
  { max: 4096, what: 'virtual addresses', remedy: SPLIT, entriesOf: (it) => it.addresses },
  // Each has its own heartbeat, and each password its own sessions.
  {
    max: 48,
    what: 'combinations of auth_pass and advert_int',
    remedy: 'give more instances the same auth_pass and advert_int',
    entriesOf: (it) => [JSON.stringify([it.password, it.leaseMs])],
  },
  // Without the ensemble, each asks for its own grants.
  {
    max: 255,
    what: 'instances that ask their peers',
    remedy: 'remove @okapi on_ensemble_loss ask_peers',
    entriesOf: (it, okapi) => (okapi.onEnsembleLoss === 'ask_peers' && canAskPeers(it) ? [it] : []),
  },
  // Each renewal extends the lifetime of each.
  {
    max: 256,
    what: 'instances with @okapi fence none',
    remedy: 'install nftables, and remove that line',
    entriesOf: (it, okapi) => (okapi.fence === 'none' ? [it] : []),
  },
];

/** Reports an error at the first instance that exceeds each limit of one agent. */
export function checkSizeLimits(
  {
    instances,
    okapi,
  }: { readonly instances: readonly VrrpInstance[]; readonly okapi: OkapiSettings },
  diagnostics: Diagnostics,
): void {
  for (const { max, what, remedy, entriesOf } of LIMITS) {
    const entries = new Set<unknown>();
    const excess = instances.find((instance) => {
      for (const entry of entriesOf(instance, okapi)) entries.add(entry);
      return entries.size > max;
    });
    if (excess === undefined) continue;
    diagnostics.error(excess.place, {
      what: `with ${excess.name}, there are more than ${max} ${what}`,
      instead: 'okapi vip refuses the configuration',
      keepalived: 'has no such limit',
      remedy,
    });
  }
}
