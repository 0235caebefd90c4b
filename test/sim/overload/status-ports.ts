import type { EnsemblePorts } from '../../../health/ensemble-ports.ts';
import type { SimPeerNetwork } from '../peer-network.ts';

const TIMEOUT_MS = 3000;

/** The ports of `okapi status` on a simulated host. With Okapi, four-letter words suffice. */
export function statusPorts(network: SimPeerNetwork): EnsemblePorts {
  const host = network.startHost('10.0.2.1');
  return {
    usesTls: false,
    askSession: async () => null,
    askHttp: async () => null,
    askWord: (address, word) =>
      new Promise((resolve) => {
        const chunks: Buffer[] = [];
        const link = host.dial(address, 2 * TIMEOUT_MS, {
          onOpen: () => link.write(Buffer.from(word)),
          onData: (chunk) => chunks.push(chunk),
          onClosed: (reason) => {
            timer.cancel();
            const isRefused = reason === 'connection refused';
            resolve(isRefused ? { kind: 'refused' } : Buffer.concat(chunks).toString());
          },
        });
        const timer = network.clock.setTimer(TIMEOUT_MS, () => {
          link.destroy();
          resolve({ kind: 'timeout', afterMs: TIMEOUT_MS });
        });
      }),
  };
}
