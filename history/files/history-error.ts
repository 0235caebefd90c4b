import type { Gap, Point } from '../../storage/history-types.ts';

export type HistoryProblem =
  /** `from` is the oldest known state; null if there is none. */
  | { readonly code: 'BEFORE_REACH'; readonly from: Point | null }
  /** The moment is in the gap, or after it and before the next snapshot, at `next`. */
  | { readonly code: 'IN_GAP'; readonly gap: Gap; readonly next: Point | null }
  /** The moment is in the future, or after the end of a backup. */
  | { readonly code: 'AFTER_REACH'; readonly to: Point }
  /** A clock was wrong. `choices` are some of the `count` states that the time can mean. */
  | {
      readonly code: 'AMBIGUOUS_TIME';
      readonly choices: readonly (Point & { readonly next: Point | null })[];
      readonly count: number;
    }
  /** A file was purged or replaced meanwhile. A history that is opened again can answer. */
  | { readonly code: 'FILES_CHANGED'; readonly file: string };

/** The files cannot answer a question about the history. */
export class HistoryError extends Error {
  override readonly name: string = 'HistoryError';
  readonly problem: HistoryProblem;
  /** What has failed, and why. */
  readonly reason: string;
  readonly remedy: string;

  constructor(problem: HistoryProblem, reason: string, remedy: string) {
    super(`${reason}; ${remedy}`);
    this.reason = reason;
    this.remedy = remedy;
    this.problem = problem;
  }
}
