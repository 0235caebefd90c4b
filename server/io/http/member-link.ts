import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls';
import { type Address, addressText, type MemberPorts } from '../../../health/address.ts';
import type { NoReply } from '../../../health/srvr-answer.ts';
import { sendHttp } from '../../../lib/io/send-http.ts';
import { readLimited } from '../../../lib/read-limited.ts';
import { loadTls } from '../../../security/tls/io/load-tls.ts';
import { PeerVerifier } from '../../../security/tls/io/peer-verifier.ts';
import { checkServerName } from '../../../security/tls/io/server-identity.ts';
import { SINGLE_HANDSHAKE } from '../../../security/tls/single-handshake.ts';
import { type TlsSettings, toClientContext } from '../../../security/tls/tls-settings.ts';
import type { MemberReply } from '../../ops/http/api/ensemble/ensemble-port.ts';
import { SingleFlight } from '../../ops/http/api/ensemble/single-flight.ts';
import { askWord, opened } from '../ask-word.ts';

export type MemberRequest = {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly authorization?: string;
  /** Whether the request must not be sent in plain text. */
  readonly needsTls?: boolean;
  /** Time for which the command may wait on purpose, in ms. It extends the limit. */
  readonly waitMs?: number;
};

type Trust = { readonly secureContext: SecureContext; readonly verifier: PeerVerifier };

/** Limits for connecting and the whole reply. A command can wait for an election. */
const QUESTION_MS = 3000;
const COMMAND_MS = 20_000;
const MAX_TIMER_MS = 2 ** 31 - 1;
/** A list of 100,000 sessions has about 20 MB. */
const MAX_REPLY_BYTES = 32 * 1024 * 1024;
/** Time after which the key store is read again, and a failed port for TLS is tried again. */
const TLS_AGAIN_MS = 60_000;

/**
 * Asks other members at their client ports. It uses TLS where a member has it, with this server's
 * key store and trust store for clients, and checks the name in the certificate. No method rejects.
 */
export class MemberLink {
  readonly #settings: TlsSettings | null;
  readonly #trust = new SingleFlight<Trust>(Date.now, () => TLS_AGAIN_MS);
  /** When TLS has failed, by the address of the port. */
  readonly #failedMs = new Map<string, number>();

  /** @param settings null if this server has no TLS for clients */
  constructor(settings: TlsSettings | null) {
    this.#settings = settings;
  }

  askWord(ports: MemberPorts, word: string): Promise<string | NoReply> {
    return askWord(word, {
      open: (signal) => this.#open(ports, false, signal),
      timeoutMs: QUESTION_MS,
      maxBytes: MAX_REPLY_BYTES,
      explain: (error) => `cannot be asked: ${reasonOf(error)}`,
    });
  }

  async send(ports: MemberPorts, asked: MemberRequest): Promise<MemberReply> {
    const { method, path, authorization, needsTls = false, waitMs = 0 } = asked;
    const limitMs = (method === 'POST' ? COMMAND_MS : QUESTION_MS) + waitMs;
    const signal = AbortSignal.timeout(Math.min(limitMs, MAX_TIMER_MS));
    let isUnsent = true;
    try {
      const socket = await this.#open(ports, needsTls, signal);
      isUnsent = false;
      const headers = authorization === undefined ? {} : { authorization };
      try {
        const message = await sendHttp({ connect: () => socket, method, path, headers });
        const body = await readLimited(message, MAX_REPLY_BYTES);
        return { status: message.statusCode ?? 0, text: body.toString() };
      } finally {
        socket.destroy();
      }
    } catch (error) {
      const name = addressText((ports.plain ?? ports.secure)!);
      const why = signal.aborted ? 'it does not answer in time' : reasonOf(error);
      return { problem: `cannot ask ${name}: ${why}`, isUnsent };
    }
  }

  /** Resolves with an open socket, which is destroyed when `signal` is aborted. */
  async #open(
    { plain, secure }: MemberPorts,
    needsTls: boolean,
    signal: AbortSignal,
  ): Promise<Socket> {
    const fallback = needsTls ? null : plain;
    if (secure !== null && this.#settings !== null) {
      const name = addressText(secure);
      const hasFailed = Date.now() - (this.#failedMs.get(name) ?? 0) < TLS_AGAIN_MS;
      try {
        if (!hasFailed || fallback === null)
          return await this.#openTls(secure, this.#settings, signal);
      } catch (error) {
        // A member that does not run fails on both ports.
        if ((error as NodeJS.ErrnoException).code !== 'ECONNREFUSED')
          this.#failedMs.set(name, Date.now());
        if (fallback === null) throw error;
      }
    }
    if (fallback !== null) return opened(connect(fallback), 'connect', signal);
    throw new Error(
      needsTls
        ? 'this login has come over TLS, and that member is not known to have TLS; use its own console'
        : 'it has only a port for TLS, and this server has no key store for clients',
    );
  }

  async #openTls(address: Address, settings: TlsSettings, signal: AbortSignal): Promise<Socket> {
    const { secureContext, verifier } = await this.#trust.get('', () => loadTrust(settings));
    const { host } = address;
    const name = isIP(host) === 0 ? { servername: host } : {};
    // The certificate is checked below, before anything is sent.
    const socket = connectTls({
      ...address,
      ...name,
      secureContext,
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    });
    await opened(socket, 'secureConnect', signal);
    const verdict = verifier.verify(socket, 'server');
    let problem = verdict.kind === 'untrusted' ? verdict.distrust.text : 'it has shown none';
    if (verdict.kind === 'trusted') {
      const distrust =
        checkServerName(host, socket.getPeerCertificate()) === undefined
          ? await verifier.whyRevoked(socket, verdict.path, () => socket.destroy())
          : { text: `it is not for ${host}` };
      if (distrust === null) return socket;
      problem = distrust.text;
    }
    socket.destroy();
    throw new Error(`its certificate is not trusted: ${problem}`);
  }
}

async function loadTrust(settings: TlsSettings): Promise<Trust> {
  const context = toClientContext(await loadTls(settings));
  const { revocation: _, allowSha1: __, ...options } = context;
  return {
    secureContext: createSecureContext({ ...options, secureOptions: SINGLE_HANDSHAKE }),
    verifier: new PeerVerifier(context),
  };
}

/** The messages of the system and of key stores can name files, so only their codes are shown. */
function reasonOf(error: unknown): string {
  const { code, message, name } = error as NodeJS.ErrnoException;
  return code ?? (name === 'Error' ? message : 'the key store or trust store cannot be used');
}
