import { text } from 'node:stream/consumers';
import {
  endpointToString,
  isSrvName,
  parseConnectString,
} from '../../../../client/connect-string.ts';
import { resolveServers } from '../../../../client/io/resolve.ts';
import { sendHttp } from '../../../../lib/io/send-http.ts';
import { toRefusalHeader } from '../../../../server/ops/http/refusal-header.ts';
import type { Download, HttpAnswer } from '../../../command/context.ts';
import { CommandError } from '../../../command/exit.ts';
import { ConnectionCredentials } from '../../login/io/local-token.ts';
import type { Login } from '../../login/login.ts';
import { refusalWords, refusedCredentials } from '../../login/refusal-words.ts';
import type { ServerAccess } from '../../tls/io/server-access.ts';

const QUESTION_TIMEOUT_MS = 30_000;
/** A hand-over can wait for an election, and the end of a session for its lease. */
const ACTION_TIMEOUT_MS = 600_000;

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
  { method, path, login, access, headers = {}, body = null, timeoutMs }: HttpQuestion,
  read: (reply: Download) => Promise<T>,
): Promise<T> {
  const { endpoints } = parseConnectString(servers);
  const [endpoint] = (isSrvName(servers) && (await resolveServers(endpoints[0]!))) || endpoints;
  const { sockets, tls } = access;
  const credentials = new ConnectionCredentials(await login.authorization());
  const failure = (error: unknown, ifReset: string | null): CommandError => {
    const isReset = (error as NodeJS.ErrnoException).code === 'ECONNRESET';
    const reason = (isReset && ifReset) || sockets.explain(error as Error, endpoint!);
    return new CommandError(`cannot ask ${endpointToString(endpoint!)}: ${reason}`);
  };
  const message = await sendHttp({
    connect: () => sockets.open(endpoint!),
    method,
    path,
    headers: { ...(body !== null && { 'content-type': 'application/json' }), ...headers },
    authorize: credentials.authorize,
    body,
    silenceMs: timeoutMs ?? (method === 'POST' ? ACTION_TIMEOUT_MS : QUESTION_TIMEOUT_MS),
  }).catch((error: unknown) => {
    throw failure(error, tls === false ? 'it does not answer HTTP; is it an Okapi server?' : null);
  });
  async function* chunks(): AsyncGenerator<Buffer> {
    try {
      yield* message;
    } catch (error) {
      throw failure(error, 'the connection ended during the reply');
    }
  }
  try {
    const { statusCode: status = 0 } = message;
    const refusal = refusedCredentials({ status, headers: message.headers }, credentials.denial);
    return await read({
      status,
      headers: refusal === null ? message.headers : toRefusalHeader(refusal),
      body: chunks(),
      text: async () => (refusal === null ? text(chunks()) : refusalWords(refusal)),
    });
  } finally {
    if (!message.readableEnded) message.destroy();
  }
}
