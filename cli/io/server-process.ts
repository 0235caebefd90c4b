import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { BlockList, isIPv6 } from 'node:net';
import { endianness, networkInterfaces } from 'node:os';
import type { Endpoint } from '../../client/connect-string.ts';
import { unlessThrown } from '../../lib/error-code.ts';

/** What is measured of the process of a server. */
export type ServerProcess = {
  /** Process whose CPU time is measured; null if it is unknown. */
  readonly pid: number | null;
  /** Why its threads are not measured; null if they are. */
  readonly whyNoThreads: string | null;
};

/** Command lines of servers. A proxy or a tunnel can listen on the port, too. */
const SERVER_COMMAND =
  /org\.apache\.zookeeper\.server\.|(okapi|main\.js)\b.* (server|start-foreground|container-start)( |$)/;
/** State of a socket in /proc/net/tcp. */
const LISTEN = '0A';

/**
 * Finds the process of this machine that listens at an address.
 *
 * @param endpoint with an IP address as its host
 * @param namedPid process that the user named. Its CPU time is measured in any case, and its
 *   threads if it listens at the address.
 * @param proc mount point of procfs
 */
export function findServerProcess(
  endpoint: Endpoint,
  namedPid: number | null,
  proc = '/proc',
): ServerProcess {
  const without = (whyNoThreads: string): ServerProcess => ({ pid: namedPid, whyNoThreads });
  if (!isLocal(endpoint.host)) {
    return without('the server is not on this machine; run this command where the server runs');
  }
  const sockets = findListeners(endpoint, proc);
  if (sockets.length === 0) {
    return without(
      `${proc}/net/tcp has no listener on port ${endpoint.port}; run this command on Linux, and in the server's container if it has one`,
    );
  }
  const owners = (namedPid === null ? findServers(proc) : [namedPid]).filter((pid) =>
    hasSocket(`${proc}/${pid}`, sockets),
  );
  if (owners.length === 1) return { pid: owners[0]!, whyNoThreads: null };
  const remedy = "run this command as the server's user, and in its container if it has one";
  return without(
    namedPid === null
      ? `no single server process is seen to listen on port ${endpoint.port}; ${remedy}, or name the process with --pid`
      : `process ${namedPid} is not seen to listen on port ${endpoint.port}; check the id, and ${remedy}`,
  );
}

function isLocal(host: string): boolean {
  if (/^(::ffff:)?127\./.test(host)) return true;
  const own = unlessThrown(() => Object.values(networkInterfaces()).flatMap((it) => it ?? []), []);
  return own.some(({ address }) => isSameAddress(address, host));
}

/** Returns the sockets that accept connections to an address, as links in /proc name them. */
function findListeners({ host, port }: Endpoint, proc: string): readonly string[] {
  const listeners = ['tcp', 'tcp6']
    .flatMap((name) =>
      unlessThrown(() => readFileSync(`${proc}/net/${name}`, 'latin1'), '').split('\n'),
    )
    .flatMap((line) => {
      const [, local = '', , state, , , , , , inode] = line.trim().split(/ +/);
      const [address = '', hexPort = ''] = local.split(':');
      if (state !== LISTEN || Number.parseInt(hexPort, 16) !== port) return [];
      return [{ address: addressOf(address), link: `socket:[${inode}]` }];
    });
  // In the order in which the kernel prefers them.
  for (const wanted of isIPv6(host) ? [host, '::'] : [host, '0.0.0.0', '::']) {
    const found = listeners.filter(({ address }) => isSameAddress(address, wanted));
    if (found.length > 0) return found.map(({ link }) => link);
  }
  return [];
}

/** Converts an address of /proc/net/tcp: words of 32 bits in the byte order of the machine. */
function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  return bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replace(/.{4}\B/g, '$&:');
}

/** An IPv4 address equals its mapped form, with which Java listens. */
function isSameAddress(a: string, b: string): boolean {
  const list = new BlockList();
  list.addAddress(a, isIPv6(a) ? 'ipv6' : 'ipv4');
  return list.check(b, isIPv6(b) ? 'ipv6' : 'ipv4');
}

/** Processes and their files disappear at any time, and those of other users are not readable. */
function findServers(proc: string): readonly number[] {
  const commandOf = (pid: string): string =>
    unlessThrown(() => readFileSync(`${proc}/${pid}/cmdline`, 'latin1'), '').replaceAll('\0', ' ');
  return unlessThrown(() => readdirSync(proc), [])
    .filter((name) => /^\d+$/.test(name) && SERVER_COMMAND.test(commandOf(name)))
    .map(Number);
}

function hasSocket(directory: string, sockets: readonly string[]): boolean {
  return unlessThrown(() => readdirSync(`${directory}/fd`), []).some((fd) =>
    sockets.includes(unlessThrown(() => readlinkSync(`${directory}/fd/${fd}`), '')),
  );
}
