import { type Address, addressText } from '../../server/ensemble/address.ts';
import type { EnsemblePorts } from '../../server/ensemble/ensemble-ports.ts';
import { namedServers } from '../../server/ensemble/named-servers.ts';
import { InvocationError } from '../command/exit.ts';

/**
 * Resolves with the server that a name stands for, for a command that changes a certain server.
 *
 * @throws InvocationError if it is the name of several
 */
export async function oneServer(name: Address, ports: EnsemblePorts): Promise<Address> {
  const servers = await namedServers([name], ports);
  if (servers.length === 1) return servers[0]!;
  throw new InvocationError(
    `${addressText(name)} stands for several servers (${servers.map(addressText).join(', ')}); write the name or address of each server that you mean`,
  );
}
