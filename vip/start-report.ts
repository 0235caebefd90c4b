import type { LeaseState } from './lease/lease-events.ts';

/** What decides whether an instance or a sync group has started. */
export type UnitStart = {
  readonly name: string;
  /** Addresses; for an instance without addresses, its name. */
  readonly nodes: readonly string[];
  readonly leaseMs: number;
  /** Upper limit in ms of the startup delay, in which the unit takes nothing. */
  readonly delayMs: number;
  /** Null before the first state. */
  readonly state: LeaseState['state'] | null;
  /** Whether the kernel refuses the fence or an address. */
  readonly hasKernelFault: boolean;
  /** Whether a check without weight has failed. */
  readonly hasFailedCheck: boolean;
  /** Whether a machine without a lease, such as one with keepalived, answers for an address. */
  readonly hasConflict: boolean;
  /** What keeps the unit from its work; null if nothing does. */
  readonly problem: string | null;
};

/** Whether an agent does keepalived's job, for `okapi vip install`. */
export type StartReport = {
  readonly outcome: 'pending' | 'started' | 'failed';
  /** A line for each unit with this outcome. */
  readonly lines: readonly string[];
  /** Time in ms that the leases may need before an address is taken. */
  readonly neededMs: number;
};

/** The first start waits for one lease time, and a low priority for less than one more. */
const NEEDED_LEASE_COUNT = 3;

/**
 * Judges the start of an agent. BACKUP alone proves nothing: it is also the state of an agent that
 * cannot reach its ensemble.
 *
 * @param holders other machines that hold a lease, by address
 */
export function reportStart(
  units: readonly UnitStart[],
  holders: ReadonlyMap<string, string>,
): StartReport {
  const judged = units.map((unit) => ({ name: unit.name, ...judge(unit, holders) }));
  const outcome =
    (['failed', 'pending'] as const).find((it) => judged.some(({ outcome }) => outcome === it)) ??
    'started';
  return {
    outcome,
    lines: judged.filter((it) => it.outcome === outcome).map((it) => `${it.name}: ${it.text}`),
    neededMs: Math.max(0, ...units.map((it) => it.delayMs + NEEDED_LEASE_COUNT * it.leaseMs)),
  };
}

function judge(
  { nodes, state, hasKernelFault, hasFailedCheck, hasConflict, problem }: UnitStart,
  holders: ReadonlyMap<string, string>,
): { readonly outcome: StartReport['outcome']; readonly text: string } {
  const detail = problem === null ? '' : `; ${problem}`;
  if (hasKernelFault) return { outcome: 'failed', text: `FAULT${detail}` };
  switch (state) {
    case 'master':
      return { outcome: 'started', text: `MASTER${detail}` };
    case 'fault':
      return hasFailedCheck
        ? { outcome: 'started', text: `FAULT, because a check has failed${detail}` }
        : { outcome: 'pending', text: `FAULT${detail}` };
    case 'backup': {
      if (hasConflict) return { outcome: 'started', text: `BACKUP${detail}` };
      const holder = holders.get(nodes[0]!);
      return holder === undefined || problem !== null
        ? { outcome: 'pending', text: `BACKUP${detail || ', and no machine holds the lease'}` }
        : { outcome: 'started', text: `BACKUP; ${holder} holds the lease` };
    }
    case 'stopped':
    case null:
      return { outcome: 'pending', text: `no state${detail}` };
  }
}
