import type { ServerLine } from '../../../../election/membership/server-line.ts';
import type { Clock, Network } from '../../../../election/ports.ts';

/** Time limit for resolving the names, in ms. No write is committed meanwhile. */
const RESOLVE_LIMIT_MS = 1000;

/**
 * Resolves with whether learners reach the same quorum ports by two server lines, however the hosts
 * are spelled: each address of one line has an IP address and the port in common with one of the
 * other line. False if a name is not resolved in time. Never rejects.
 */
export function haveSameQuorumAddresses(
  a: ServerLine,
  b: ServerLine,
  ports: {
    readonly network: Pick<Network, 'addressesOf'>;
    readonly clock: Pick<Clock, 'setTimer'>;
  },
): Promise<boolean> {
  const endpointsOf = ({ addresses }: ServerLine): Promise<string[][]> =>
    Promise.all(
      addresses.map(async ({ host, port }) =>
        (await ports.network.addressesOf(host)).map((address) => `${address} ${port}`),
      ),
    );
  return new Promise((resolve) => {
    const timer = ports.clock.setTimer(RESOLVE_LIMIT_MS, () => resolve(false));
    void Promise.all([endpointsOf(a), endpointsOf(b)])
      .then(
        ([ofA, ofB]) => isCovered(ofA, ofB) && isCovered(ofB, ofA),
        () => false,
      )
      .then((areSame) => {
        timer.cancel();
        resolve(areSame);
      });
  });
}

function isCovered(addresses: readonly string[][], by: readonly string[][]): boolean {
  const known = new Set(by.flat());
  return addresses.every((endpoints) => endpoints.some((endpoint) => known.has(endpoint)));
}
