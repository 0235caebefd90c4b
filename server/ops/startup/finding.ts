/** An error needs a fix, a warning needs attention, and a note is for information. */
export type Severity = 'error' | 'warning' | 'note';

/** A fact about a server that is found before its start. */
export type Finding = {
  readonly severity: Severity;
  /** Subject in one or two words. */
  readonly topic: string;
  /** Description, with its place. */
  readonly what: string;
  /** What to do; null if `what` contains it, or nothing is necessary. */
  readonly remedy: string | null;
  /** Whether it prevents the start. */
  readonly preventsStart: boolean;
  /** Whether it can disappear soon, so that a start retries. */
  readonly mayPass: boolean;
  /** Least number of retries, regardless of `electionPortBindRetry`. */
  readonly minRetryCount: number;
};

/** Makes a finding that prevents the start. */
export function prevents(
  topic: string,
  what: string,
  remedy: string | null,
  options: Partial<Pick<Finding, 'mayPass' | 'minRetryCount'>> = {},
): Finding {
  const { mayPass = false, minRetryCount = 0 } = options;
  return { severity: 'error', topic, what, remedy, preventsStart: true, mayPass, minRetryCount };
}

/** Makes a finding that does not prevent the start. */
export function finding(
  severity: Severity,
  topic: string,
  what: string,
  remedy: string | null,
): Finding {
  return { severity, topic, what, remedy, preventsStart: false, mayPass: false, minRetryCount: 0 };
}

/** Returns a finding as one line, with its remedy. */
export function findingText({ what, remedy }: Finding): string {
  return remedy === null ? what : `${what}; ${remedy}`;
}
