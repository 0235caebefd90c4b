import type { EventEmitter } from 'node:events';
import { asBuffer } from '../../../lib/as-buffer.ts';
import { download } from '../../../lib/io/download.ts';
import type { Certificate } from '../certificate.ts';
import type { Distrust } from '../certificate-rules.ts';
import { publishNextUpdate } from '../next-updates.ts';
import { MAX_LIST_BYTES, RevocationList, splitLists } from '../revocation-list.ts';
import { whyWeakSignature } from '../signature-algorithm.ts';
import type { Revocation } from '../tls-settings.ts';

export type RevocationOptions = Revocation & { readonly allowSha1?: boolean | undefined };

/** A connection whose peer has a verified path of certificates. */
export type CheckedConnection = {
  readonly socket: EventEmitter & { readonly destroyed: boolean };
  /** The certificate of the peer, then the signer of each; the last one is trusted. */
  readonly path: readonly Certificate[];
  /** Called if the connection was accepted, and a later list names one of its certificates. */
  readonly onRevoked: (distrust: Distrust) => void;
};

/** Limit for a download. Handshakes that wait for it do not delay other work. */
const TIMEOUT_MS = 10_000;

/** Interval between two downloads of a list, as in Java. */
export const REFRESH_MS = 30_000;
/** The same while there is no valid list. */
const RETRY_MS = 1000;
/** Time for which a handshake waits for a newer list if there is a valid one. */
const PATIENCE_MS = 1000;
/** Distribution points of one certificate that are tried, and of all that are retained. */
const MAX_POINTS_PER_CERTIFICATE = 4;
const MAX_POINTS = 256;

/**
 * Checks certificates against revocation lists: at the handshake, and whenever a list changes. As
 * in Java, each certificate below the trusted one needs a valid list of its issuer.
 */
export class RevocationCheck {
  #options: RevocationOptions;
  #lists: readonly RevocationList[];
  readonly #refreshMs: number;
  /** By URL and authority; the least recently used comes first. */
  readonly #points = new Map<string, DistributionPoint>();
  /** The accepted connections, each with the distribution points on which it depends. */
  readonly #open = new Map<CheckedConnection, readonly DistributionPoint[]>();
  /** Distribution points whose next update is published. */
  #published: ReadonlySet<DistributionPoint> = new Set();
  #timer: NodeJS.Timeout | null = null;

  /** @throws DerError if a list is invalid */
  constructor(options: RevocationOptions, refreshMs: number = REFRESH_MS) {
    this.#options = options;
    this.#lists = listsOf(options);
    this.#refreshMs = refreshMs;
  }

  /** Uses other lists of a file, also for the connections that are open. */
  update(options: RevocationOptions): void {
    this.#options = options;
    this.#lists = listsOf(options);
    this.#checkOpen();
  }

  /** Resolves with why a connection must be rejected; null if it is accepted. */
  async check(connection: CheckedConnection): Promise<Distrust | null> {
    const { socket, path } = connection;
    const points: DistributionPoint[] = [];
    // From the top, so that a revoked authority cannot cause a download.
    for (let at = path.length - 2; at >= 0; at--) {
      const distrust =
        this.#whyRevoked(path, points) ?? (await this.#findList(path[at]!, path[at + 1]!, points));
      if (distrust !== null) return distrust;
    }
    const distrust = this.#whyRevoked(path, points);
    if (distrust !== null || socket.destroyed) return distrust;
    this.#open.set(connection, points);
    socket.once('close', () => this.#open.delete(connection));
    if (points.length > 0) {
      this.#publish(new Set([...this.#published, ...points]));
      this.#timer ??= setInterval(() => void this.#refreshOpen(), this.#refreshMs).unref();
    }
    return null;
  }

  /**
   * Returns why there is no valid list for a certificate; null if there is one. Adds the
   * distribution point that has provided it to `used`.
   */
  async #findList(
    certificate: Certificate,
    authority: Certificate,
    used: DistributionPoint[],
  ): Promise<Distrust | null> {
    const problems: string[] = [];
    for (const list of this.#lists.filter(({ issuer }) => issuer === certificate.issuer)) {
      const problem = this.#whyUnusable(list, certificate, authority);
      if (problem === null) return null;
      problems.push(`the list in crl.location ${problem}`);
    }
    const whyUnusable = ({ list }: DistributionPoint): string | null =>
      list === null
        ? 'is not available; check that address, or set crl.location'
        : this.#whyUnusable(list, certificate, authority);
    const points = this.#pointsOf(certificate, authority);
    const valid = points.filter((point) => whyUnusable(point) === null);
    // Valid lists come first: a silent point would delay each handshake beyond its timeout.
    for (const point of new Set([...valid, ...points])) {
      await this.#refresh(point, { isValid: valid.includes(point) });
      const problem = whyUnusable(point);
      if (problem === null) {
        used.push(point);
        return null;
      }
      const failure = point.problem === null ? '' : ` (download failed: ${point.problem})`;
      problems.push(`the list at ${point.url}${failure} ${problem}`);
    }
    const none = this.#options.fetches
      ? `it names no distribution point with http:; put the list of ${authority.name} into crl.location`
      : `crl.location has no list of ${authority.name}; add it`;
    const text = `cannot tell whether ${certificate.name} is revoked: ${problems.join(', and ') || none}`;
    return { code: 'UNABLE_TO_GET_CRL', text };
  }

  async #refresh(point: DistributionPoint, { isValid }: { isValid: boolean }): Promise<void> {
    const before = point.list;
    const refreshed = point.refresh(isValid ? this.#refreshMs : RETRY_MS).then(() => {
      if (point.list !== before) this.#checkOpen();
    });
    if (!isValid) return await refreshed;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, PATIENCE_MS);
      void refreshed.then(() => clearTimeout(timer)).then(resolve);
    });
  }

  #whyUnusable(list: RevocationList, of: Certificate, authority: Certificate): string | null {
    if (!list.isSignedBy(authority)) {
      return `is not signed by ${authority.name}, or that lacks the key usage cRLSign; replace it`;
    }
    if (!list.covers(of)) return 'is for other certificates; provide the list for this one';
    const weak = whyWeakSignature(list.algorithm, this.#options);
    return weak === null ? list.whyOutOfTime(Date.now()) : `${weak.reason}; ${weak.remedy}`;
  }

  #pointsOf(certificate: Certificate, authority: Certificate): DistributionPoint[] {
    const urls = this.#options.fetches ? listUrlsOf(certificate) : [];
    return urls.map((url) => {
      const key = `${authority.x509.fingerprint256} ${url}`;
      const point = this.#points.get(key) ?? new DistributionPoint(url, authority);
      this.#points.delete(key);
      this.#points.set(key, point);
      if (this.#points.size > MAX_POINTS) this.#points.delete(this.#points.keys().next().value!);
      return point;
    });
  }

  /** A list that has expired still revokes. One in the file also revokes trusted certificates. */
  #whyRevoked(path: readonly Certificate[], points: readonly DistributionPoint[]): Distrust | null {
    const fetched = points.flatMap(({ list }) => list ?? []);
    const revoked = path.find((certificate, at) => {
      const authority = path[at + 1];
      if (authority === undefined) return this.#lists.some((list) => list.revokes(certificate));
      const lists = [...this.#lists, ...fetched];
      return lists.some((list) => list.revokes(certificate) && list.isSignedBy(authority));
    });
    if (revoked === undefined) return null;
    const text = `${revoked.name} (serial ${revoked.serial}) is revoked; issue a new certificate`;
    return { code: 'CERT_REVOKED', text };
  }

  #checkOpen(): void {
    for (const [connection, points] of this.#open) {
      const distrust = this.#whyRevoked(connection.path, points);
      if (distrust === null) continue;
      this.#open.delete(connection);
      connection.onRevoked(distrust);
    }
  }

  /** Downloads the lists on which open connections depend. Ends the timer if there are none. */
  async #refreshOpen(): Promise<void> {
    const points = new Set([...this.#open.values()].flat());
    if (points.size === 0 && this.#timer !== null) {
      clearInterval(this.#timer);
      this.#timer = null;
    }
    this.#publish(points);
    await Promise.all(
      [...points].map(async (point) => {
        const before = point.list;
        await point.refresh(0);
        if (point.list === before) return;
        this.#checkOpen();
        this.#publish(this.#published);
      }),
    );
  }

  #publish(points: ReadonlySet<DistributionPoint>): void {
    const { nextUpdates } = this.#options;
    if (nextUpdates === undefined) return;
    for (const { url } of this.#published) publishNextUpdate(nextUpdates, url, null);
    for (const { url, list } of points) publishNextUpdate(nextUpdates, url, list!.nextUpdateMs);
    this.#published = points;
  }
}

function listsOf({ lists }: Revocation): readonly RevocationList[] {
  return lists.map((der) => new RevocationList(asBuffer(der)));
}

/** Returns the distribution points of a certificate from which lists can be downloaded. */
export function listUrlsOf({ distributionPoints }: Certificate): readonly string[] {
  const usable = distributionPoints.filter((url) => /^http:/i.test(url));
  return usable.slice(0, MAX_POINTS_PER_CERTIFICATE);
}

/** Downloads the revocation list of an authority from a URL, and retains the last good one. */
class DistributionPoint {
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
