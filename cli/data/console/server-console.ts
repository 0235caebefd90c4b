import type { OkapiClient } from '../../../client/okapi-client.ts';
import { type Address, addressText } from '../../../health/address.ts';
import type { EnsemblePorts } from '../../../health/ensemble-ports.ts';
import { probeServer } from '../../../health/probe-result.ts';
import type { MonotonicClock } from '../../../lib/clock.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { API_PREFIX } from '../../../subtree/api/api-query.ts';
import type { ApiErrorCode, ApiProblem } from '../../../subtree/api/api-types.ts';
import { objectIn } from '../../command/api-client.ts';
import { CommandError } from '../../command/exit.ts';
import { nullIfFailed } from '../../connect/null-if.ts';

export type ServerConsolePorts = {
  /** The servers that the command line names. */
  readonly named: readonly Address[];
  /** Returns the session if it is connected. */
  current(): OkapiClient | null;
  readonly servers: EnsemblePorts;
  /** Sends a request with the command's credentials. @throws CommandError if there is no reply */
  send(address: Address, request: ForwardedRequest): Promise<{ status: number; text: string }>;
  readonly clock: Pick<MonotonicClock, 'monotonicMs'>;
};

export type ForwardedRequest = {
  readonly method: string;
  readonly path: string;
  /** JSON. */
  readonly body: string | null;
  /** Gives the identities of the session; null without a connection to this server. */
  readonly ticket: string | null;
};

/** Time for which a server is not asked again whether it has a console. */
const KNOWN_MS = 30_000;
/** The same for a server that has not answered. */
const SILENT_MS = 2000;
/** Replies of a server that has no console for this user. */
const LACKS: readonly ApiErrorCode[] = [
  'NO_ROUTE',
  'DISABLED',
  'NOT_SUPPORTED',
  'UNAUTHENTICATED',
  'FOREIGN_REQUEST',
];
/** Replies to one request, which the command may be able to answer itself. */
const DECLINES: readonly ApiErrorCode[] = ['READ_ONLY', 'LOGIN_REQUIRED', 'UNAVAILABLE'];

/**
 * The console of an Okapi server, for the routes about members and clients. That server reaches the
 * other members if the user has only one forwarded port, and has the plots of the last minutes.
 */
export class ServerConsole {
  readonly #ports: ServerConsolePorts;
  readonly #known = new Map<string, { readonly has: Promise<boolean>; endMs: number }>();

  constructor(ports: ServerConsolePorts) {
    this.#ports = ports;
  }

  /**
   * Resolves with the JSON of a route; null if no server offers it, and nothing was done.
   *
   * @throws ApiError of the server; OUTCOME_UNKNOWN if a POST has got no reply
   */
  async ask(
    key: string,
    query: URLSearchParams = new URLSearchParams(),
    body: unknown = null,
  ): Promise<object | null> {
    const [method = '', name] = key.split(' ');
    const address = await this.#find();
    if (address === null) return null;
    const path = `${API_PREFIX}${name}${query.size === 0 ? '' : `?${query}`}`;
    const json = method === 'POST' ? JSON.stringify(body) : null;
    const ticket = await this.#ticketFor(address);
    const reply = await this.#ports
      .send(address, { method, path, body: json, ticket })
      .catch((error: unknown) => {
        if (!(error instanceof CommandError)) throw error;
        this.#avoid(address, SILENT_MS);
        if (method === 'GET') return null;
        throw new ApiError('OUTCOME_UNKNOWN', error.message, 'check whether it took effect');
      });
    if (reply === null) return null;
    const value = objectIn(reply.text);
    if (reply.status === 200 && value !== null) return value;
    const problem = value !== null && 'code' in value ? (value as ApiProblem) : null;
    if (problem === null || LACKS.includes(problem.code)) this.#avoid(address, KNOWN_MS);
    else if (!DECLINES.includes(problem.code)) throw ApiError.of(problem);
    return null;
  }

  /** Prefers the server of the session, which knows the session's identities. */
  async #find(): Promise<Address | null> {
    const { named, current } = this.#ports;
    const own = current()?.endpoint ?? null;
    const candidates = own === null ? named : [own];
    const answers = candidates.map((address) => this.#hasConsole(address));
    for (const [at, has] of answers.entries()) if (await has) return candidates[at]!;
    return null;
  }

  /** Apache's server would log each HTTP request as an invalid packet. */
  #hasConsole(address: Address): Promise<boolean> {
    const { servers, clock } = this.#ports;
    const known = this.#known.get(addressText(address));
    if (known !== undefined && clock.monotonicMs() < known.endMs) return known.has;
    const has = probeServer(address, servers).then(({ answer, report }) => {
      const isOkapi = report !== null || (answer.kind === 'serves' ? answer.facts.isOkapi : null);
      entry.endMs = clock.monotonicMs() + (isOkapi === null ? SILENT_MS : KNOWN_MS);
      return isOkapi === true;
    });
    const entry = { has, endMs: Number.POSITIVE_INFINITY };
    this.#known.set(addressText(address), entry);
    return has;
  }

  #avoid(address: Address, ms: number): void {
    const endMs = this.#ports.clock.monotonicMs() + ms;
    this.#known.set(addressText(address), { has: Promise.resolve(false), endMs });
  }

  async #ticketFor(address: Address): Promise<string | null> {
    const client = this.#ports.current();
    if (client?.endpoint == null || addressText(client.endpoint) !== addressText(address)) {
      return null;
    }
    return client.httpTicket().catch(nullIfFailed);
  }
}
