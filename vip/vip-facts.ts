import type { ServiceReport } from './balancer/service-report.ts';
import type { CheckChange } from './checks/checks.ts';
import type { KernelFault } from './kernel/kernel-health.ts';
import type { LeaseState } from './lease/lease-events.ts';

/** State of an agent, for metrics. */
export type VipFacts = {
  readonly units: readonly UnitFacts[];
  /** Checks that have a result. */
  readonly checks: readonly Pick<CheckChange, 'kind' | 'name' | 'reading'>[];
  readonly virtualServers: readonly ServiceReport[];
};

export type UnitFacts = {
  /** Names of its instances. */
  readonly instances: readonly string[];
  /** Null before the first one. */
  readonly state: LeaseState['state'] | null;
  readonly epoch: number;
  /** Time of the last change of the state in ms since 1970; 0 before the first one. */
  readonly changedAtMs: number;
  /** 0 while a check or the kernel takes it out of service. */
  readonly priority: number;
  readonly problemCount: number;
  /** What the kernel refuses; null if it works. */
  readonly kernelFault: KernelFault['cause'] | null;
  /** Number of changes to each state since the start. */
  readonly changeCounts: ReadonlyMap<LeaseState['state'], number>;
};
