import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { connect, createSecureContext, createServer, type TLSSocket } from 'node:tls';
import type { CertificateUse, Distrust } from '../certificate-rules.ts';
import { tlsReason } from '../tls-reason.ts';
import { type TlsContext, toClientContext } from '../tls-settings.ts';
import { PeerVerifier } from './peer-verifier.ts';
import { listUrlsOf } from './revocation-check.ts';
import { useContext } from './tls-acceptor.ts';

export type Trial =
  | { readonly kind: 'failed'; readonly reason: string }
  /** Why each side is refused by the other; null if it is accepted. */
  | ({ readonly kind: 'done' } & Readonly<Record<CertificateUse['side'], Distrust | null>>);

/**
 * Connects a context with itself, in memory, and checks both sides as for a real connection. Names
 * are not compared, and no revocation list is downloaded.
 */
export async function tryHandshake(context: TlsContext): Promise<Trial> {
  const trial = await shakeHands(context, {});
  // A trusted authority with the right name and another key ends the handshake without a verdict.
  return trial.kind === 'done' ? trial : shakeHands(context, { ca: [] });
}

/** @param trust replaces the certificates that OpenSSL trusts */
async function shakeHands(context: TlsContext, trust: Pick<TlsContext, 'ca'>): Promise<Trial> {
  const { revocation } = context;
  const verifier = new PeerVerifier(context);
  const offline = new PeerVerifier({
    ...context,
    ...(revocation && { revocation: { lists: revocation.lists, fetches: false } }),
  });
  const judge = async (
    socket: TLSSocket,
    side: CertificateUse['side'],
  ): Promise<Distrust | null> => {
    const verdict = verifier.verify(socket, side);
    if (verdict.kind !== 'trusted') return verdict.kind === 'untrusted' ? verdict.distrust : null;
    const wouldFetch =
      revocation?.fetches === true && verdict.path.some((it) => listUrlsOf(it).length > 0);
    const revoked = await (wouldFetch ? offline : verifier).whyRevoked(
      socket,
      verdict.path,
      ignore,
    );
    return wouldFetch && revoked?.code === 'UNABLE_TO_GET_CRL' ? null : revoked;
  };
  const server = createServer({ requestCert: true, rejectUnauthorized: false });
  useContext(server, { ca: [], ...context, ...trust });
  const accepting = new Promise<TLSSocket>((resolve, reject) => {
    server.on('secureConnection', (socket) => resolve(socket.on('error', ignore)));
    server.on('tlsClientError', reject);
  });
  const [near, far] = duplexPair();
  server.emit('connection', far);
  const dialled = connect({
    socket: near,
    secureContext: createSecureContext({ ca: [], ...toClientContext(context), ...trust }),
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  }).on('error', ignore);
  try {
    const [accepted] = await Promise.all([accepting, once(dialled, 'secureConnect')]);
    return {
      kind: 'done',
      server: await judge(dialled, 'server'),
      client: await judge(accepted, 'client'),
    };
  } catch (error) {
    return { kind: 'failed', reason: tlsReason(error as Error) };
  } finally {
    dialled.destroy();
    far.destroy();
  }
}

function ignore(): void {}

/** Node.js 22 has `stream.duplexPair` only from 22.6 on. */
function duplexPair(): readonly [Duplex, Duplex] {
  const writingTo = (other: 0 | 1): Duplex =>
    new Duplex({
      read() {},
      write(chunk, _encoding, done) {
        process.nextTick(() => {
          pair[other].push(chunk);
          done();
        });
      },
      final(done) {
        pair[other].push(null);
        done();
      },
    });
  const pair = [writingTo(1), writingTo(0)] as const;
  return pair;
}
