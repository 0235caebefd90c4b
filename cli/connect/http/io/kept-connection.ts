import { Agent, request } from 'node:http';
import type { Socket } from 'node:net';
import type { Endpoint } from '../../../../client/connect-string.ts';
import { endAuthorized } from '../../../../lib/io/send-http.ts';
import type { HttpLink, LinkReply } from '../../../command/context.ts';
import { ConnectionCredentials } from '../../login/io/local-token.ts';
import type { Login } from '../../login/login.ts';
import { refusalWords, refusedCredentials } from '../../login/refusal-words.ts';
import type { ServerAccess } from '../../tls/io/server-access.ts';

export type KeptConnectionPorts = {
  readonly login: Pick<Login, 'authorization'>;
  /** Returns the present TLS settings, for a new connection. */
  readonly access: () => Promise<ServerAccess>;
};

/** Limits the memory that a wrong server can take. */
const MAX_REPLY_BYTES = 32 << 20;

class SilenceError extends Error {}

/** A keep-alive connection to a server, which is opened again when needed. */
export class KeptConnection implements HttpLink {
  readonly #endpoint: Endpoint;
  readonly #ports: KeptConnectionPorts;
  #connection: Connection | null = null;
  #last: Promise<unknown> = Promise.resolve();

  constructor(endpoint: Endpoint, ports: KeptConnectionPorts) {
    this.#endpoint = endpoint;
    this.#ports = ports;
  }

  post(path: string, silenceMs: number): Promise<LinkReply> {
    const post = (): Promise<LinkReply> => this.#post(path, silenceMs);
    const reply = this.#last.then(post, post);
    this.#last = reply;
    return reply;
  }

  async #post(path: string, silenceMs: number): Promise<LinkReply> {
    const authorization = await this.#ports.login.authorization();
    const kept = this.#connection?.isOpen === true ? this.#connection : null;
    const connection = kept ?? new Connection(this.#endpoint, await this.#ports.access());
    this.#connection = connection;
    try {
      const reply = await connection.post({ path, authorization, silenceMs });
      // The next connection can have a new certificate, or reach another member of a load balancer.
      if ([401, 403, 404, 503].includes(reply.status)) connection.close();
      return reply;
    } catch (cause) {
      connection.close();
      if (cause instanceof SilenceError) throw cause;
      // The server can close an idle connection just when it is used.
      if (kept !== null) return this.#post(path, silenceMs);
      throw new Error(connection.explain(cause as Error), { cause });
    }
  }
}

type Post = {
  readonly path: string;
  readonly authorization: string | null;
  readonly silenceMs: number;
};

class Connection {
  readonly #endpoint: Endpoint;
  readonly #access: ServerAccess;
  /** Its idle socket does not keep the process alive. */
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  readonly #local = new ConnectionCredentials(null);
  #socket: Socket | null = null;

  constructor(endpoint: Endpoint, access: ServerAccess) {
    this.#endpoint = endpoint;
    this.#access = access;
    const createConnection = (_: unknown, fail: (error: Error) => void): Socket | undefined => {
      // The agent would replace a closed socket, with the certificate of that time.
      if (this.#socket !== null) return void fail(new Error('the connection has ended'));
      this.#socket = access.sockets.open(endpoint);
      return this.#socket;
    };
    Object.assign(this.#agent, { createConnection });
  }

  get isOpen(): boolean {
    return this.#socket?.writable === true;
  }

  close(): void {
    this.#socket?.destroy();
  }

  post({ path, authorization, silenceMs }: Post): Promise<LinkReply> {
    const { tls } = this.#access;
    const certificate = tls !== false && tls.cert !== undefined ? 'x509' : null;
    const headers = { host: 'localhost' };
    let timer: NodeJS.Timeout | undefined;
    return new Promise<LinkReply>((resolve, reject) => {
      // Ticks are counted, so that a pause of this process is not taken for one of the server.
      let silentTicks = 0;
      timer = setInterval(() => {
        if (++silentTicks < 10) return;
        const remedy = 'check the server and the network';
        reject(new SilenceError(`no reply within ${silenceMs / 1000} s; ${remedy}`));
      }, silenceMs / 10);
      const sent = request({ method: 'POST', path, headers, agent: this.#agent }, (message) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        message.on('error', () => reject(new Error('the connection ended during the reply')));
        message.on('data', (chunk: Buffer) => {
          silentTicks = 0;
          chunks.push(chunk);
          bytes += chunk.length;
          if (bytes > MAX_REPLY_BYTES) reject(new Error('its reply is too long'));
        });
        const status = message.statusCode ?? 0;
        const refusal = refusedCredentials(
          { status, headers: message.headers },
          this.#local.denial,
        );
        message.on('end', () =>
          resolve({
            status,
            body: refusal === null ? Buffer.concat(chunks) : Buffer.from(refusalWords(refusal)),
          }),
        );
      });
      endAuthorized(
        sent.on('error', reject),
        async (socket) => authorization ?? (await this.#local.authorize(socket)) ?? certificate,
      );
    }).finally(() => clearInterval(timer));
  }

  explain(error: NodeJS.ErrnoException): string {
    const { sockets } = this.#access;
    const reason = sockets.explain(error, this.#endpoint);
    if (!/^(ECONNRESET|EPIPE|HPE_)/.test(error.code ?? '')) return reason;
    const other = sockets.refusal ?? 'it expects TLS (--client-configuration)';
    return `it does not answer HTTP: it is Apache ZooKeeper or has http.enabled=false (use its data directory), or ${other}`;
  }
}
