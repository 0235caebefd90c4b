/**
 * A deadline on its way between threads. `performance.now` may have another origin in each thread,
 * so the record has the time of `process.hrtime`, which is the same in all.
 */

/** Returns the record for a time of `performance.now` in this thread, which may be infinite. */
export function encodeDeadline(atMs: number): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  // The order of the two clocks makes a pause between them shorten the deadline, here and below.
  bytes.writeDoubleBE(processMs() + (atMs - performance.now()));
  return bytes;
}

/** Returns the deadline in a record as a time of `performance.now` in this thread. */
export function decodeDeadline(bytes: Buffer): number {
  return performance.now() + (bytes.readDoubleBE() - processMs());
}

function processMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
