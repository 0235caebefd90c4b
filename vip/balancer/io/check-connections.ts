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

type SmtpReply = {
  readonly code: number;
  /** Lines without their code. */
  readonly lines: readonly string[];
};

type Waiting = {
  readonly resolve: (reply: SmtpReply) => void;
  readonly reject: (error: Error) => void;
};

/** The connection of an `SMTP_CHECK`. */
class SmtpSocket {
  readonly #host: string;
  readonly #timeoutMs: number;
  readonly #socket: Socket;
  #received = '';
  #failure: Error | null = null;
  /** The promise that waits for a reply; null if none does. */
  #waiting: Waiting | null = null;

  /** @param options.timeoutMs limit for the connection, and for each reply */
  constructor(options: {
    readonly host: string;
    readonly port: number;
    readonly timeoutMs: number;
    readonly localAddress?: string;
    readonly localPort?: number;
  }) {
    const { host, timeoutMs, ...rest } = options;
    this.#host = host;
    this.#timeoutMs = timeoutMs;
    this.#socket = connect({ host, ...rest });
    this.#listen();
  }

  /** Sends a line, if there is one, and resolves with the next reply. */
  ask(text: string | null): Promise<SmtpReply> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== null) {
        reject(this.#failure);
        return;
      }
      if (text !== null) this.#socket.write(`${text}\r\n`);
      this.#waiting = { resolve, reject };
      this.#deliver();
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #listen(): void {
    const socket = this.#socket;
    const fail = (error: Error): void => {
      this.#failure ??= error;
      this.#waiting?.reject(this.#failure);
      socket.destroy();
    };
    socket.setEncoding('latin1');
    socket.setTimeout(this.#timeoutMs, () => {
      fail(
        new Error(`the mail server ${this.#host} has not replied in ${this.#timeoutMs / 1000} s`),
      );
    });
    socket.on('error', (error) => fail(error));
    socket.on('close', () => fail(new Error(`the mail server ${this.#host} has hung up`)));
    socket.on('data', (text: string) => {
      this.#received += text;
      if (this.#received.length > MAX_REPLY_LENGTH) fail(new Error('the reply is too long'));
      else this.#deliver();
    });
  }

  /** Passes a reply on when its last line has arrived: the one without a `-` after its code. */
  #deliver(): void {
    const reply = /^(?:\d{3}-[^\n]*\n)*(\d{3})(?:[ \r][^\n]*)?\n/.exec(this.#received);
    if (reply === null || this.#waiting === null) return;
    const [text, code] = reply;
    this.#received = this.#received.slice(text.length);
    const lines = text.trimEnd().split(/\r?\n/);
    this.#waiting.resolve({ code: Number(code), lines: lines.map((line) => line.slice(4)) });
    this.#waiting = null;
  }
}
