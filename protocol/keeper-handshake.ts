/**
 * The first message of a ClickHouse that asks for an extension. Flags follow its version, and the
 * length of the frame does not count them (ZooKeeperImpl.cpp of ClickHouse):
 *
 *   45:int 11:int compression:boolean                   rest of a ConnectRequest
 *   45:int 12:int wideXids:boolean compression:boolean  rest of a ConnectRequest
 *
 * Version 10 asks for compression alone, and is an ordinary ConnectRequest. If the response has
 * version 0, the client connects again without compression.
 */
import type { FrameReader } from './framing.ts';

/** Version of a request, and of its response, after which xids have eight bytes. */
export const WIDE_XIDS_VERSION = 11;
/** Version of a request after which a trace context follows each frame. */
const TRACING_VERSION = 12;

/** Length of the ConnectRequest of ClickHouse. */
const REQUEST_BYTES = 45;
const INT_BYTES = 4;

/** An extended handshake. `request` is an ordinary ConnectRequest, without the flags. */
export type ExtendedHandshake = {
  readonly extension: 'wideXids' | 'compression' | 'tracing';
  readonly request: Buffer;
};

/**
 * Takes an extended handshake from the first bytes of a connection. Returns 'more' if it is not
 * complete yet, and null if the bytes do not begin one.
 */
export function takeExtendedHandshake(frames: FrameReader): ExtendedHandshake | 'more' | null {
  if (frames.peekInt() !== REQUEST_BYTES) return null;
  const version = frames.peek(INT_BYTES, INT_BYTES)?.readInt32BE();
  if (version !== WIDE_XIDS_VERSION && version !== TRACING_VERSION) return null;
  const flagBytes = version === TRACING_VERSION ? 2 : 1;
  const bytes = frames.peek(INT_BYTES, REQUEST_BYTES + flagBytes);
  if (bytes === undefined) return 'more';
  const rest = bytes.subarray(INT_BYTES + flagBytes);
  const request = Buffer.concat([bytes.subarray(0, INT_BYTES), rest]);
  const compresses = bytes[INT_BYTES] !== 0;
  frames.skip(INT_BYTES + bytes.length);
  if (version === TRACING_VERSION) return { extension: 'tracing', request };
  return { extension: compresses ? 'compression' : 'wideXids', request };
}
