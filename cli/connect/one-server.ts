import { type Address, addressText } from '../../health/address.ts';
import type { ProbePorts } from '../../health/ensemble-ports.ts';
import { examineMember } from '../../health/member-answer.ts';
import { namedServers } from '../../health/named-servers.ts';
import { InvocationError } from '../command/exit.ts';

/** Resolves with the first running server of a name, and says so if the name has several. */
export async function firstServer(
  name: Address,
  ports: ProbePorts,
  warn: (text: string) => void,
): Promise<Address> {
  const servers = await namedServers([name], ports);
  if (servers.length <= 1) return servers[0]!;
  const first = await firstServing(servers, ports);
  warn(`warning: ${addressText(name)} stands for several servers; using ${addressText(first)}`);
  return first;
}

/** Resolves with the first of these servers that serves clients, or else the first of all. */
async function firstServing(servers: readonly Address[], ports: ProbePorts): Promise<Address> {
  for (const address of servers) {
    const { kind } = await examineMember((word) => ports.askWord(address, word));
    if (kind === 'serves') return address;
  }
  return servers[0]!;
}

/**
 * Resolves with the server that a name stands for, for a command that changes a certain server.
 *
 * @throws InvocationError if it is the name of several
 */
export async function oneServer(name: Address, ports: ProbePorts): Promise<Address> {
  const servers = await namedServers([name], ports);
  if (servers.length === 1) return servers[0]!;
  throw new InvocationError(
    `${addressText(name)} stands for several servers (${servers.map(addressText).join(', ')}); write the name or address of each server that you mean`,
  );
}
