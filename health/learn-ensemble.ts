import { toServerId } from '../election/membership/server-id.ts';
import { type Address, addressText } from './address.ts';
import { assessHealth } from './assess-health.ts';
import type { ProbePorts } from './ensemble-ports.ts';
import type { EnsembleHints, LearnedEnsemble } from './learned-ensemble.ts';
import { namedServers } from './named-servers.ts';
import { identifyBySession, type ProbeResult, probeServer } from './probe-result.ts';
import { ProbeSet } from './probe-set.ts';

/** The named servers, the leader that they name, the servers that it names, and one to spare. */
const MAX_ROUNDS = 4;

/**
 * Finds the members of an ensemble, and what each of them does. Every command that needs members
 * uses this function. Addresses may be guessed, but an answer counts only for the server id and the
 * ensemble that it proves. Never rejects.
 */
export async function learnEnsemble(
  given: EnsembleHints,
  ports: ProbePorts,
): Promise<LearnedEnsemble> {
  const hints = { ...given, named: await namedServers(given.named, ports) };
  const probeResults: ProbeResult[] = [];
  let probes = new ProbeSet(hints, probeResults, ports);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const addresses = unaskedAddresses(probes, round);
    if (addresses.length === 0) break;
    const seen = await Promise.all(addresses.map((address) => probeServer(address, ports)));
    // Sessions come last, because they change the zxids and the numbers of clients.
    probeResults.push(...(await Promise.all(seen.map((it) => identifyBySession(it, ports)))));
    probes = new ProbeSet(hints, probeResults, ports);
  }
  return assessHealth(probes);
}

/** Returns the named addresses, and those at which servers may be that have not answered yet. */
function unaskedAddresses(probes: ProbeSet, round: number): readonly Address[] {
  const { named, possible } = probes.hints;
  // Most of the possible servers do not exist, so they are the last resort.
  const isLost = probes.own.length === 0 && (round > 0 || probes.lines.length === 0);
  const lines = isLost && possible !== undefined ? [...possible.servers.values()] : probes.lines;
  const sought = round === 0 && named.length > 0 ? [] : lines;
  const places = sought
    .filter(({ id }) => !probes.answersOf(toServerId(id)).some((it) => probes.isInQuorum(it)))
    .map((line) => probes.placesOf(line))
    .flatMap(({ stated, guessed }) => [...stated, ...guessed]);
  const unasked = [...named, ...places].filter((address) => probes.at(address) === undefined);
  return [...new Map(unasked.map((address) => [addressText(address), address])).values()];
}
