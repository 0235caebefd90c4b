import { createHash, type Hash } from 'node:crypto';
import type { CheckedUrl, HttpCheck } from '../../config/model.ts';

/** Longest header that is accepted. */
const MAX_HEADER_BYTES = 65_536;

/** Part of a body that regular expressions see. */
const MAX_PATTERN_BYTES = 1_048_576;

/** Reads the reply to the request of a health check. */
export class HttpReply {
  #header = Buffer.alloc(0);
  #status: number | null = null;
  #bodyBytes = 0;
  /** Length of the body; null if the end of the connection tells it. */
  #length: number | null = null;
  /** Null if the check expects no digest. */
  readonly #digest: Hash | null;
  readonly #url: CheckedUrl;
  /** Start of the body, if an expression needs it. */
  readonly #body: Buffer[] = [];

  constructor(url: CheckedUrl) {
    this.#url = url;
    this.#digest = url.digest === null ? null : createHash('md5');
  }

  push(chunk: Buffer): void {
    if (this.#status !== null) {
      this.#pushBody(chunk);
      return;
    }
    this.#header = Buffer.concat([this.#header, chunk]);
    const text = this.#header.toString('latin1');
    const [end = ''] = /\r?\n\r?\n/.exec(text) ?? [];
    if (end === '') return;
    const at = text.indexOf(end);
    this.#status = Number(/^HTTP\/\d\.\d (\d{3})/.exec(text)?.[1] ?? 0);
    const length = /\ncontent-length:[ \t]*(\d+)/i.exec(text.slice(0, at))?.[1];
    // These have none.
    if (this.#status === 204 || this.#status === 304) this.#length = 0;
    else if (length !== undefined) this.#length = Number(length);
    this.#pushBody(this.#header.subarray(at + end.length));
  }

  /** Whether nothing of interest follows. */
  get isComplete(): boolean {
    if (this.#status === null) return this.#header.length > MAX_HEADER_BYTES;
    return this.#length !== null && this.#bodyBytes >= this.#length;
  }

  /** Returns what is wrong with the reply; null if it is good. Ends the reading. */
  findProblem(): string | null {
    const { statusCodes, digest, pattern } = this.#url;
    const status = this.#status;
    if (status === null || status === 0) return 'no HTTP reply';
    if (!statusCodes.some(([first, last]) => status >= first && status <= last)) {
      return `status code ${status}`;
    }
    const found = this.#digest?.digest('hex');
    if (digest !== null && digest !== found) return `digest ${found}`;
    if (pattern === null) return null;
    const { source, flags, isForbidden } = pattern;
    const isThere = new RegExp(source, flags).test(Buffer.concat(this.#body).toString());
    if (isThere !== isForbidden) return null;
    return `the body ${isThere ? 'has' : 'lacks'} ${source}`;
  }

  #pushBody(chunk: Buffer): void {
    // What a server sends beyond the length that it has named is not part of the body.
    const rest = this.#length === null ? chunk.length : this.#length - this.#bodyBytes;
    this.#digest?.update(chunk.subarray(0, rest));
    if (this.#url.pattern !== null && this.#bodyBytes < MAX_PATTERN_BYTES) {
      this.#body.push(chunk.subarray(0, rest));
    }
    this.#bodyBytes += chunk.length;
  }
}

/** Returns the request for a URL, as keepalived sends it. */
export function httpRequest(
  { path, virtualHost }: CheckedUrl,
  { version, connection }: Pick<HttpCheck, 'version' | 'connection'>,
): string {
  const { ip, port } = connection;
  return [
    `GET ${path} HTTP/${version}`,
    // Filters of access logs match this value.
    'User-Agent: KeepAliveClient (Okapi)',
    'Connection: close',
    `Host: ${virtualHost ?? `${ip.includes(':') ? `[${ip}]` : ip}:${port}`}`,
    '\r\n',
  ].join('\r\n');
}
