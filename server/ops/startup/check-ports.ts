import { type Finding, finding, prevents } from './finding.ts';
import { type ListeningEndpoint, listeningEndpointsOf } from './listening-endpoints.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';
import type { ListenProblem, StartMachine } from './start-machine.ts';

const TOPIC = 'ports';

/**
 * Checks that the server can listen on all its ports. If a server is running on the same
 * directories, it uses them.
 */
export async function checkPorts(
  { config, isRunning }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  if (config === null) return [];
  const places = listeningEndpointsOf(config);
  const found = [...findSharedPort(places)];
  if (isRunning || found.length > 0) return found;
  for (const place of places) {
    const problem = await problemOf(place, machine);
    if (problem !== null) found.push(toFinding(place, problem));
  }
  return found;
}

function findSharedPort(places: readonly ListeningEndpoint[]): readonly Finding[] {
  for (const [index, one] of places.entries()) {
    const other = places.slice(index + 1).find(({ host, port }) => {
      const isSameHost = host === one.host || host === null || one.host === null;
      return port === one.port && isSameHost;
    });
    if (other === undefined) continue;
    const what = `port ${one.port} is for ${one.role} (${one.key}) and for ${other.role} (${other.key})`;
    return [prevents(TOPIC, what, 'set a different port for each')];
  }
  return [];
}

/**
 * Returns the reason why the server cannot listen at an address of this machine; null if it can at
 * all of them.
 */
async function problemOf(
  { role, host, port }: ListeningEndpoint,
  machine: StartMachine,
): Promise<ListenProblem | 'unknown name' | null> {
  const addresses = host === null ? [null] : await machine.resolve(host);
  const found: (ListenProblem | null)[] = [];
  for (const address of addresses) found.push(await machine.tryListening(address, port));
  // The server skips addresses that this machine does not have, unless it has none of them.
  const [ofThisMachine] = found
    .filter((it) => it !== 'not here')
    .sort((a, b) => Number(a === null) - Number(b === null));
  const elsewhere = addresses.length === 0 ? 'unknown name' : 'not here';
  const problem = ofThisMachine === undefined ? elsewhere : ofThisMachine;
  // `checkAddresses` reports the addresses of server lines.
  const isReportedElsewhere =
    role !== 'clients' && (problem === 'not here' || problem === 'unknown name');
  return isReportedElsewhere ? null : problem;
}

const PROBLEMS: Readonly<Record<ListenProblem | 'unknown name', string>> = {
  'in use': 'is in use by another process',
  'not here': 'cannot be opened, because the address belongs to another machine',
  'not permitted': 'is not permitted for this user',
  impossible: 'cannot be opened',
  'unknown name': 'cannot be opened, because the name of the address cannot be resolved',
};

function toFinding(place: ListeningEndpoint, problem: ListenProblem | 'unknown name'): Finding {
  const { role, key, host, port } = place;
  const address = host === null ? '' : ` at ${host}`;
  const what = `port ${port}${address} for ${role} (${key}) ${PROBLEMS[problem]}`;
  const remedy = remedyOf(place, problem);
  // Observers can connect to another server.
  if (role === 'observers') return finding('warning', TOPIC, what, remedy);
  // The previous server on this machine may still be stopping.
  return prevents(TOPIC, what, remedy, { mayPass: problem === 'in use' && role !== 'clients' });
}

function remedyOf(
  { role, key }: ListeningEndpoint,
  problem: ListenProblem | 'unknown name',
): string {
  const another =
    role === 'clients' || role === 'observers'
      ? `set another ${key}`
      : `set another port in the line ${key} on all servers`;
  switch (problem) {
    case 'in use':
      return `${role === 'clients' ? '' : 'check myid, '}stop that process, or ${another}`;
    case 'not permitted':
      return `${another}, at least 1024; or permit it (CAP_NET_BIND_SERVICE)`;
    case 'not here':
    case 'unknown name':
    case 'impossible':
      return 'correct clientPortAddress, or remove it to listen on every address';
  }
}
