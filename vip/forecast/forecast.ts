import type { Tracker } from '../config/model.ts';
import {
  type Candidate,
  type Failure,
  findServices,
  holdersOf,
  type Machine,
  priorityOf,
  type Service,
  trackersOf,
} from './candidates.ts';

/** Who holds addresses in each situation. */
export type Forecast = {
  /** Empty if the instance only runs scripts. */
  readonly addresses: readonly string[];
  readonly instance: string;
  readonly outcomes: readonly Outcome[];
};

export type Outcome = {
  /** Situation, as in `if ka1 fails`. */
  readonly situation: string;
  /** Machines; several if it depends on who asks first, none if the addresses have no holder. */
  readonly holders: readonly string[];
  /** Priority of the holders in this situation; null if there are none. */
  readonly priority: number | null;
  /** What follows, as in `ka1 takes it back after 5 s`; null if that goes without saying. */
  readonly afterwards: string | null;
};

/**
 * Predicts the holder of each address in normal times, if each machine fails, and if each check
 * fails.
 */
export function forecast(machines: readonly Machine[]): readonly Forecast[] {
  return findServices(machines).map((service) => ({
    addresses: service.addresses,
    instance: service.name,
    outcomes: outcomesOf(service),
  }));
}

function outcomesOf(service: Service): readonly Outcome[] {
  const usual = holdersOf(service, null);
  const machineFailures = service.candidates.map(({ machine }): Outcome => {
    const failure = { kind: 'machine', machine: machine.name } as const;
    const isHolder = usual.length === 1 && usual[0]!.machine === machine;
    const afterwards = isHolder && service.candidates.length > 1 ? returnOf(usual[0]!) : null;
    return { ...toOutcome(service, `if ${machine.name} fails`, failure), afterwards };
  });
  return [
    toOutcome(service, 'in normal times', null),
    ...machineFailures,
    ...checkFailures(service, usual),
  ];
}

/** Returns the situations in which a check fails where the address is, and everywhere. */
function checkFailures(service: Service, usual: readonly Candidate[]): readonly Outcome[] {
  const outcomes = new Map<string, Outcome>();
  for (const candidate of usual) {
    for (const check of checksOf(candidate)) {
      const { name } = candidate.machine;
      const what = check.kind === 'interface' ? `${check.name} is down` : `${check.name} fails`;
      const add = (situation: string, machine: string | null): void =>
        void outcomes.set(
          situation,
          toOutcome(service, situation, { kind: 'check', check, machine }),
        );
      add(`if ${what} on ${name}`, name);
      if (service.candidates.length > 1 && check.kind !== 'interface') {
        add(`if ${what} everywhere`, null);
      }
    }
  }
  return [...outcomes.values()];
}

/** Returns the checks of a candidate without the interfaces that carry its addresses. */
export function checksOf(candidate: Candidate): readonly Tracker[] {
  const { instance } = candidate;
  const devices = [instance.interface, ...instance.addresses.map(({ device }) => device)];
  return trackersOf(candidate).filter(
    ({ kind, name }) => kind !== 'interface' || !devices.includes(name),
  );
}

function returnOf({ machine, instance }: Candidate): string | null {
  if (instance.nopreempt) return `stays there when ${machine.name} is back`;
  const { preemptDelayMs } = instance;
  return preemptDelayMs === 0
    ? null
    : `${machine.name} takes it back after ${preemptDelayMs / 1000} s`;
}

function toOutcome(service: Service, situation: string, failure: Failure | null): Outcome {
  const holders = holdersOf(service, failure);
  const priority = holders.length === 0 ? null : priorityOf(holders[0]!, failure);
  const names = holders.map(({ machine }) => machine.name);
  return { situation, holders: names, priority, afterwards: null };
}
