import type { Config } from '../../../config/config-type.ts';
import { expectedServers } from '../../../config/expected-servers.ts';
import { type Finding, finding, prevents } from './finding.ts';
import { ownLineOf } from './listening-endpoints.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';
import type { StartMachine } from './start-machine.ts';

const TOPIC = 'server lines';
/**
 * Number of retries for a name. In Kubernetes a server gets its name some seconds after its start,
 * and name services cache missing names.
 */
const NAME_RETRY_COUNT = 30;

/**
 * Checks that the own server line has an address of this machine, and that the names in the other
 * lines can be resolved.
 */
export async function checkAddresses(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  if (config === null || config.ensemble === null) return [];
  const [ofOthers, ofOwn] = await Promise.all([
    checkOthers(config, machine),
    config.ensemble.listensOnAllIps ? [] : checkOwn(config, machine),
  ]);
  return [...ofOwn, ...ofOthers];
}

async function checkOwn(config: Config, machine: StartMachine): Promise<readonly Finding[]> {
  const hosts = ownLineOf(config)?.addresses.map(({ host }) => host) ?? [];
  const found: Finding[] = [];
  for (const host of hosts) {
    const problem = await checkOwnHost(host, config, machine);
    if (problem !== null) found.push(problem);
  }
  const isReachable = found.filter((it) => it.preventsStart).length < hosts.length;
  if (!isReachable) return found;
  // The other servers try all addresses.
  return found.map(({ topic, what, remedy }) => finding('warning', topic, what, remedy));
}

async function checkOwnHost(
  host: string,
  config: Config,
  machine: StartMachine,
): Promise<Finding | null> {
  const { dataDir, serverId } = config;
  const addresses = await machine.resolve(host);
  if (addresses.length === 0) {
    const what = `server.${serverId} is this server, but its name ${host} cannot be resolved here`;
    const remedy = 'check DNS and /etc/hosts, or set quorumListenOnAllIPs=true';
    return prevents(TOPIC, what, remedy, { mayPass: true, minRetryCount: NAME_RETRY_COUNT });
  }
  if (await isHere(addresses, machine)) return checkLoopback(host, addresses, config);
  const resolved = addresses.includes(host) ? '' : ` (${addresses.join(', ')})`;
  const what = `server.${serverId} is this server, by ${dataDir}/myid, but this machine does not have its address ${host}${resolved}`;
  const here = await findLineOfThisMachine(config, machine);
  const myid =
    here === null
      ? 'write the number of this server to myid'
      : `write ${here} to myid, because this machine has the address of server.${here}`;
  const remedy = `${myid}; or, if the address is forwarded to this machine, set quorumListenOnAllIPs=true`;
  return prevents(TOPIC, what, remedy, { mayPass: true });
}

async function isHere(addresses: readonly string[], machine: StartMachine): Promise<boolean> {
  for (const address of addresses) {
    if ((await machine.tryListening(address, 0)) !== 'not here') return true;
  }
  return false;
}

/**
 * Returns the number of another server line with an address of this machine; null if there is none.
 */
async function findLineOfThisMachine(
  { servers, serverId }: Config,
  machine: StartMachine,
): Promise<number | null> {
  for (const { id, addresses } of servers) {
    if (id === serverId) continue;
    for (const { host } of addresses) {
      if (await isHere(await machine.resolve(host), machine)) return id;
    }
  }
  return null;
}

/**
 * Warns if the own name resolves to a loopback address, which other machines cannot reach. Debian's
 * `/etc/hosts` has the name of the machine at 127.0.1.1.
 */
function checkLoopback(
  host: string,
  addresses: readonly string[],
  { servers, serverId }: Config,
): Finding | null {
  if (isLocal(host) || !addresses.every(isLocal)) return null;
  const others = servers.filter(({ id }) => id !== serverId).flatMap((line) => line.addresses);
  if (others.every((other) => other.host === host || isLocal(other.host))) return null;
  const what = `server.${serverId} is this server, but its name ${host} resolves to ${addresses.join(', ')} here, which other machines cannot reach`;
  const remedy =
    'map the name to the address of this machine in /etc/hosts, or set quorumListenOnAllIPs=true';
  return finding('warning', TOPIC, what, remedy);
}

function isLocal(host: string): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.');
}

/**
 * Names of other servers never prevent a start, because they can appear later, as in Kubernetes.
 */
async function checkOthers(
  { ensemble, serverId }: Config,
  machine: StartMachine,
): Promise<readonly Finding[]> {
  const { servers } = expectedServers(ensemble!, { serverId });
  const lines = [...servers.values()].filter(({ id }) => id !== serverId);
  const hosts = [...new Set(lines.flatMap((line) => line.addresses.map(({ host }) => host)))];
  const found = await Promise.all(hosts.map((host) => machine.resolve(host)));
  const unknown = hosts.filter((_, index) => found[index]!.length === 0);
  if (unknown.length === 0) return [];
  const what = `names of other servers cannot be resolved here: ${unknown.join(', ')}`;
  return [finding('warning', TOPIC, what, 'check DNS and /etc/hosts')];
}
