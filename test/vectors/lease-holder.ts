import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { leasePath } from '../../vip/lease/lease-paths.ts';

export const LEASE_PATH: string = leasePath('site', '10.0.0.5');
export const LEASE_PASSWORD = 'secret';
export const LEASE_MS = 3000;

/**
 * Runs the lease logic of `okapi vip`, without addresses and packet filter, until it holds
 * `LEASE_PATH`. Then it ends without releasing the lease.
 *
 * @param dist compiled files of the version to run
 */
export async function holdLease(
  dist: string,
  { name, servers }: { readonly name: string; readonly servers: string },
): Promise<void> {
  const load = (file: string) => import(pathToFileURL(path.join(dist, file)).href);
  const { nodePorts }: typeof import('../../client/io/node-ports.ts') =
    await load('client/io/node-ports.js');
  const { openEnsemble }: typeof import('../../vip/lease/io/open-ensemble.ts') = await load(
    'vip/lease/io/open-ensemble.js',
  );
  const { LeaseDriver }: typeof import('../../vip/lease/lease-driver.ts') = await load(
    'vip/lease/lease-driver.js',
  );
  const ensemble = openEnsemble({ servers, password: LEASE_PASSWORD });
  const succeed = (onDone: (isDone: boolean) => void): void => void setImmediate(onDone, true);
  await new Promise<void>((resolve) => {
    const driver = new LeaseDriver(
      {
        settings: {
          machine: `boot-of-${name}`,
          name,
          paths: [LEASE_PATH],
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
        ensemble,
        fence: {
          prepare: (onDone) => void setImmediate(onDone, false),
          permit: (_permit, onDone) => succeed(onDone),
          refresh: (_permit, _timeoutMs, onDone) => succeed(onDone),
          silence: succeed,
        },
        addresses: { keep: (_validMs, onDone) => void setImmediate(onDone), remove: () => {} },
        peers: { ask: () => {}, grant: () => {} },
      },
      {
        onState: ({ state }) => {
          if (state !== 'master') return;
          setImmediate(() => {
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
