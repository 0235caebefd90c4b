/**
 * First four bytes of HTTP requests. As the length of a frame, each would be above the longest
 * frame that a server accepts, and none is a four-letter word.
 */
const METHODS: readonly string[] = ['GET ', 'HEAD', 'POST', 'PUT ', 'DELE', 'OPTI', 'PATC', 'TRAC'];

const CAPITAL_A = 0x41;

/**
 * Returns whether a connection whose first bytes are `bytes` speaks HTTP; undefined if there are
 * too few bytes to tell.
 */
export function speaksHttp(bytes: Buffer): boolean | undefined {
  // Nearly all connections are clients, whose first byte is 0 or a small letter.
  const first = bytes[0] ?? CAPITAL_A;
  if (first < CAPITAL_A) return false;
  const start = bytes.toString('latin1', 0, 4);
  if (start.length === 4) return METHODS.includes(start);
  return METHODS.some((method) => method.startsWith(start)) ? undefined : false;
}
