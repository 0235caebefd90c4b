import type { MonotonicClock } from '../../lib/clock.ts';
import { withZone } from '../config/ip-address.ts';
import type { VirtualAddress } from '../config/model.ts';
import { type CommandShell, runLine } from './command-shell.ts';
import type { Network } from './network.ts';

/** Time within which a neighbour answers. */
const ANSWER_MS = 200;

/**
 * Returns the hardware address of another machine that answers for a virtual address; null if there
 * is none. The kernel asks, with ARP or neighbour discovery.
 */
export async function findNeighbour(
  { ip, device }: VirtualAddress,
  ports: {
    readonly clock: MonotonicClock;
    readonly network: Pick<Network, 'sendDatagram'>;
    readonly ip: CommandShell;
  },
): Promise<string | null> {
  // What the kernel knows can be old. `neighbour del` would end the program if it knows nothing.
  await runLine(ports.ip, `neighbour replace ${ip} dev ${device} nud failed`);
  await ports.network.sendDatagram(null, withZone({ ip, device }));
  await new Promise<void>((resolve) => ports.clock.setTimer(ANSWER_MS, resolve));
  const found = (await runLine(ports.ip, `neighbour show to ${ip} dev ${device}`)) ?? '';
  return / lladdr (\S+)/.exec(found)?.[1] ?? null;
}
