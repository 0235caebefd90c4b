import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';

/** Returns the header Authorization for the other end of a connected socket; null for none. */
export type Authorize = (socket: Socket) => Promise<string | null>;

export type HttpRequestOptions = {
  /** Returns the connection, which serves only this request. */
  readonly connect: () => Socket;
  /** Default GET. */
  readonly method?: string;
  readonly path: string;
  /** `host` is `localhost` unless it is named here. Servers accept that name at any address. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly authorize?: Authorize;
  readonly body?: string | null;
  /** Limit for the time in which nothing arrives, from connecting to the end of the reply. */
  readonly silenceMs?: number;
  readonly signal?: AbortSignal;
};

/**
 * Sends one HTTP request to a server, and resolves when the reply begins. A later failure is thrown
 * by the reading of the reply. Destroying the reply closes the connection.
 */
export function sendHttp(options: HttpRequestOptions): Promise<IncomingMessage> {
  const { connect, method, path, body, silenceMs, signal } = options;
  const headers = { host: 'localhost', ...options.headers };
  return new Promise((resolve, reject) => {
    let reply: IncomingMessage | undefined;
    // It is called after the headers were found valid. Otherwise, the socket would have no owner.
    const createConnection = (): Socket => {
      const socket = connect();
      // Without an agent, Node.js ignores the option `timeout` of a request.
      if (silenceMs === undefined) return socket;
      return socket.setTimeout(silenceMs, () =>
        (reply ?? sent).destroy(new Error(`no reply within ${silenceMs / 1000} s`)),
      );
    };
    const sent = request({ method, path, headers, signal, createConnection }, (message) => {
      reply = message;
      resolve(message);
    });
    sent.on('error', reject);
    if (options.authorize === undefined) sent.end(body ?? undefined);
    else endAuthorized(sent, options.authorize, body);
  });
}

/** Sends a request once it is known which of the addresses of a name has been reached. */
export function endAuthorized(
  sent: ClientRequest,
  authorize: Authorize,
  body?: string | null,
): void {
  const send = async (socket: Socket): Promise<void> => {
    // If the connection fails, the request reports it.
    if (socket.connecting) await new Promise((resolve) => socket.once('connect', resolve));
    const authorization = await authorize(socket);
    if (authorization !== null) sent.setHeader('authorization', authorization);
    sent.end(body ?? undefined);
  };
  sent.once('socket', (socket) => send(socket).catch((error: Error) => sent.destroy(error)));
}
