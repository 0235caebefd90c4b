import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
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
  async probe(check: ConnectionCheck): Promise<Finding> {
    const problem = await findProblem(check).catch(
      ({ code = '', message }) => ERRORS.get(code) ?? message,
    );
    return { isGood: problem === null, detail: problem ?? 'it replies', weight: null };
  }
}

/** Returns what is wrong with a server; null if it is good. Rejects if the connection fails. */
async function findProblem(check: ConnectionCheck): Promise<string | null> {
  switch (check.kind) {
    case 'tcp':
      close(await open(check.connection), check.connection);
      return null;
    case 'smtp':
      return findSmtpProblem(check);
    case 'http':
      for (const url of check.urls) {
        const problem = await findHttpProblem(check, url);
        if (problem !== null) return `${url.path}: ${problem}`;
      }
      return null;
  }
}

async function findHttpProblem(check: HttpCheck, url: CheckedUrl): Promise<string | null> {
  const { connection, isTls, serverName, intervalMs } = check;
  const { connectTimeoutMs } = connection;
  const plain = await open(connection);
  const sni = serverName === null ? {} : { servername: serverName };
  // As in keepalived, only the reply counts: certificates of internal servers are often their own.
  const socket = isTls ? connectTls({ socket: plain, rejectUnauthorized: false, ...sni }) : plain;
  // Errors after the reply are ignored.
  socket.on('error', () => {});
  // A page that never ends must not keep the check from its next turn.
  const signal = AbortSignal.timeout(connectTimeoutMs + intervalMs);
  signal.addEventListener('abort', () => socket.destroy(new Error('the reply has no end')));
  try {
    const reply = new HttpReply(url);
    socket.setTimeout(connectTimeoutMs, () => socket.destroy(timeout(connectTimeoutMs)));
    socket.write(httpRequest(url, check));
    for await (const chunk of socket) {
      reply.push(chunk as Buffer);
      if (reply.isComplete) break;
    }
    return reply.findProblem();
  } finally {
    socket.destroy();
    close(plain, connection);
  }
}

async function findSmtpProblem({ connection, heloName }: SmtpCheck): Promise<string | null> {
  const { ip, port, connectTimeoutMs } = connection;
  const socket = connect({ host: ip, port, ...sourceOf(connection) }).setEncoding('latin1');
  // The limit applies to the connection, and to each reply.
  socket.setTimeout(connectTimeoutMs, () => {
    const seconds = connectTimeoutMs / 1000;
    socket.destroy(new Error(`the mail server ${ip} has not replied in ${seconds} s`));
  });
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
    socket.destroy();
  }
}

/** Resolves with a connection; rejects if there is none within the time limit. */
async function open(connection: CheckConnection): Promise<Socket> {
  const { ip, port, connectTimeoutMs } = connection;
  const socket = connect({ host: ip, port, ...sourceOf(connection) });
  socket.setTimeout(connectTimeoutMs, () => socket.destroy(timeout(connectTimeoutMs)));
  await once(socket, 'connect');
  socket.on('error', () => {});
  return socket;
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

function timeout(limitMs: number): Error {
  return new Error(`no reply in ${limitMs / 1000} s`);
}
