import type { LeaseOutput, LeaseProblem, LeaseState } from './lease-events.ts';

/** Reports states and problems of an instance, each only when it changes. */
export class LeaseReports {
  #state: LeaseState['state'] | null = null;
  #problem: LeaseProblem | null = null;
  /** Reason for the next change, as text. */
  why = 'start';
  /** Name of the holder before this machine; '' if there was none. */
  previous = '';
  /** Whether the addresses were lost, not handed over. */
  isLate = false;

  /** Null before the first report. */
  get state(): LeaseState['state'] | null {
    return this.#state;
  }

  /** @param epoch latest one that this machine knows */
  reportState(state: LeaseState['state'], epoch: number, out: LeaseOutput[]): void {
    if (state === this.#state) return;
    this.#state = state;
    if (state !== 'master') out.push({ kind: 'removeAddresses' });
    const late = this.isLate && state !== 'master' ? ({ isLate: true } as const) : {};
    this.isLate = false;
    out.push({ kind: 'state', state, epoch, previous: this.previous, why: this.why, ...late });
  }

  reportProblem(problem: LeaseProblem | null, out: LeaseOutput[]): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    out.push({ kind: 'problem', problem });
  }
}
