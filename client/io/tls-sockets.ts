import { isIP, type OnReadOpts, type Socket } from 'node:net';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import type { Distrust } from '../../security/tls/certificate-rules.ts';
import { PeerVerifier } from '../../security/tls/io/peer-verifier.ts';
import { splitLists } from '../../security/tls/revocation-list.ts';
import { SINGLE_HANDSHAKE } from '../../security/tls/single-handshake.ts';
import { tlsReason } from '../../security/tls/tls-reason.ts';
import { isBytes } from '../argument-checks.ts';
import type { Endpoint } from '../connect-string.ts';
import { explainTlsError, type TlsError } from '../tls-failure.ts';
import { type Pem, type TlsOptions, TlsOptionsError } from '../tls-options.ts';
import { explainNetworkError, PLAIN_SOCKETS, type Sockets, sourceOption } from './sockets.ts';

/**
 * Returns how a client connects. Without options it uses plain text.
 *
 * @throws TlsOptionsError
 */
export function socketsOf(tls: TlsOptions | boolean | undefined): Sockets {
  if (tls === undefined || tls === false) return PLAIN_SOCKETS;
  return new TlsSockets(tls === true ? {} : tls);
}

class TlsSockets implements Sockets {
  readonly openEvent = 'trusted';
  readonly silentReasons: string;
  readonly refusal: string;
  // Only who uses TLS waits for the 6 ms in which this module is loaded.
  readonly #tls = process.getBuiltinModule('node:tls');
  readonly #options: ConnectionOptions;
  readonly #hasCertificate: boolean;
  /** Null if Node.js checks the servers. */
  readonly #verifier: PeerVerifier | null;

  constructor(options: TlsOptions) {
    const { servername, rejectUnauthorized = true, checkServerIdentity } = options;
    this.#options = {
      secureContext: this.#contextOf(options),
      rejectUnauthorized,
      ...(servername === undefined ? {} : { servername }),
      ...(checkServerIdentity === undefined ? {} : { checkServerIdentity }),
    };
    this.#verifier = rejectUnauthorized ? verifierOf(options) : null;
    this.#hasCertificate = options.cert !== undefined || options.pfx !== undefined;
    const cause = this.#hasCertificate
      ? 'it refuses the certificate of this client as revoked, expired or not trusted'
      : 'it requires a certificate of the client';
    const remedy = 'see "TLS handshake failed" in its log';
    this.silentReasons = `${cause}, or accepts no sessions now; ${remedy}`;
    this.refusal = `${cause}, unless it has too many connections; ${remedy}`;
  }

  open(
    { host, port, address = host }: Endpoint,
    onread?: OnReadOpts,
    localAddress?: string,
  ): Socket {
    const socket = this.#tls.connect({
      host: address,
      port,
      // Servers with several certificates select one by this name, which cannot be an address.
      ...(isIP(host) === 0 ? { servername: host } : {}),
      ...(onread === undefined ? {} : { onread }),
      ...sourceOption(localAddress),
      ...this.#options,
      // Then the certificate is checked below.
      ...(this.#verifier === null
        ? {}
        : { rejectUnauthorized: false, checkServerIdentity: () => undefined }),
    });
    const verifier = this.#verifier;
    if (verifier === null) socket.once('secureConnect', () => socket.emit(this.openEvent));
    else socket.once('secureConnect', () => void this.#verify(socket, host, verifier));
    if (verifier?.checksRevocation === true) deferWrites(socket, this.openEvent);
    return socket.setNoDelay(true);
  }

  /** Opens or closes a connection. As in Node.js, nothing that was written has been sent yet. */
  async #verify(socket: TLSSocket, host: string, verifier: PeerVerifier): Promise<void> {
    const reject = ({ code, text }: Distrust): void => {
      socket.destroy(Object.assign(new Error(text), { code, isExplained: true }));
    };
    const verdict = verifier.verify(socket, 'server');
    if (verdict.kind !== 'trusted') {
      return reject(verdict.kind === 'untrusted' ? verdict.distrust : NO_CERTIFICATE);
    }
    const { servername = host, checkServerIdentity = this.#tls.checkServerIdentity } =
      this.#options;
    const otherHost = checkServerIdentity(servername, socket.getPeerCertificate());
    if (otherHost) return void socket.destroy(otherHost);
    if (verifier.checksRevocation) {
      socket.pause();
      const revoked = await verifier.whyRevoked(socket, verdict.path, reject);
      if (revoked !== null) return reject(revoked);
      if (socket.destroyed) return;
      socket.resume();
    }
    socket.emit(this.openEvent);
  }

  explain(error: NodeJS.ErrnoException, { host }: Endpoint): string {
    // These have the same code as a connection that ends in the handshake.
    const isNetwork = error.syscall !== undefined && error.code !== 'ECONNRESET';
    if (isNetwork || error.name === 'AggregateError') return explainNetworkError(error);
    return explainTlsError(error as TlsError, {
      host: this.#options.servername ?? host,
      hasCertificate: this.#hasCertificate,
    });
  }

  /** Reads keys and certificates once for all connections. */
  #contextOf(options: TlsOptions): ConnectionOptions['secureContext'] {
    const { ca, cert, pfx, key, passphrase, minVersion, maxVersion, ciphers } = options;
    // OpenSSL ignores such text, and would later report that no certificate is trusted.
    if (listOf(ca).some((pem) => !Buffer.from(pem).includes('-----BEGIN '))) {
      throw new TlsOptionsError(`tls.ca is not in PEM; ${CONTENT_NOT_PATH}`);
    }
    const { allowPartialTrustChain, ecdhCurve } = options;
    const algorithms = { minVersion, maxVersion, ciphers, ecdhCurve };
    const given = { ...algorithms, key, passphrase, allowPartialTrustChain };
    try {
      return this.#tls.createSecureContext({
        secureOptions: SINGLE_HANDSHAKE,
        ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
        ...(ca === undefined ? {} : { ca: listOf(ca).map(toNodePem) }),
        ...(cert === undefined ? {} : { cert: listOf(cert).map(toNodePem) }),
        ...(pfx === undefined ? {} : { pfx: Buffer.from(pfx) }),
      });
    } catch (cause) {
      const text = `the options for TLS are invalid: ${tlsReason(cause as Error)}; ${CONTENT_NOT_PATH}`;
      throw new TlsOptionsError(text, { cause });
    }
  }
}

/** Returns null if the checks of Node.js are sufficient for these options. */
function verifierOf({ ca, trustsAsJava, allowSha1, revocation }: TlsOptions): PeerVerifier | null {
  const trusted = listOf(ca).flatMap(certificatesIn);
  if (revocation === undefined) {
    const isJava = trustsAsJava === true && trusted.length > 0;
    return isJava ? new PeerVerifier({ ca: trusted, allowSha1: allowSha1 === true }) : null;
  }
  if (trusted.length === 0) {
    throw new TlsOptionsError('tls.revocation needs tls.ca; pass the certificate of the authority');
  }
  try {
    const lists = (revocation.lists ?? []).flatMap((list) => splitLists(Buffer.from(list)));
    return new PeerVerifier({
      ca: trusted,
      allowSha1: allowSha1 === true,
      revocation: { lists, fetches: revocation.fetches === true },
    });
  } catch (cause) {
    const text = `tls.revocation.lists is invalid: ${(cause as Error).message}`;
    throw new TlsOptionsError(`${text}; ${CONTENT_NOT_PATH}`, { cause });
  }
}

/** Sends nothing before `event`. `cork` cannot do that, because an HTTP request undoes it. */
function deferWrites(socket: Socket, event: string): void {
  for (const name of ['_write', '_writev'] as const) {
    const write = socket[name] as (...args: unknown[]) => void;
    const deferred = (...args: unknown[]): void => {
      socket.once(event, () => write.apply(socket, args));
    };
    Object.assign(socket, { [name]: deferred });
    socket.prependOnceListener(event, () => Object.assign(socket, { [name]: write }));
  }
}

const NO_CERTIFICATE: Distrust = {
  code: 'CERT_REJECTED',
  text: 'it has shown none; configure one on the server',
};
const CONTENT_NOT_PATH = 'pass the content of the files, not their paths';

function listOf(pem: Pem | readonly Pem[] | undefined): readonly Pem[] {
  if (pem === undefined) return [];
  return typeof pem === 'string' || isBytes(pem) ? [pem] : pem;
}

function certificatesIn(pem: Pem): readonly string[] {
  const text = typeof pem === 'string' ? pem : Buffer.from(pem).toString();
  return text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
}

function toNodePem(pem: Pem): string | Buffer {
  return typeof pem === 'string' ? pem : Buffer.from(pem);
}
