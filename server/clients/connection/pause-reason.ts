/** Reasons for which a connection is not read, as bits. It is read while no bit is set. */
export const PauseReason = {
  /** The session is being opened, or has pending writes of an earlier connection. */
  SESSION: 1,
  /** Too many requests are in the pipeline. */
  OUTSTANDING: 2,
  /** The client does not read its replies. */
  BACKLOG: 4,
  /** The connection is about to close. */
  CLOSING: 8,
  /** The request throttle has paused the connection. */
  THROTTLED: 16,
  /** The leader of the ensemble is about to change. */
  DEFERRED: 32,
  /** Its input waits in the ready queue; see ShareScheduler. */
  SHARE: 64,
  /** A reply takes several turns. */
  STREAMED_REPLY: 128,
  /** A long request or reply waits for memory; see MemoryBudget. */
  BUDGET: 256,
  /** Too many bytes wait for their commit; see ByteWindow. */
  WINDOW: 512,
  /** Its deep pipeline of writes yields to other writers; see FloodControl. */
  ROUND: 1024,
} as const;
