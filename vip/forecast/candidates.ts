import { effectivePriority, type Reading } from '../config/effective-priority.ts';
import type { Tracker, VipConfig, VrrpInstance } from '../config/model.ts';
import { leaseUnitsOf } from '../lease-unit.ts';

/** A machine with its configuration. */
export type Machine = { readonly name: string; readonly config: VipConfig };

/** An instance of a machine that can hold certain addresses. */
export type Candidate = { readonly machine: Machine; readonly instance: VrrpInstance };

/** Addresses that the same instances hold together. */
export type Service = {
  /** Empty if the instances only run scripts. */
  readonly addresses: readonly string[];
  /** Name of the first machine's instance. */
  readonly name: string;
  readonly candidates: readonly Candidate[];
};

/** What has failed: a machine, or a check on one machine or on all (`machine` null). */
export type Failure =
  | { readonly kind: 'machine'; readonly machine: string }
  | { readonly kind: 'check'; readonly check: Tracker; readonly machine: string | null };

/** Returns the addresses of all machines with the instances that can hold them. */
export function findServices(machines: readonly Machine[]): readonly Service[] {
  /** Candidates by address, or by the name of an instance without addresses. */
  const candidates = new Map<string, Candidate[]>();
  const isAddress = new Set<string>();
  for (const machine of machines) {
    const units = leaseUnitsOf(machine.config);
    for (const instance of machine.config.instances) {
      const { nodes } = units.find(({ instances }) => instances.includes(instance))!;
      // The same link-local address on two links is two addresses.
      const named = instance.addresses.map(
        ({ ip }) => nodes.find((it) => it.startsWith(`${ip}%`)) ?? ip,
      );
      const ips = [...new Set(named)];
      for (const ip of ips) isAddress.add(ip);
      for (const key of ips.length === 0 ? [instance.name] : ips) {
        candidates.set(key, [...(candidates.get(key) ?? []), { machine, instance }]);
      }
    }
  }
  const services = new Map<string, Service & { readonly addresses: string[] }>();
  for (const [key, those] of candidates) {
    const names = those.map(({ machine, instance }) => `${machine.name}/${instance.name}`).join();
    const name = those[0]!.instance.name;
    const service = services.get(names) ?? { addresses: [], name, candidates: those };
    if (isAddress.has(key)) service.addresses.push(key);
    services.set(names, service);
  }
  return [...services.values()];
}

/** Returns the trackers that concern a candidate: its own, and those of its group. */
export function trackersOf({ machine, instance }: Candidate): readonly Tracker[] {
  const group = machine.config.syncGroups.find(({ members }) => members.includes(instance.name));
  return [...instance.trackers, ...(group?.trackers ?? [])];
}

/** Returns the priority of a candidate; null if it does not take part. */
export function priorityOf(candidate: Candidate, failure: Failure | null): number | null {
  const { machine, instance } = candidate;
  if (failure?.kind === 'machine' && failure.machine === machine.name) return null;
  const readingOf = (tracker: Tracker): Reading => {
    const isBad =
      failure?.kind === 'check' &&
      failure.check.kind === tracker.kind &&
      failure.check.name === tracker.name &&
      (failure.machine ?? machine.name) === machine.name;
    return tracker.kind === 'file' ? Number(isBad) : !isBad;
  };
  const own = { priority: instance.priority, trackers: trackersOf(candidate) };
  const group = machine.config.syncGroups.find(({ members }) => members.includes(instance.name));
  // The members of a group change their state together.
  const isInService = machine.config.instances
    .filter(({ name }) => group?.members.includes(name))
    .every((member) => effectivePriority(member, readingOf) !== null);
  return isInService ? effectivePriority(own, readingOf) : null;
}

/**
 * Returns the candidates that hold a service: one, several if their priorities are equal and decide
 * nothing, or none.
 */
export function holdersOf(service: Service, failure: Failure | null): readonly Candidate[] {
  const ranked = service.candidates.flatMap((candidate) => {
    const priority = priorityOf(candidate, failure);
    return priority === null ? [] : [{ candidate, priority }];
  });
  const highest = Math.max(...ranked.map(({ priority }) => priority));
  const first = ranked.filter(({ priority }) => priority === highest);
  const masters = first.filter(({ candidate }) => candidate.instance.startsAsMaster);
  return (masters.length === 1 ? masters : first).map(({ candidate }) => candidate);
}
