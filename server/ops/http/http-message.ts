/** One HTTP request, without the connection. */
export type HttpRequest = {
  /** `GET`, `POST` and so on. A HEAD request arrives as GET. */
  readonly method: string;
  /** Path without the query, still percent-encoded. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** Headers by their names in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly remoteAddress: string;
  /** Certificate of the client in DER, which TLS has verified; null if it has shown none. */
  readonly certificate: Uint8Array | null;
  /** Whether the connection has TLS. The router sets it for the API. */
  readonly isSecure?: boolean;
  readonly body: AsyncIterable<Uint8Array>;
  /** Aborted when the reply is sent, or the connection is closed. */
  readonly signal: AbortSignal;
};

/** Reply to a request. A stream is sent as it is produced; if it fails, the connection is cut. */
export type HttpReply = {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | AsyncIterable<Uint8Array>;
};

/** Returns a reply of plain text. */
export function textReply(
  status: number,
  text: string,
  headers: HttpReply['headers'] = {},
): HttpReply {
  return {
    status,
    headers: { 'content-type': 'text/plain; charset=utf-8', ...headers },
    body: text,
  };
}

/** @param indent for people */
export function jsonReply(value: object, indent: number = 0): HttpReply {
  const headers = { 'content-type': 'application/json' };
  return { status: 200, headers, body: `${JSON.stringify(value, null, indent)}\n` };
}
