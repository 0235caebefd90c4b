/** What the soak checks. docs/internals/testing.md describes each name. */
export type Check =
  | 'Frame'
  | 'ReplyOrder'
  | 'ZxidOrder'
  | 'ErrorCode'
  | 'Value'
  | 'Stat'
  | 'Listing'
  | 'Watch'
  | 'UniqueNumber'
  | 'LockExclusion'
  | 'QueueDelivery'
  | 'KeeperModel'
  | 'Probe'
  | 'Progress'
  | 'SessionsFirst'
  | 'Backpressure'
  | 'OpenFiles'
  | 'AtRest'
  | 'Memory'
  | 'Stop'
  | 'Process'
  | 'Log';

/** A check has failed. */
export class Violation extends Error {
  readonly check: Check;

  constructor(check: Check, message: string) {
    super(message);
    this.check = check;
  }
}

/**
 * Returns an error as a violation that says where it happened. Any other error is one that an
 * application does not expect.
 */
export function violationAt(place: string, error: unknown): Violation {
  if (error instanceof Violation) return new Violation(error.check, `${place}: ${error.message}`);
  return new Violation('ErrorCode', `${place}: ${error instanceof Error ? error.stack : error}`);
}
