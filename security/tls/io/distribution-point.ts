import { download } from '../../../lib/io/download.ts';
import type { Certificate } from '../certificate.ts';
import { MAX_LIST_BYTES, RevocationList, splitLists } from '../revocation-list.ts';

/** Limit for a download. Handshakes that wait for it do not delay other work. */
const TIMEOUT_MS = 10_000;

/** Downloads the revocation list of an authority from a URL, and retains the last good one. */
export class DistributionPoint {
  readonly url: string;
  readonly #authority: Certificate;
  #list: RevocationList | null = null;
  #etag: string | undefined;
  #problem: string | null = null;
  #triedMs: number = Number.NEGATIVE_INFINITY;
  #pending: Promise<void> | null = null;

  constructor(url: string, authority: Certificate) {
    this.url = url;
    this.#authority = authority;
  }

  /** The newest list that the authority has signed; null if there was none yet. */
  get list(): RevocationList | null {
    return this.#list;
  }

  /** Why the last download has failed; null if it has not. */
  get problem(): string | null {
    return this.#problem;
  }

  /** Downloads the list, unless that was tried within `maxAgeMs`. Never rejects. */
  async refresh(maxAgeMs: number): Promise<void> {
    if (performance.now() - this.#triedMs < maxAgeMs) return;
    this.#pending ??= this.#load()
      .then(
        () => null,
        // A connection that fails at several addresses has a code, but no message.
        (error: NodeJS.ErrnoException) => error.message || String(error.code),
      )
      .then((problem) => {
        this.#problem = problem;
        this.#triedMs = performance.now();
        this.#pending = null;
      });
    await this.#pending;
  }

  async #load(): Promise<void> {
    const options = { maxBytes: MAX_LIST_BYTES, timeoutMs: TIMEOUT_MS, etag: this.#etag };
    const reply = await download(this.url, options);
    if (reply === null) return;
    const der = splitLists(reply.body)[0]!;
    if (this.#list?.der.equals(der) !== true) {
      const list = new RevocationList(der);
      if (!list.isSignedBy(this.#authority)) {
        throw new Error(
          `${this.#authority.name} has not signed it, or lacks the key usage cRLSign`,
        );
      }
      // HTTP has no protection against the replay of a list from before a revocation.
      if (list.thisUpdateMs < (this.#list?.thisUpdateMs ?? 0)) {
        throw new Error('it is older than the previous one');
      }
      this.#list = list;
    }
    this.#etag = reply.etag;
  }
}
