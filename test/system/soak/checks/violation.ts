/** What the soak checks. */
export type Check =
  /** Replies are well-formed. */
  | 'Frame'
  /** Replies are in the order of their requests. */
  | 'ReplyOrder'
  /** Their zxids never decrease. Only clients that parse the wire protocol themselves check it. */
  | 'ZxidOrder'
  /** Every error is one that the application expects. */
  | 'ErrorCode'
  /** Length and bytes match those derived from a checksum of path and version. */
  | 'Value'
  /** Its fields fit each other, the value, the zxid of the reply, and the client's previous Stat. */
  | 'Stat'
  /** It has only names that existed, each once. For most parents, the Stat determines which. */
  | 'Listing'
  /** No read shows a change before its event, and a cache is complete after a sync. */
  | 'Watch'
  /** No number is issued twice. */
  | 'UniqueNumber'
  /** A lock has one holder. */
  | 'LockExclusion'
  /** No item is lost or duplicated. */
  | 'QueueDelivery'
  /** Replies and events of ClickHouse Keeper's requests are those of their model. */
  | 'KeeperModel'
  /** Every reply to a probe is an expected one. */
  | 'Probe'
  /**
   * Each workload completes a round within two minutes after each incident, and each server a
   * pass of constant compaction.
   */
  | 'Progress'
  /**
   * In a flood, a dead client loses its lock, and no three requests in a row wait behind 4,000
   * new connections each.
   */
  | 'SessionsFirst'
  /**
   * In a burst, no write fails, no other client is disconnected, and no member loses its role. A
   * burst has three attempts.
   */
  | 'Backpressure'
  /** At the end, the file descriptors are back at their baseline. */
  | 'OpenFiles'
  /** At the end, sessions, connections, ephemerals, watches and requests are at their baseline. */
  | 'AtRest'
  /**
   * From 20 minutes, the lowest minute of the last quarter is at most 25 % above the median of
   * the second. From 40, its median is also at most 10 % above the highest of the first half.
   */
  | 'Memory'
  /** Each server shuts down gracefully on SIGTERM, with exit code 0. */
  | 'Stop'
  /** No server exits unexpectedly. */
  | 'Process'
  /** No server logs an error. */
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
