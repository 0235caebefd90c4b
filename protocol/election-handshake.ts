import type { Int64 } from 'jute-ts';
import { readLong, writeLong } from './int64.ts';

/**
 * Address of a server for elections: a host name or an address without brackets, and a TCP port.
 */
export type ElectionEndpoint = { readonly host: string; readonly port: number };

/** First message of a server on a connection to another's election port. */
export type InitialMessage = {
  /** Id of the server; `ANONYMOUS_SID` from an observer without an id. */
  readonly sid: Int64;
  /** Addresses that the server announces; empty before 3.5, and if it announced wildcards only. */
  readonly endpoints: readonly ElectionEndpoint[];
};

/** Result of parsing: a message and its length, an incomplete message, or invalid bytes. */
export type InitialMessageReading =
  | { readonly kind: 'more' }
  | { readonly kind: 'message'; readonly message: InitialMessage; readonly bytes: number }
  | { readonly kind: 'invalid'; readonly reason: string };

/** Id of an observer without an id of its own: Long.MAX_VALUE. */
export const ANONYMOUS_SID: Int64 = { hi: 0x7fff_ffff, lo: -1 };

/** Since 3.5, and still sent by Apache's server unless it has several addresses: one endpoint. */
const PROTOCOL_V1 = -65_536;
/** Since 3.6: endpoints joined by `|`. */
const PROTOCOL_V2 = -65_535;
/** Limit of Apache's server, and of this one. */
const MAX_ENDPOINTS_BYTES = 2048;
const HEADER_BYTES = 20;

/**
 * Parses the initial message from the bytes received so far.
 *
 *   initialMessage = long sid                                        before 3.5; not negative
 *                  | long version, long sid, int length, endpoints   -65536, -65535
 *   endpoints      = host:port | [IPv6]:port, joined by | in version -65535
 *
 * Wildcard addresses are left out. Invalid bytes close the connection.
 */
export function readInitialMessage(received: Buffer): InitialMessageReading {
  if (received.length < 8) return { kind: 'more' };
  const first = readLong(received, 0);
  if (first.hi >= 0) return { kind: 'message', message: { sid: first, endpoints: [] }, bytes: 8 };
  const version = first.hi === -1 ? first.lo : 0;
  if (version !== PROTOCOL_V1 && version !== PROTOCOL_V2) {
    return invalid('unknown protocol version');
  }
  if (received.length < HEADER_BYTES) return { kind: 'more' };
  const length = received.readInt32BE(16);
  if (length <= 0 || length > MAX_ENDPOINTS_BYTES) {
    return invalid(`its addresses have ${length} bytes; 1 to ${MAX_ENDPOINTS_BYTES} are valid`);
  }
  const bytes = HEADER_BYTES + length;
  if (received.length < bytes) return { kind: 'more' };
  const text = received.toString('utf8', HEADER_BYTES, bytes);
  const endpoints: ElectionEndpoint[] = [];
  for (const part of version === PROTOCOL_V2 ? text.split('|') : [text]) {
    const endpoint = parseEndpoint(part);
    if (endpoint === undefined) return invalid(`${JSON.stringify(part)} is not host:port`);
    if (!isWildcard(endpoint.host)) endpoints.push(endpoint);
  }
  return { kind: 'message', message: { sid: readLong(received, 8), endpoints }, bytes };
}

/**
 * Encodes the initial message of a server. One endpoint is sent in the form that 3.5 understands,
 * several in that of 3.6.
 */
export function encodeInitialMessage(message: InitialMessage): Buffer {
  const text = message.endpoints.map(formatEndpoint).join('|');
  const length = Buffer.byteLength(text);
  if (length === 0 || length > MAX_ENDPOINTS_BYTES) {
    throw new RangeError(
      `the election addresses of a server have ${length} bytes; 1 to 2048 are valid`,
    );
  }
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + length);
  writeLong(bytes, 0, { hi: -1, lo: message.endpoints.length > 1 ? PROTOCOL_V2 : PROTOCOL_V1 });
  writeLong(bytes, 8, message.sid);
  bytes.writeInt32BE(length, 16);
  bytes.write(text, HEADER_BYTES);
  return bytes;
}

/** Returns `host:port`, with brackets around an IPv6 address. */
export function formatEndpoint({ host, port }: ElectionEndpoint): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

function parseEndpoint(text: string): ElectionEndpoint | undefined {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  return host === undefined || port > 65_535 ? undefined : { host, port };
}

/** Whether an address stands for all interfaces. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || /^0*:[0:]*$/.test(host);
}

function invalid(reason: string): InitialMessageReading {
  return { kind: 'invalid', reason };
}
