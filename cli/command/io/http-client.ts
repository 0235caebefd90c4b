import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { endpointToString, parseConnectString } from '../../../client/connect-string.ts';
import type { Login } from '../../login/login.ts';
import type { ServerAccess } from '../../tls/io/server-access.ts';
import { CommandError } from '../exit.ts';

const TIMEOUT_MS = 10_000;

/** Reply of a server to an HTTP request on its client port. */
export type HttpAnswer = { readonly status: number; readonly text: string };

/** Sends a request to the first server of `servers`. @throws CommandError if there is no reply */
export async function askOverHttp(
  servers: string,
  {
    method,
    path,
    login,
    access,
    headers = {},
    body = null,
    timeoutMs = TIMEOUT_MS,
  }: {
    readonly method: string;
    readonly path: string;
    readonly login: Pick<Login, 'authorization'>;
    readonly access: ServerAccess;
    readonly headers?: Readonly<Record<string, string>>;
    /** JSON. */
    readonly body?: string | null;
    readonly timeoutMs?: number;
  },
): Promise<HttpAnswer> {
  const [endpoint] = parseConnectString(servers).endpoints;
  const { host, port } = endpoint!;
  const { sockets, tls } = access;
  const authorization = await login.authorization();
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void =>
      reject(new CommandError(`cannot ask ${endpointToString(endpoint!)}: ${reason}`));
    const sent = request(
      {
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
      },
      (message) => {
        text(message).then(
          (reply) => resolve({ status: message.statusCode ?? 0, text: reply }),
          (error: Error) => fail(error.message),
        );
      },
    );
    sent.on('timeout', () => sent.destroy(new Error(`no reply within ${timeoutMs / 1000} s`)));
    sent.on('error', (error: NodeJS.ErrnoException) =>
      fail(
        error.code === 'ECONNRESET' && tls === false
          ? 'it does not answer HTTP; is it an Okapi server?'
          : sockets.explain(error, { host, port }),
      ),
    );
    sent.end(body ?? undefined);
  });
}
