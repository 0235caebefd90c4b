import { networkInterfaces } from 'node:os';
import { endpointToString } from '../../../client/connect-string.ts';
import type { Sockets } from '../../../client/io/sockets.ts';
import { isInNetwork, isLinkLocal } from '../../config/ip-address.ts';

/**
 * Returns sockets whose source is never a virtual address: the fence would cut such a connection
 * just when the holder has to free its lease. The kernel chooses the source. If it chooses a
 * virtual address, the connection is closed before it is used, and the next attempt is bound to an
 * address of the machine. A machine without another address keeps the connection.
 *
 * @param virtualIps returns the virtual addresses of the present configuration
 */
export function ownSourceSockets(sockets: Sockets, virtualIps: () => readonly string[]): Sockets {
  /** Sources by server, for the servers for which the kernel's choice was virtual. */
  const sources = new Map<string, string>();
  const open: Sockets['open'] = (endpoint, onread) => {
    const server = endpointToString(endpoint);
    const localAddress = sources.get(server);
    // An attempt that fails leaves the choice to the kernel again: addresses and routes change.
    sources.delete(server);
    const socket = sockets.open(endpoint, onread, localAddress);
    socket.prependOnceListener('connect', () => {
      const [source = ''] = (socket.localAddress ?? '').split('%');
      const virtual = virtualIps();
      if (!virtual.includes(source)) {
        if (localAddress !== undefined) sources.set(server, localAddress);
        return;
      }
      const own = ownAddress(source, socket.remoteAddress ?? '', virtual);
      if (own === null) return;
      sources.set(server, own);
      socket.destroy(new Error(`the source ${source} is a virtual address; using ${own}`));
    });
    return socket;
  };
  return socketsLike(() => sockets, open);
}

/** Returns sockets with their own `open`, and the rest of those that `base` returns at the time. */
export function socketsLike(base: () => Sockets, open: Sockets['open']): Sockets {
  return {
    get openEvent() {
      return base().openEvent;
    },
    get silentReasons() {
      return base().silentReasons;
    },
    open,
    explain: (error, endpoint) => base().explain(error, endpoint),
  };
}

/** Returns the best replacement for `source`: in the server's network, or on the same interface. */
function ownAddress(source: string, server: string, virtual: readonly string[]): string | null {
  const candidates = Object.entries(networkInterfaces()).flatMap(([device, all = []]) => {
    const isSameDevice = all.some(({ address }) => address === source);
    return all
      .filter(({ address, internal }) => !internal && !virtual.includes(address))
      .filter(({ address }) => address.includes(':') === source.includes(':'))
      .filter(({ address }) => (isLinkLocal(source) ? isSameDevice : !isLinkLocal(address)))
      .map(({ address, cidr }) => ({
        address: isLinkLocal(address) ? `${address}%${device}` : address,
        rank: 2 * Number(isInNetwork(server, cidr ?? '')) + Number(isSameDevice),
      }));
  });
  return candidates.toSorted((a, b) => b.rank - a.rank)[0]?.address ?? null;
}
