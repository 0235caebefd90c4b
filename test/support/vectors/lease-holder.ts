import { leasePath } from '../../../vip/lease/lease-paths.ts';
import type { Ensemble } from '../../../vip/lease/ports.ts';
import { loadFrom } from './public-interface.ts';

export const LEASE_PATH: string = leasePath('site', '10.0.0.5');
export const LEASE_PASSWORD = 'secret';
export const LEASE_MS = 3000;
/** Instances without addresses: one with a single router id, and two that share a name. */
export const NAMED_LEASES: readonly NonNullable<Holder['named']>[] = [
  { path: leasePath('site', 'VI_1'), routerId: 51 },
  { path: leasePath('site', 'VI_2'), routerId: 51 },
  { path: leasePath('site', 'VI_2'), routerId: 52 },
];

type Holder = {
  readonly name: string;
  readonly servers: string;
  /** An instance without addresses. */
  readonly named?: { readonly path: string; readonly routerId: number };
  /** Runs while the lease is held and renewed. */
  readonly meanwhile?: () => Promise<void>;
};

/**
 * Runs the lease logic of `okapi vip`, without addresses and packet filter, until it holds
 * `LEASE_PATH` or the named lease. Then it ends without releasing the lease.
 *
 * @param dist compiled files of the version to run
 */
export async function holdLease(
  dist: string,
  { name, servers, named, meanwhile }: Holder,
): Promise<void> {
  const { nodePorts } = await loadFrom<typeof import('../../../client/io/node-ports.ts')>(
    dist,
    'client/io/node-ports',
  );
  const { openEnsemble } = await loadFrom<typeof import('../../../vip/lease/io/open-ensemble.ts')>(
    dist,
    'vip/lease/io/open-ensemble',
  );
  const { LeaseDriver } = await loadFrom<typeof import('../../../vip/lease/lease-driver.ts')>(
    dist,
    'vip/lease/lease-driver',
  );
  const ensemble = openEnsemble({ servers, password: LEASE_PASSWORD });
  const machine = `boot-of-${name}`;
  let view: Ensemble = ensemble;
  if (named !== undefined) {
    const { NamedLease } = await loadFrom<typeof import('../../../vip/lease/named-lease.ts')>(
      dist,
      'vip/lease/named-lease',
    );
    view = new NamedLease({ ...named, leaseMs: LEASE_MS, machine }, ensemble, () => {});
  }
  const succeed = (onDone: (isDone: boolean) => void): void => void setImmediate(onDone, true);
  // Release 0.5.0 opens its fence with these.
  const earlierOrders = {
    permit: (_permit: number, onDone: () => void) => succeed(onDone),
    refresh: (_permit: number, _timeoutMs: number, onDone: () => void) => succeed(onDone),
  };
  await new Promise<void>((resolve) => {
    const driver = new LeaseDriver(
      {
        settings: {
          machine,
          name,
          paths: [named?.path ?? LEASE_PATH],
          leaseMs: LEASE_MS,
          startsAsMaster: false,
          nopreempt: false,
          preemptDelayMs: 0,
          onEnsembleLoss: 'release',
          self: name,
          peers: [],
        },
        nonce: 1,
      },
      {
        clock: nodePorts().clock,
        ensemble: view,
        fence: {
          prepare: (onDone) => void setImmediate(onDone, false),
          open: (_endMs, onDone) => succeed(onDone),
          ...earlierOrders,
          silence: succeed,
        },
        addresses: { keep: (_validMs, onDone) => void setImmediate(onDone), remove: () => {} },
        peers: { ask: () => {}, grant: () => {} },
      },
      {
        onState: ({ state }) => {
          if (state !== 'master') return;
          setImmediate(async () => {
            await meanwhile?.();
            driver.abandon();
            resolve();
          });
        },
        onRepeat: () => {},
        onProblem: () => {},
      },
    );
    driver.start();
    driver.setHealth({ priority: 100, hasLostPoints: false, isFaulty: false });
  });
  await ensemble.close();
}
