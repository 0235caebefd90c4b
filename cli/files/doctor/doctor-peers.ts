import type { Config } from '../../../config/config.ts';
import { expectedServers } from '../../../config/expected-servers.ts';
import { OTHER_REMEDY, remedyFor } from '../../../election/tls-remedy.ts';
import { isWildcard } from '../../../protocol/election-handshake.ts';
import type { ToolMachine } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import type { Diagnosis } from './diagnosis.ts';

const HANDSHAKE_TIMEOUT_MS = 2000;

/**
 * Makes a TLS handshake with the election port of each other member that runs, as this server
 * would, and reports those that fail. Nothing is sent after the handshake.
 */
export async function examinePeers(
  config: Config | null,
  machine: Pick<ToolMachine, 'electionNetworks'>,
  diagnosis: Diagnosis,
): Promise<void> {
  const ensemble = config?.ensemble;
  if (ensemble?.tls?.dialsTls !== true) return;
  const warn = ({ peer, reason }: { peer?: string; reason?: string }): void => {
    if (peer === undefined || reason === undefined) return;
    const what = `this server would not connect to the member at ${peer}: ${reason}`;
    const remedy = remedyFor(reason);
    if (remedy === OTHER_REMEDY) diagnosis.warn({ topic: 'TLS', what, remedy });
    else diagnosis.error({ topic: 'TLS', what, remedy });
  };
  const log = { debug: ignore, info: ignore, warn, error: ignore };
  const networks = await machine
    .electionNetworks({ ...ensemble, sasl: null }, log)
    .catch((error) => {
      // The checks of the start report files that cannot be used.
      if (error instanceof CommandError) return null;
      throw error;
    });
  if (networks === null) return;
  const { servers } = expectedServers(ensemble, { serverId: null });
  const others = [...servers.values()].filter(({ id }) => id !== config?.serverId);
  const handshakes = others
    .flatMap(({ addresses }) => addresses)
    .filter(({ host }) => !isWildcard(host))
    .map(
      ({ host, electionPort: port }) =>
        new Promise<void>((resolve) => {
          const link = networks.secured.dial({ host, port }, HANDSHAKE_TIMEOUT_MS, {
            onOpen: () => {
              link.destroy();
              resolve();
            },
            onData: ignore,
            onClosed: () => resolve(),
          });
        }),
    );
  await Promise.all(handshakes);
}

function ignore(): void {}
