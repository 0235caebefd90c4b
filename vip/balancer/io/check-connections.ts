import { connect, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls';
import type { MonotonicClock, Timer } from '../../../lib/clock.ts';
import type {
  CheckConnection,
  CheckedUrl,
  ConnectionCheck,
  HttpCheck,
  SmtpCheck,
} from '../../config/model.ts';
import { HttpReply, httpRequest } from '../checks/http-reply.ts';
import type { Finding, Prober } from '../checks/prober.ts';

/** Longest reply that is accepted. */
const MAX_REPLY_LENGTH = 65_536;
/** A reply ends with the line that has no `-` after its code. */
const SMTP_REPLY = /^(?:\d{3}-[^\n]*\n)*(\d{3})(?:[ \r][^\n]*)?\n/;

const ERRORS: ReadonlyMap<string, string> = new Map([
  ['ECONNREFUSED', 'connection refused'],
  ['ECONNRESET', 'connection reset'],
  ['EHOSTUNREACH', 'no route to the server'],
  ['ENETUNREACH', 'no route to the server'],
]);

/** Connects to real servers from this process. */
export class CheckConnections implements Prober {
  /** Shared by all checks, because it takes longer to make than a handshake. */
  #tls: SecureContext | null = null;

  async probe(check: ConnectionCheck, clock: MonotonicClock): Promise<Finding> {
    const problem = await this.#findProblem(check, clock).catch(
      ({ code = '', message }) => ERRORS.get(code) ?? message,
    );
    return { isGood: problem === null, detail: problem ?? 'it replies', weight: null };
  }

  /** Returns what is wrong with a server; null if it is good. Rejects if the connection fails. */
  async #findProblem(check: ConnectionCheck, clock: MonotonicClock): Promise<string | null> {
    switch (check.kind) {
      case 'tcp':
        close(await open(check.connection, clock), check.connection);
        return null;
      case 'smtp':
        return findSmtpProblem(check, clock);
      case 'http':
        for (const url of check.urls) {
          const problem = await this.#findHttpProblem(check, url, clock);
          if (problem !== null) return `${url.path}: ${problem}`;
        }
        return null;
    }
  }

  async #findHttpProblem(
    check: HttpCheck,
    url: CheckedUrl,
    clock: MonotonicClock,
  ): Promise<string | null> {
    const { connection, isTls, serverName, intervalMs } = check;
    const { connectTimeoutMs } = connection;
    const plain = await open(connection, clock);
    const socket = isTls ? this.#secure(plain, serverName) : plain;
    // A page that never ends must not keep the check from its next turn.
    const end = clock.setTimer(connectTimeoutMs + intervalMs, () =>
      socket.destroy(new Error('the reply has no end')),
    );
    const silence = limitSilence(socket, clock, connectTimeoutMs);
    const reply = new HttpReply(url);
    try {
      await new Promise<void>((resolve, reject) => {
        socket.on('error', reject).on('end', resolve).on('close', resolve);
        socket.on('data', (chunk: Buffer) => {
          silence.restart();
          reply.push(chunk);
          if (!reply.isComplete) return;
          socket.pause();
          resolve();
        });
        socket.write(httpRequest(url, check));
      });
      return reply.findProblem();
    } finally {
      end.cancel();
      silence.cancel();
      socket.destroy();
      close(plain, connection);
    }
  }

  /** As in keepalived, only the reply counts: internal servers often sign their own certificates. */
  #secure(socket: Socket, serverName: string | null): Socket {
    this.#tls ??= createSecureContext();
    const sni = serverName === null ? {} : { servername: serverName };
    return connectTls({ socket, secureContext: this.#tls, rejectUnauthorized: false, ...sni });
  }
}

async function findSmtpProblem(
  { connection, heloName }: SmtpCheck,
  clock: MonotonicClock,
): Promise<string | null> {
  const { ip, port, connectTimeoutMs } = connection;
  const socket = connect({ host: ip, port, ...sourceOf(connection) }).setEncoding('latin1');
  // The limit applies to the connection, and to each reply.
  const late = `the mail server ${ip} has not replied in`;
  const silence = limitSilence(socket, clock, connectTimeoutMs, late);
  socket.on('connect', silence.restart);
  socket.on('error', () => {});
  const chunks = socket[Symbol.asyncIterator]();
  let received = '';
  /** Sends a line, if there is one. Resolves with the code and the first line of the next reply. */
  const ask = async (line: string | null): Promise<string> => {
    if (line !== null) socket.write(`${line}\r\n`);
    for (;;) {
      const [reply, code] = SMTP_REPLY.exec(received) ?? [];
      if (reply !== undefined) {
        received = received.slice(reply.length);
        return `${code} ${reply.trimEnd().split(/\r?\n/)[0]!.slice(4)}`;
      }
      const { done, value } = await chunks.next();
      if (done) throw new Error(`the mail server ${ip} has hung up`);
      silence.restart();
      received += value;
      if (received.length > MAX_REPLY_LENGTH) throw new Error('the reply is too long');
    }
  };
  try {
    const greeting = await ask(null);
    if (!greeting.startsWith('220')) return `greeting ${greeting}`;
    const reply = await ask(`HELO ${heloName}`);
    if (!reply.startsWith('250')) return `reply to HELO: ${reply}`;
    await ask('QUIT').catch(() => {});
    return null;
  } finally {
    silence.cancel();
    socket.destroy();
  }
}

/** Resolves with a connection; rejects if there is none within the time limit. */
function open(connection: CheckConnection, clock: MonotonicClock): Promise<Socket> {
  const { ip, port, connectTimeoutMs } = connection;
  const socket = connect({ host: ip, port, ...sourceOf(connection) });
  const silence = limitSilence(socket, clock, connectTimeoutMs);
  return new Promise<Socket>((resolve, reject) => {
    // The listener stays, so that later errors are ignored.
    socket.on('error', reject).on('connect', () => resolve(socket));
  }).finally(silence.cancel);
}

/** Destroys a socket after `limitMs`, unless the limit is restarted or cancelled before. */
function limitSilence(
  socket: Socket,
  clock: MonotonicClock,
  limitMs: number,
  text = 'no reply in',
): Timer & { readonly restart: () => void } {
  const start = (): Timer =>
    clock.setTimer(limitMs, () => socket.destroy(new Error(`${text} ${limitMs / 1000} s`)));
  let timer = start();
  return {
    cancel: () => timer.cancel(),
    restart: () => {
      timer.cancel();
      timer = start();
    },
  };
}

function sourceOf({ bindTo, bindPort }: CheckConnection) {
  return {
    ...(bindTo === null ? {} : { localAddress: bindTo }),
    ...(bindPort === 0 ? {} : { localPort: bindPort }),
  };
}

/** After a normal close, the port stays in TIME_WAIT for a minute, and the next check needs it. */
function close(socket: Socket, { bindPort }: CheckConnection): void {
  if (bindPort === 0) socket.destroy();
  else socket.resetAndDestroy();
}
