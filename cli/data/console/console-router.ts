import type { Log } from '../../../lib/log.ts';
import { API_ROUTES } from '../../../server/ops/http/access-table.ts';
import { ApiDispatch, problemReply } from '../../../server/ops/http/api/api-dispatch.ts';
import type { ApiHandler, ApiHandlers, Caller } from '../../../server/ops/http/api/api-handler.ts';
import { whyForeignToApi, whyForeignToPage } from '../../../server/ops/http/foreign-request.ts';
import {
  type HttpReply,
  type HttpRequest,
  textReply,
} from '../../../server/ops/http/http-message.ts';
import {
  CONSOLE_PATH,
  consoleReply,
  isForConsole,
  type StaticFiles,
} from '../../../server/ops/http/static.ts';
import type { Clock } from '../../../server/ports.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { API_PREFIX, TICKET_HEADER } from '../../../subtree/api/api-query.ts';
import type { ApiLogin, ApiMe } from '../../../subtree/api/api-types.ts';
import { MAX_REQUEST_BYTES } from '../../connect/client-tree.ts';
import { explained } from './api-failure.ts';
import type { ConsoleAccess } from './console-access.ts';

export type ConsoleRouterParts = {
  readonly isReadOnly: boolean;
  readonly access: ConsoleAccess;
  readonly me: () => Promise<ApiMe>;
  readonly handlers: ApiHandlers;
  readonly files: StaticFiles;
  readonly clock: Pick<Clock, 'setTimer' | 'wallMs'>;
  readonly log: Log;
};

/** Any port, because `ssh -L` can forward another one. */
const LOOPBACK_HOST = /^(127\.0\.0\.1|localhost|\[::1\])(:\d{1,5})?$/i;
/** A ticket lasts as long as the command. This is the longest delay of a timer. */
const TICKET_MS = 2 ** 31 - 1;

/** The servers decide what the command's credentials permit, so no handler needs its identities. */
const VISITOR: Caller = {
  address: '127.0.0.1',
  certificate: null,
  ids: [],
  users: [],
  isLoggedIn: true,
  isAdmin: false,
  znodeAccess: 'acls',
  historyAccess: 'acls',
  authorization: null,
};

/** Answers the HTTP requests of `okapi console`. Without a ticket, only the static files. */
export class ConsoleRouter {
  readonly #parts: ConsoleRouterParts;
  readonly #dispatch: ApiDispatch;

  constructor(parts: ConsoleRouterParts) {
    const { isReadOnly, access, clock, log } = parts;
    this.#parts = parts;
    this.#dispatch = new ApiDispatch(
      {
        mode: isReadOnly ? 'readOnly' : 'on',
        readOnlyReason: 'okapi console was started with --read-only',
        maxRequestBytes: MAX_REQUEST_BYTES,
      },
      {
        admit: ({ name }, { headers }) => {
          if (name !== `${API_PREFIX}login`) access.check(headers[TICKET_HEADER]);
          return VISITOR;
        },
        handlerOf: async (key, request) => this.#handlerOf(key, request),
        clock,
        log,
      },
    );
  }

  /** Never rejects. */
  async answer(request: HttpRequest): Promise<HttpReply> {
    const { path, headers } = request;
    // A foreign page whose name resolves to this machine has that name here (DNS rebinding).
    const ofHost = LOOPBACK_HOST.test(headers['host'] ?? '')
      ? null
      : 'okapi console answers only as 127.0.0.1 or localhost';
    if (path.startsWith(API_PREFIX)) {
      const foreign = ofHost ?? whyForeignToApi(request);
      if (foreign !== null) return problemReply(new ApiError('FOREIGN_REQUEST', foreign));
      const rows = API_ROUTES.filter(({ name }) => name === path);
      return this.#dispatch.answer(request, rows);
    }
    const foreign = ofHost ?? whyForeignToPage(request);
    if (foreign !== null) return textReply(403, `${foreign}\n`);
    if (!isForConsole(request)) return textReply(404, `the console is at ${CONSOLE_PATH}\n`);
    return consoleReply(request, this.#parts.files).catch(() =>
      textReply(500, 'cannot read the files of the console; install Okapi again\n'),
    );
  }

  #handlerOf(key: keyof ApiHandlers, { headers }: HttpRequest): ApiHandler | undefined {
    const { access, me, handlers } = this.#parts;
    switch (key) {
      case 'GET me':
        return async () => ({ kind: 'json', value: await me() });
      case 'POST login':
        return async ({ body }) => ({ kind: 'json', value: await this.#logIn(body) });
      case 'POST logout':
        return () => {
          access.revoke(headers[TICKET_HEADER] ?? '');
          return { kind: 'json', value: {} };
        };
      default: {
        const handler = handlers[key];
        return handler && ((request) => explained((async () => handler(request))()));
      }
    }
  }

  async #logIn(body: unknown): Promise<ApiLogin> {
    const code = (body as { readonly code?: unknown } | null)?.code;
    if (typeof code !== 'string') {
      const problem = 'cannot log in: okapi console uses the credentials from its command line';
      throw new ApiError('BAD_REQUEST', problem, 'open the link that it prints');
    }
    const ticket = this.#parts.access.redeem(code);
    return { ticket, expiresInMs: TICKET_MS, me: await this.#parts.me() };
  }
}
