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
import { SmtpSocket } from './smtp-socket.ts';

/** Connects to real servers from this process. */
export class CheckConnections implements Prober {
  async probe(check: ConnectionCheck): Promise<Finding> {
    const problem = await findProblem(check).catch((error: Error) => textOf(error));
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
  const options = { host: ip, port, timeoutMs: connectTimeoutMs };
  const socket = new SmtpSocket({ ...options, ...sourceOf(connection) });
  try {
    const greeting = await socket.ask(null);
    if (greeting.code !== 220) return `greeting ${greeting.code} ${greeting.lines[0]}`;
    const reply = await socket.ask(`HELO ${heloName}`);
    if (reply.code !== 250) return `reply to HELO: ${reply.code} ${reply.lines[0]}`;
    await socket.ask('QUIT').catch(() => {});
    return null;
  } finally {
    socket.close();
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

function sourceOf({ bindTo, bindPort }: CheckConnection): {
  readonly localAddress?: string;
  readonly localPort?: number;
} {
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

function textOf(error: Error): string {
  switch ((error as NodeJS.ErrnoException).code) {
    case 'ECONNREFUSED':
      return 'connection refused';
    case 'ECONNRESET':
      return 'connection reset';
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return 'no route to the server';
    default:
      return error.message;
  }
}
