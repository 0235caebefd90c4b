/** Kinds of the records between the main thread and a socket thread; `id` names the connection. */
export const RecordKind = {
  /** Both directions: bytes of the client, or for it. */
  DATA: 1,
  /** Both directions: a socket thread returns it after what clients have sent until it arrives. */
  MARK: 15,

  // From a socket thread.
  /** A client has connected: see `encodePeer`. */
  OPENED: 2,
  /** Bytes left for the client: their number as int32. */
  SENT: 3,
  /** The client has closed its side. */
  ENDED: 4,
  /** The socket is closed. Nothing follows. */
  CLOSED: 5,
  /** Reads that the thread has answered itself: see `encodeReads`. */
  READS: 12,
  /** Asks whether the client may read znodes with an ACL: see ReadGrants. */
  MAY_READ: 20,

  // From the main thread: the methods of Transport.
  PAUSE: 6,
  RESUME: 7,
  END: 8,
  DESTROY: 9,
  /** Like DATA, and the thread keeps the bytes for other clients: see KeptWriteIndex. */
  KEPT_DATA: 24,
  /** Like DATA, with the bytes of a KEPT_DATA: its slot as int32. */
  SAME_DATA: 25,
  FORGET_DATA: 26,
  /** Bytes of the client were received, and more are wanted: their number as int32. */
  TAKEN: 23,
  /** Further bytes for the client wait on the main thread, until CAUGHT_UP. */
  BEHIND: 13,
  CAUGHT_UP: 14,
  /** Answer reads until a time: see `encodeDeadline`. */
  READ_UNTIL: 16,
  /** Returns the content of a MAY_READ if the client may. A refusal has no record. */
  READ_GRANTED: 21,
  /** Follows CLOSED: no further record has this id, so another connection can get it. */
  RELEASE: 22,
  /** Accept no more connections on the listening socket `id`. */
  STOP_LISTENING: 10,
  /** Report when everything before this record was done. */
  FINISH: 11,
} as const;

/**
 * Largest number of bytes of one connection that a socket thread has not sent yet: the longest
 * record, and the small window.
 */
export const WINDOW_BYTES: number = 272 * 1024;

/**
 * Number of passed bytes of one client without a TAKEN above which its socket is not read. A PAUSE
 * alone would come too late: each client could fill the whole ring before it.
 */
export const INPUT_WINDOW_BYTES: number = 96 * 1024;

/**
 * The part of each window that any connection may use. Output within it counts as sent, as that in
 * the buffers of the operating system does. SENT and TAKEN are due at half of it.
 */
export const SMALL_WINDOW_BYTES: number = 16 * 1024;

/** Returns the content of a SENT, TAKEN or SAME_DATA. */
export function encodeCount(bytes: number): Buffer {
  const count = Buffer.alloc(4);
  count.writeInt32LE(bytes);
  return count;
}
