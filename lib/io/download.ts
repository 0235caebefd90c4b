import type { IncomingMessage } from 'node:http';
import { readLimited } from '../read-limited.ts';

export type DownloadOptions = {
  readonly maxBytes: number;
  /** Limit for the whole download, with all redirections. */
  readonly timeoutMs: number;
  /** ETag of the content that the caller has; undefined if there is none. */
  readonly etag: string | undefined;
};

export type Download = { readonly body: Buffer; readonly etag: string | undefined };

const MAX_REDIRECTIONS = 3;
const REDIRECTIONS: readonly (number | undefined)[] = [301, 302, 303, 307, 308];

/**
 * Gets the content of an `http:` URL. Resolves with null if it still has the given ETag.
 * The first call of `fetch` would block a server for over 50 ms, and take 15 MB.
 *
 * @throws Error with the reason
 */
export async function download(url: string, options: DownloadOptions): Promise<Download | null> {
  const { maxBytes, timeoutMs, etag } = options;
  const { get } = process.getBuiltinModule('node:http');
  const signal = AbortSignal.timeout(timeoutMs);
  const headers = etag === undefined ? {} : { 'if-none-match': etag };
  try {
    let target = new URL(url);
    for (let count = 0; count <= MAX_REDIRECTIONS; count++) {
      const reply = await new Promise<IncomingMessage>((resolve, reject) => {
        get(target, { signal, headers, agent: false }, resolve).on('error', reject);
      });
      const { statusCode, headers: fields } = reply;
      if (statusCode === 200)
        return { body: await readLimited(reply, maxBytes), etag: fields.etag };
      reply.destroy();
      if (statusCode === 304 && etag !== undefined) return null;
      if (!REDIRECTIONS.includes(statusCode) || fields.location === undefined) {
        throw new Error(`the status is ${statusCode}`);
      }
      target = new URL(fields.location, target);
    }
    throw new Error(`there are more than ${MAX_REDIRECTIONS} redirections`);
  } catch (cause) {
    throw signal.aborted ? new Error(`no complete reply in ${timeoutMs} ms`, { cause }) : cause;
  }
}
