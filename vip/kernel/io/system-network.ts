import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { unlessThrown } from '../../../lib/error-code.ts';
import type { VirtualAddress } from '../../config/model.ts';
import type { Network } from '../network.ts';
import { SpawnTurns } from './spawn-turns.ts';
import { systemTool } from './system-tool.ts';

const DISCARD_PORT = 9;
/** Time for which the list of interfaces is cached: each renewal needs it for each address. */
const INTERFACES_MS = 250;
/** The same as a multiple of the time that the list has taken: 50 ms with 1,000 interfaces. */
const CACHE_FACTOR = { listed: 500, other: 30 } as const;

/** Options for announcements. Two programs have the name `arping`. */
type ArpingOptions = (address: VirtualAddress, count: number) => readonly string[];
const HABETS: ArpingOptions = ({ ip, device }, count) =>
  `-U -c ${count} -S ${ip} -i ${device} ${ip}`.split(' ');
const IPUTILS: ArpingOptions = ({ ip, device }, count) =>
  `-U -c ${count} -I ${device} ${ip}`.split(' ');

/** The network of this machine. */
export class SystemNetwork implements Network {
  #arping: Promise<ArpingOptions | null> | undefined;
  #interfaces: {
    readonly readMs: number;
    readonly tookMs: number;
    readonly networks: Map<string, string[]>;
  } | null = null;
  readonly #spawns = new SpawnTurns();

  async arping(address: VirtualAddress, count: number, signal: AbortSignal): Promise<boolean> {
    this.#arping ??= findArping();
    const options = await this.#arping;
    await this.#spawns.next();
    if (signal.aborted) return true;
    // Its exit status only shows that no host has answered.
    const result = options && (await systemTool('arping', signal)(options(address, count)));
    return result?.error === '';
  }

  sendDatagram(from: string | null, to: string): Promise<string | null> {
    return new Promise((resolve) => {
      const socket = createSocket(to.includes(':') ? 'udp6' : 'udp4');
      const end = (error: Error | null): void => {
        socket.close(() => resolve(error?.message ?? null));
      };
      socket.on('error', end);
      const send = (): void => socket.send('', DISCARD_PORT, to, end);
      if (from === null) send();
      else socket.bind({ address: from, exclusive: true }, send);
    });
  }

  async joinGroup(group: string, device: string, signal: AbortSignal): Promise<string | null> {
    const isIpv6 = group.includes(':');
    // Node.js names the interface of an IPv4 group by one of its addresses.
    const local = isIpv6
      ? `::%${device}`
      : this.networksOf(device)
          .find((it) => !it.includes(':'))
          ?.split('/')[0];
    // For an unknown interface, Node.js would join on the default one.
    if (this.networksOf(device).length === 0) return `${device} is missing or down`;
    if (local === undefined) return `${device} has no IPv4 address`;
    const socket = createSocket({ type: isIpv6 ? 'udp6' : 'udp4', signal }).unref();
    try {
      // The socket only carries the membership; nothing reads from it.
      socket.bind({ exclusive: true });
      await once(socket, 'listening', { signal });
      socket.addMembership(group, local);
      return null;
    } catch (error) {
      return `cannot join ${group} on ${device}: ${(error as Error).message}`;
    }
  }

  isRouter(device: string): boolean {
    return (readSetting(`/proc/sys/net/ipv6/conf/${device}/forwarding`) ?? '0') !== '0';
  }

  promoteSecondaries(device: string): string | null {
    const fileOf = (name: string): string => `/proc/sys/net/ipv4/conf/${name}/promote_secondaries`;
    if ([device, 'all'].some((name) => readSetting(fileOf(name)) === '1')) return null;
    try {
      writeFileSync(fileOf(device), '1');
      return null;
    } catch (error) {
      return (error as Error).message;
    }
  }

  networksOf(device: string): readonly string[] {
    const nowMs = performance.now();
    // An interface that is not listed has been down, or is about to get its first address.
    const factor = this.#interfaces?.networks.has(device)
      ? CACHE_FACTOR.listed
      : CACHE_FACTOR.other;
    const cachedMs = Math.max(INTERFACES_MS, factor * (this.#interfaces?.tookMs ?? 0));
    if (this.#interfaces === null || nowMs - this.#interfaces.readMs > cachedMs) {
      const networks = new Map<string, string[]>();
      for (const [label, addresses = []] of Object.entries(networkInterfaces())) {
        // An address with a label is listed under that label, as in `eth0:1`.
        const name = label.split(':')[0]!;
        const known = networks.get(name) ?? [];
        networks.set(name, known);
        known.push(...addresses.flatMap(({ cidr }) => cidr ?? []));
      }
      const readMs = performance.now();
      this.#interfaces = { readMs, tookMs: readMs - nowMs, networks };
    }
    return this.#interfaces.networks.get(device) ?? [];
  }

  hardwareAddresses(): readonly string[] {
    return Object.values(networkInterfaces()).flatMap((all) => (all ?? []).map(({ mac }) => mac));
  }
}

/** Returns the value in a file of /proc/sys; null if the interface or the family is missing. */
function readSetting(file: string): string | null {
  return unlessThrown(() => readFileSync(file, 'utf8').trim(), null);
}

async function findArping(): Promise<ArpingOptions | null> {
  const help = await systemTool('arping')(['--help']);
  if (help === null) return null;
  return `${help.output}${help.error}`.includes('Habets') ? HABETS : IPUTILS;
}
