/**
 * Amounts of work after which a server lets other events run. A turn is one pass of the event loop.
 * Most budgets take a few ms; `npm run bench -- steps` measures the longest pauses.
 *
 * Lower layers have their own budgets: `OPS_PER_STEP` in protocol/multi-codec.ts for the operations
 * of a multi, and storage/time-slices.ts for checkpoints and snapshots.
 */
export const TurnBudget = {
  // -- input --------------------------------------------------------------------------------------

  /**
   * Requests of one client, and their bytes, after which the other clients are served. Smaller
   * shares cost throughput, because each share has its own writes to the socket and the log.
   */
  SHARE_REQUESTS: 100,
  SHARE_BYTES: 32_768,
  /** Requests in a share of a greedy client, and for how long after another's single request. */
  SMALL_SHARE_REQUESTS: 8,
  CONTENDED_MS: 5,
  /** Input of a client that never waits for its first share, and the time for longer input. */
  SHORT_INPUT_BYTES: 2048,
  LONG_INPUT_MS: 5,
  /** Reads from sockets in a turn, and their time: one read can set thousands of watches. */
  INPUTS: 256,
  INPUT_MS: 10,
  /** Connections that are accepted in a burst while all input waits, and the time of a burst. */
  BURST_CONNECTIONS: 32,
  BURST_MS: 20,
  /** Bytes that a thread takes from the ring of another thread in a turn. */
  RING_BYTES: 65_536,
  /** Bytes of replies to one input after which a socket thread passes the other reads on. */
  THREAD_REPLY_BYTES: 1_048_576,

  // -- output -------------------------------------------------------------------------------------

  /** Time after which output is sent although the turn has not ended. */
  OUTPUT_DELAY_MS: 5,
  /** Bytes of long replies that are written in a turn. The last one can exceed them. */
  LONG_REPLY_BYTES: 4_194_304,
  /** Connections that get their watch events in a turn. */
  WATCHERS: 256,
  /** Bytes of a snapshot that are sent to a learner in a turn. */
  SNAPSHOT_BYTES: 262_144,

  // -- lists of ClickHouse ------------------------------------------------------------------------

  /** Visits of nodes in a step of one list, and in the steps of all lists in a turn. */
  LIST_STEP_NODES: 8000,
  LIST_TURN_NODES: 16_000,
  /** Children above which getChildren takes steps, too. */
  LONG_LIST_CHILDREN: 50_000,
  /** Visits with which a list is answered at once, even if the turn has none left. */
  SHORT_LIST_NODES: 200,
  /** Cost of one read of a multiRead, in visits. */
  LIST_PART_NODES: 8,

  // -- long writes --------------------------------------------------------------------------------

  /** Size of the body of a multi from which on the multi is prepared in steps. */
  LARGE_MULTI_BYTES: 32_768,
  /** Number of ephemeral nodes from which on the end of their session is prepared in steps. */
  LONG_SESSION_EPHEMERALS: 2000,
  /** Nodes that a recursive remove can visit and still be prepared in the turn of its request. */
  SHORT_REMOVAL: 16,
  /** Nodes of a multi whose digests are computed in a step. */
  DIGESTS: 5000,
  /** Operations of a multi above which a leader commits nothing else in the same turn. */
  APPLIED_OPS: 500,
  /** Length of a transaction above which the members expect each other to stall for it. */
  STALLING_TXN_BYTES: 2_097_152,
  /** The same for the ephemeral nodes of a session that ends, whose transaction can be short. */
  STALLING_EPHEMERALS: 30_000,
  /** Operations of an applied multi that are recorded in a turn, for metrics or `/blame`. */
  RECORDED_OPS: 2000,

  // -- clients that leave -------------------------------------------------------------------------

  /** Ends of connections in a turn, and their time. Most of their work follows in events. */
  SOCKET_ENDS: { cost: 64, ms: 1 },
  /** Silent connections that are closed in a turn. */
  IDLE_CONNECTIONS: 2000,
  /** Watches of closed connections that are removed in a turn. */
  REMOVED_WATCHES: { cost: 10_000 },
  /** Ephemeral nodes of the expired sessions that are closed in a turn. */
  EXPIRED_EPHEMERALS: { cost: 1000 },
  /** Cost of an expired session itself, in ephemeral nodes. */
  EXPIRED_SESSION_COST: 2,
} as const;
