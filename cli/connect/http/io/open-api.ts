import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import type { OkapiClient } from '../../../../client/okapi-client.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { type Address, addressText } from '../../../../health/address.ts';
import { type Authorize, sendHttp } from '../../../../lib/io/send-http.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { TICKET_HEADER } from '../../../../subtree/api/api-query.ts';
import type { ApiProblem } from '../../../../subtree/api/api-types.ts';
import { ApiClient, type LinesReply, objectIn } from '../../../command/api-client.ts';
import { CommandError } from '../../../command/exit.ts';
import { ConnectionCredentials } from '../../login/io/local-token.ts';
import type { Login } from '../../login/login.ts';
import type { ServerAccess } from '../../tls/io/server-access.ts';

/** Longest silence of a query: more than the time after which the server ends it. */
const QUERY_SILENCE_MS = 330_000;
const FROM_FILES = 'read its data directory or a backup with --from';

/**
 * Opens the API of the server to which a session is connected, with the identities of that
 * connection, the token of `login` or of a local server, and the same TLS settings.
 *
 * @throws CommandError if the server has no API; ZkError
 */
export async function openApi(
  session: OkapiClient,
  { login, access }: { readonly login: Login; readonly access: ServerAccess },
): Promise<ApiClient> {
  const token = await login.token();
  let held = await ticketOf(session);
  return new ApiClient(addressText(held.address), async (target) => {
    const send = async (): Promise<LinesReply> => {
      const credentials = new ConnectionCredentials(token && `Bearer ${token}`);
      const headers = { [TICKET_HEADER]: held.ticket };
      const query = { target, headers, silenceMs: QUERY_SILENCE_MS };
      const reply = await get(held.address, { ...query, authorize: credentials.authorize }, access);
      const { denial, hasLocalToken } = credentials;
      if (reply.status === 403 && denial !== null) return withRemedy(reply, denial);
      if (reply.status !== 401 || !hasLocalToken) return reply;
      // A member of 0.5.0, or one that has had no leader yet, lacks this token.
      await arrayOf(reply.lines);
      return get(held.address, query, access);
    };
    const reply = await send();
    if (reply.status !== 401) return reply;
    // The session may have another connection by now.
    const { ticket } = held;
    const lines = await arrayOf(reply.lines);
    held = await ticketOf(session);
    return held.ticket === ticket ? { ...reply, lines } : send();
  });
}

/** Replaces the remedy of a refusal for which the token is missing. */
async function withRemedy({ status, lines }: LinesReply, remedy: string): Promise<LinesReply> {
  const replaced = (await arrayOf(lines)).map((line) => {
    const problem = objectIn(line) as ApiProblem | null;
    return problem?.code === 'NOT_ADMINISTRATOR' ? JSON.stringify({ ...problem, remedy }) : line;
  });
  return { status, lines: replaced };
}

function arrayOf(lines: LinesReply['lines']): Promise<string[]> {
  return Readable.from(lines).toArray();
}

async function ticketOf(
  session: OkapiClient,
): Promise<{ readonly address: Address; readonly ticket: string }> {
  await session.whenConnected();
  const address = session.endpoint;
  if (address === null) throw new CommandError('the connection was lost; try again');
  const failure = `cannot read the history from ${addressText(address)}`;
  try {
    const ticket = await session.httpTicket();
    if (ticket !== null) return { address, ticket };
    throw new CommandError(`${failure}: it has http.enabled=false; remove that, or ${FROM_FILES}`, {
      code: 'NO_HISTORY',
    });
  } catch (error) {
    if (!isZkError(error, ErrorCode.UNIMPLEMENTED)) throw error;
  }
  // The server closes the connection. A request fails until the client has noticed that.
  await session.exists('/').catch(() => null);
  const why = 'it is Apache ZooKeeper, which serves no history';
  throw new CommandError(`${failure}: ${why}; ${FROM_FILES}`, { code: 'NO_HISTORY' });
}

type Get = {
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly silenceMs: number;
  readonly authorize?: Authorize;
};

async function get(
  address: Address,
  { target, ...request }: Get,
  { sockets }: ServerAccess,
): Promise<LinesReply> {
  const failure = (error: unknown): CommandError =>
    new CommandError(
      `cannot ask ${addressText(address)}: ${sockets.explain(error as Error, address)}`,
    );
  const connect = () => sockets.open(address);
  const message = await sendHttp({ connect, path: target, ...request }).catch((error) => {
    throw failure(error);
  });
  return { status: message.statusCode ?? 0, lines: linesOf(message, failure) };
}

async function* linesOf(
  message: IncomingMessage,
  failure: (error: unknown) => CommandError,
): AsyncGenerator<string> {
  let rest = '';
  try {
    for await (const chunk of message.setEncoding('utf8')) {
      const lines = (chunk as string).split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop()!;
      yield* lines;
    }
  } catch (error) {
    throw failure(error);
  }
  if (rest !== '') yield rest;
}
