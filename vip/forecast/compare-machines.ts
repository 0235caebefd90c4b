import { type Diagnostic, Diagnostics, type DiagnosticText } from '../config/diagnostics.ts';
import {
  type Candidate,
  findServices,
  holdersOf,
  type Machine,
  priorityOf,
  type Service,
} from './candidates.ts';
import { checksOf } from './forecast.ts';

/** Returns the mistakes that only the configurations of all machines together show. */
export function compareMachines(machines: readonly Machine[]): readonly Diagnostic[] {
  const diagnostics = new Diagnostics();
  if (machines.length < 2) return [];
  compareSettings(machines, diagnostics);
  for (const service of findServices(machines)) {
    const [first, ...others] = service.candidates;
    if (first === undefined) continue;
    if (others.length === 0) reportAlone(service, diagnostics);
    for (const other of others) compareCandidates(first, other, diagnostics);
    comparePriorities(service, diagnostics);
    for (const holder of holdersOf(service, null)) compareChecks(service, holder, diagnostics);
  }
  return diagnostics.sorted([]);
}

function compareSettings(machines: readonly Machine[], diagnostics: Diagnostics): void {
  const [first, ...others] = machines;
  for (const { name, config } of others) {
    const twin = machines.find((it) => it.config.global.routerId === config.global.routerId)!;
    if (twin.name !== name) {
      diagnostics.warn(null, {
        what: `${twin.name} and ${name} have the same router_id ${config.global.routerId}`,
        instead: 'their mails look alike',
        remedy: 'give each machine its own',
      });
    }
    const { ensemble, site } = config.okapi;
    const expected = first!.config.okapi;
    if (ensemble !== expected.ensemble || site !== expected.site) {
      diagnostics.warn(null, {
        what: `${first!.name} and ${name} name different ensembles or sites`,
        instead: 'each may hold every address, unless the ensembles are the same',
        remedy: 'write the same @okapi ensemble and @okapi site on all machines',
      });
    }
  }
}

function reportAlone({ addresses, candidates }: Service, diagnostics: Diagnostics): void {
  const { machine, instance } = candidates[0]!;
  const subject = addresses.length === 0 ? instance.name : addresses.join(', ');
  const place = instance.addresses.find(({ ip }) => ip === addresses[0])?.place ?? instance.place;
  diagnostics.warn(place, {
    what: `only ${machine.name} has ${subject}`,
    instead: `nobody holds ${addresses.length > 1 ? 'them' : 'it'} if ${machine.name} fails`,
    remedy: 'add it on another machine',
  });
}

function compareCandidates(first: Candidate, other: Candidate, diagnostics: Diagnostics): void {
  const names = `${first.machine.name} and ${other.machine.name}`;
  const [a, b] = [first.instance, other.instance];
  const warn = (word: string, text: DiagnosticText): void =>
    diagnostics.warn(b.places.get(word) ?? b.place, text);
  const BOTH_MASTERS = 'lets both machines hold the address';
  if (a.virtualRouterId !== b.virtualRouterId) {
    warn('virtual_router_id', {
      what: `${names} have different virtual_router_id for ${b.name}`,
      instead:
        b.addresses.length > 0
          ? 'they share the addresses all the same'
          : 'without an address, each can be MASTER',
      keepalived: BOTH_MASTERS,
      remedy: `write virtual_router_id ${a.virtualRouterId} on both`,
    });
  }
  if (a.password !== b.password) {
    warn('authentication', {
      what: `${names} have different passwords for ${b.name}`,
      instead: 'the one that starts later never holds the address',
      keepalived: BOTH_MASTERS,
      remedy: 'write the same auth_pass on both',
    });
  }
  if (a.advertIntervalMs !== b.advertIntervalMs) {
    warn('advert_int', {
      what: `${names} have different advert_int for ${b.name}`,
      instead: 'each lease is as long as its holder says',
      keepalived: BOTH_MASTERS,
      remedy: `write advert_int ${a.advertIntervalMs / 1000} on both`,
    });
  }
  for (const address of b.addresses) {
    const twin = a.addresses.find(({ ip }) => ip === address.ip);
    if (twin === undefined || twin.prefixLength === address.prefixLength) continue;
    diagnostics.warn(address.place, {
      what: `${names} have different prefix lengths for ${address.ip}`,
      instead: 'each takes its own',
      remedy: `write ${address.ip}/${twin.prefixLength} on both`,
    });
  }
  comparePeers(first, other, diagnostics);
  comparePeers(other, first, diagnostics);
}

function comparePeers(asking: Candidate, asked: Candidate, diagnostics: Diagnostics): void {
  const { unicastPeers, places, place } = asking.instance;
  const ip = asked.instance.unicastSourceIp;
  if (unicastPeers.length === 0 || ip === null || unicastPeers.includes(ip)) return;
  diagnostics.warn(places.get('unicast_peer') ?? place, {
    what: `unicast_peer of ${asking.machine.name} lacks ${ip}, which is ${asked.machine.name}`,
    instead: 'ask_peers does not ask it',
    keepalived: 'lets both machines hold the address',
    remedy: `add ${ip}`,
  });
}

function comparePriorities(service: Service, diagnostics: Diagnostics): void {
  const holders = holdersOf(service, null);
  if (holders.length < 2) return;
  const { instance } = holders[1]!;
  const names = holders.map(({ machine }) => machine.name).join(' and ');
  diagnostics.warn(instance.places.get('priority') ?? instance.place, {
    what: `${names} have the same priority ${instance.priority} for ${instance.name}`,
    instead: 'the one that asks first holds the address',
    keepalived: 'prefers the higher address of the machines',
    remedy: 'give each machine its own priority',
  });
}

/** Reports checks whose failure does not move the address, here or in keepalived. */
function compareChecks(service: Service, holder: Candidate, diagnostics: Diagnostics): void {
  const others = service.candidates.filter((it) => it !== holder);
  if (others.length === 0) return;
  for (const check of checksOf(holder)) {
    if (check.weight === 0) continue;
    const failure = { kind: 'check', check, machine: holder.machine.name } as const;
    const own = priorityOf(holder, failure);
    const best = others.reduce((a, b) => (rank(b) > rank(a) ? b : a));
    if (own !== null && own >= rank(best)) {
      const gap = own - rank(best) + Math.abs(check.weight) + 1;
      diagnostics.warn(check.place, {
        what: `${check.name} has too little weight: if it fails, ${holder.machine.name} keeps priority ${own}, and ${best.machine.name} has ${rank(best)}`,
        instead: 'a failure of the check moves nothing',
        remedy: `write a weight of at least ${gap} points, or none`,
      });
    } else if (best.instance.nopreempt) {
      diagnostics.note(check.place, {
        what: `${check.name} has a weight, and ${best.machine.name} has nopreempt`,
        instead: `${best.machine.name} takes the address if the check fails`,
        keepalived: 'never moves the address because of a weight',
      });
    }
  }
}

function rank(candidate: Candidate): number {
  return priorityOf(candidate, null) ?? 0;
}
