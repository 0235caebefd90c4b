import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { endpointToString, parseConnectString } from '../../../../client/connect-string.ts';
import type { Download, HttpAnswer } from '../../../command/context.ts';
import { CommandError } from '../../../command/exit.ts';
import type { Login } from '../../login/login.ts';
import type { ServerAccess } from '../../tls/io/server-access.ts';

const TIMEOUT_MS = 10_000;

type HttpQuestion = {
  readonly method: string;
  readonly path: string;
  readonly login: Pick<Login, 'authorization'>;
  readonly access: ServerAccess;
  readonly headers?: Readonly<Record<string, string>>;
  /** JSON. */
  readonly body?: string | null;
  /** Limit for the time in which nothing arrives. */
  readonly timeoutMs?: number;
};

/** Sends a request to the first server of `servers`. @throws CommandError if there is no reply */
export function askOverHttp(servers: string, question: HttpQuestion): Promise<HttpAnswer> {
  return readOverHttp(servers, question, async ({ status, headers, text }) => ({
    status,
    headers,
    text: await text(),
  }));
}

/**
 * Sends a request as {@link askOverHttp} does, and passes the reply to `read` while it arrives. The
 * connection ends with `read`.
 */
export async function readOverHttp<T>(
  servers: string,
  { method, path, login, access, headers = {}, body = null, timeoutMs = TIMEOUT_MS }: HttpQuestion,
  read: (reply: Download) => Promise<T>,
): Promise<T> {
  const [endpoint] = parseConnectString(servers).endpoints;
  const { host, port } = endpoint!;
  const { sockets, tls } = access;
  const authorization = await login.authorization();
  const sent = request({
    host,
    port,
    method,
    path,
    timeout: timeoutMs,
    createConnection: () => sockets.open(endpoint!),
    headers: {
      host: 'localhost',
      ...(authorization === null ? {} : { authorization }),
      ...(body === null ? {} : { 'content-type': 'application/json' }),
      ...headers,
    },
  });
  let reason = 'the connection ended during the reply';
  const failure = (): Error =>
    new CommandError(`cannot ask ${endpointToString(endpoint!)}: ${reason}`);
  const message = await new Promise<IncomingMessage>((resolve, reject) => {
    let isHttp = tls !== false;
    sent.on('response', (response) => {
      isHttp = true;
      resolve(response);
    });
    sent.on('timeout', () => sent.destroy(new Error(`no reply within ${timeoutMs / 1000} s`)));
    sent.on('error', (error: NodeJS.ErrnoException) => {
      reason =
        error.code === 'ECONNRESET' && !isHttp
          ? 'it does not answer HTTP; is it an Okapi server?'
          : sockets.explain(error, { host, port });
      reject(failure());
    });
    sent.end(body ?? undefined);
  });
  async function* chunks(): AsyncGenerator<Buffer> {
    try {
      yield* message;
    } catch {
      throw failure();
    }
  }
  try {
    const { statusCode: status = 0 } = message;
    return await read({
      status,
      headers: message.headers,
      body: chunks(),
      text: () => text(chunks()),
    });
  } finally {
    if (!message.readableEnded) sent.destroy();
  }
}
