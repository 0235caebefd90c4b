import type { MonotonicClock } from '../../../lib/clock.ts';
import type { ConnectionCheck, HealthCheck, MiscCheck } from '../../config/model.ts';
import { endText, isGoodCheck, type ProgramEnd, type Programs } from '../../programs.ts';
import { COSTS, type Pacer } from '../pacer.ts';

/** What an attempt of a health check has found. */
export type Finding = {
  readonly isGood: boolean;
  /** Description of the result. */
  readonly detail: string;
  /** Weight that the server asks for; null if it leaves it to the configuration. */
  readonly weight: number | null;
};

/** Connects to real servers. */
export interface Prober {
  /** Makes one attempt. Resolves always, and within the time limits of the check. */
  probe(check: ConnectionCheck, clock: MonotonicClock): Promise<Finding>;
}

export type ProbePorts = {
  readonly prober: Prober;
  readonly programs: Programs;
  readonly clock: Pacer;
};

/** Returns what the start of an attempt costs a {@link Pacer}. */
export function costOf(check: HealthCheck): number {
  if (check.kind === 'misc') return COSTS.program;
  return check.kind === 'http' && check.isTls ? COSTS.tlsConnection : COSTS.connection;
}

/** Makes one attempt of a health check. `onEnd` comes later, never from within the call. */
export function attempt(
  check: HealthCheck,
  { prober, programs, clock }: ProbePorts,
  onEnd: (finding: Finding) => void,
): void {
  if (check.kind !== 'misc') {
    void prober.probe(check, clock).then(onEnd);
    return;
  }
  const { command, timeoutMs } = check;
  programs.run(command, { timeoutMs }, (end) => onEnd(findingOf(check, end)));
}

/** With `misc_dynamic`, the exit status of a good server is its weight plus 2. */
function findingOf({ isDynamic }: MiscCheck, end: ProgramEnd): Finding {
  const detail = endText(end);
  if (isDynamic && end.kind === 'exit' && end.status >= 2) {
    return { isGood: true, detail, weight: end.status - 2 };
  }
  return { isGood: isGoodCheck(end), detail, weight: null };
}
