import assert from 'node:assert';
import type { Config } from '../../../config/config-type.ts';
import { whitelistEntryOf } from '../../../config/four-letter-words.ts';
import type { Log } from '../../../lib/log.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import { Permission } from '../../../protocol/permission.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { TICKET_HEADER } from '../../../subtree/api/api-query.ts';
import { isSameSecret } from '../../clients/auth/connection-tickets.ts';
import { meetsRequirement } from '../../clients/connection/authenticator.ts';
import { ALL_NAMES, type ShownNames } from '../../metrics/shown-names.ts';
import type { HttpListenerKind, Need } from '../admin/access.ts';
import { type AccessConfig, type ApiRoute, type Route, requirementOf } from './access-table.ts';
import type { ApiBackend } from './api/api-backend.ts';
import type { Caller } from './api/api-handler.ts';

import { LOGIN_FORMS, LOGIN_MS, type Login, type LoginRequest, Logins } from './api/logins.ts';
import { accessOf, type Users } from './caller-access.ts';
import { type Credentials, parseCredentials } from './credentials.ts';
import { mayBeUrlAlone } from './foreign-request.ts';
import type { HttpReply, HttpRequest } from './http-message.ts';
import { type NamesConfig, publicNames } from './public-names.ts';
import { ADMIN_REMEDY, type RefusalCode, toRefusalHeader } from './refusal-header.ts';

export type AuthorizerConfig = AccessConfig &
  NamesConfig &
  Pick<Config, 'superDigest' | 'superCertificate'>;

export type AuthorizerPorts = {
  /** Returns the admin token; null if it cannot be read. */
  readonly token: () => string | null;
  /** Returns null while the data is loaded. */
  readonly users: () => Users | null;
  /** Returns null while the data is loaded. */
  readonly api: () => ApiBackend | null;
  readonly logins: Logins;
  readonly log: Log;
};

/** Why a request is not executed, and what to do. */
export type Refusal = {
  readonly status: 401 | 403 | 404 | 405 | 503;
  readonly reason: string;
  readonly headers?: HttpReply['headers'];
};

export const LOADING_DATA = 'the server is loading its data';

const USED_LINK = {
  problem: 'this link has already been used or has expired',
  remedy: 'for another, run okapi console on the server’s machine',
} as const;

const URL_ALONE = {
  problem: 'SSRF protection: a plain URL request cannot read znodes or clients',
  remedy: "add a header, as in curl -H 'Okapi-Request: 1'",
} as const;

const LOG_IN =
  'log in with the admin token or as a user that the ACL names, or run okapi console; http.anonymous=true opens znodes to everybody';

const EACH_PERMISSION = [1, 2, 4, 8, 16].filter((bit) => (Permission.ALL & bit) !== 0);

/** Decides whether a request has what its row of `access-table.ts` requires. */
export class Authorizer {
  readonly #config: AuthorizerConfig;
  readonly #ports: AuthorizerPorts;

  constructor(config: AuthorizerConfig, ports: AuthorizerPorts) {
    this.#config = config;
    this.#ports = ports;
  }

  /** Returns why a request is refused; null if it is permitted. Logs refused credentials. */
  check(route: Route, listener: HttpListenerKind, request: HttpRequest): Refusal | null {
    const required = requirementOf(route, listener, this.#config);
    switch (required.kind) {
      case 'nothing':
        return null;
      case 'client':
        if (this.#isOfClient(request)) return null;
        return this.#checkCredentials(request, 'admin');
      case 'ACLs':
      case 'ticket':
        return assert.fail('the routes of the API are checked by `admit`');
      case 'absent':
        return { status: 404, reason: `this port does not have ${request.path}` };
      case 'restricted':
        return this.#restricted(request, route, required.setting);
      case 'missing word':
        return this.#missingWord(request, required.word);
      case 'root ACL':
        return this.#checkCredentials(request, required.kind);
      case 'admin':
        if (required.missingWord === null || request.headers['authorization'] !== undefined) {
          return this.#checkCredentials(request, required.kind);
        }
        return this.#unauthorized(request, route.access[listener], required.missingWord);
    }
  }

  /**
   * Returns who has sent a request for one of `API_ROUTES` to a client port. The ACLs of znodes are
   * checked later, with the caller's identities.
   *
   * @throws ApiError if the credentials are invalid, or not those that the row requires
   */
  admit(route: ApiRoute, request: HttpRequest, backend: ApiBackend): Caller {
    const { path, headers } = request;
    const required = requirementOf(route, 'client', this.#config);
    // An ended ticket, or the header of a proxy, must not prevent the next login.
    const given = route.access.client === 'nothing' ? {} : headers;
    const counted = required.kind === 'ticket' ? sessionTicketOf(request) : given;
    const caller = this.#caller({ ...request, headers: counted }, backend);
    const { enforceAuth } = this.#config;
    if (route.access.client === 'nothing') return caller;
    if (required.kind === 'missing word') {
      throw new ApiError('DISABLED', this.#missingWord(request, required.word).reason);
    }
    if (required.kind === 'admin') {
      if (caller.isAdmin) return caller;
      const problem = `${path} needs the token, or the super user`;
      throw new ApiError('NOT_ADMINISTRATOR', problem, ADMIN_REMEDY);
    }
    const isAsClient = required.kind === 'ACLs' || required.kind === 'ticket';
    if (isAsClient && !meetsRequirement(caller.ids, enforceAuth)) {
      const problem = `the server requires authentication by ${enforceAuth.schemes.join(' or ')}`;
      const byAddress = enforceAuth.schemes.includes('ip') ? ', or set http.ipAcls=true' : '';
      const remedy = `send the ticket of a connection that has logged in, as ${TICKET_HEADER}${byAddress}`;
      throw new ApiError('UNAUTHENTICATED', problem, remedy);
    }
    if (route.topic === 'status' || route.topic === 'login' || caller.isAdmin) return caller;
    if (required.kind === 'client' && caller.znodeAccess !== 'acls') {
      const problem = `${path} needs admin credentials, or the ticket of a connection`;
      throw new ApiError(
        'LOGIN_REQUIRED',
        problem,
        'log in with the admin token, or run okapi console',
      );
    }
    if (caller.znodeAccess === 'none') {
      throw new ApiError('LOGIN_REQUIRED', 'znodes need a login over HTTP', LOG_IN);
    }
    // A program that fetches URLs for others gets znodes by `http.anonymous`, or by its own address
    // or certificate.
    if (mayBeUrlAlone(request)) {
      throw new ApiError('UNAUTHENTICATED', URL_ALONE.problem, URL_ALONE.remedy);
    }
    return caller;
  }

  /**
   * Starts a login, which replaces that of the request's ticket and keeps what `given` lacks. Only
   * credentials that are sent again get more time, and a link takes over none.
   *
   * @throws ApiError if the credentials are invalid
   */
  logIn(
    given: LoginRequest,
    request: HttpRequest,
    backend: ApiBackend,
  ): { readonly ticket: string; readonly lifeMs: number; readonly caller: Caller } {
    const { logins, log } = this.#ports;
    const earlierTicket = request.headers[TICKET_HEADER] ?? '';
    const isLink = given.isLink === true;
    const replaced = isLink ? null : logins.toReplace(earlierTicket);
    const earlier = replaced?.login;
    const login = {
      user: given.user ?? earlier?.user ?? null,
      token: given.token ?? earlier?.token ?? null,
      isSecure: request.isSecure !== false || earlier?.isSecure === true,
      isLink,
    };
    if (login.user === null && login.token === null) {
      throw earlierTicket === ''
        ? new ApiError('BAD_REQUEST', 'cannot log in: the user is missing', LOGIN_FORMS)
        : new ApiError('UNAUTHENTICATED', USED_LINK.problem, USED_LINK.remedy);
    }
    const caller = this.#caller({ ...request, headers: {} }, backend, login);
    logins.delete(earlierTicket);
    const { address: client, users, isAdmin } = caller;
    log.info({ client, users, hasProof: isAdmin }, 'logged in to the console');
    const takesOver = login.user !== given.user || login.token !== given.token;
    const lifeMs = takesOver ? replaced!.lifeMs : LOGIN_MS;
    return { ticket: logins.add(login, client, lifeMs), lifeMs, caller };
  }

  /** Ends the login of the request's ticket, if there is one. */
  logOut({ headers }: HttpRequest): void {
    this.#ports.logins.delete(headers[TICKET_HEADER] ?? '');
  }

  /** Ends the logins that the configuration no longer permits, so that none can work again later. */
  endRefusedLogins(): void {
    this.#ports.logins.endIf(({ token }) => {
      if (this.#config.http?.console === 'off') return true;
      const credentials = token === null ? null : parseCredentials(token);
      return credentials?.kind === 'token' && this.#verifyToken(credentials.token) !== null;
    });
  }

  /** Returns which names the metrics in the reply to a permitted request may contain. */
  namesFor(listener: HttpListenerKind, request: HttpRequest): ShownNames {
    const names = publicNames(listener, this.#config, this.#ports.users());
    if (names.znodes && names.clients) return names;
    return this.#checkCredentials(request, 'admin') === null ? ALL_NAMES : names;
  }

  /** Joins the identities of certificate, ticket and `Authorization`, or of `given`. */
  #caller(request: HttpRequest, backend: ApiBackend, given: Login | null = null): Caller {
    const users = this.#ports.users();
    assert(users !== null, 'a server with an API has loaded its data');
    const { access } = users;
    const { headers, remoteAddress: address, certificate, path } = request;
    const refuse = (reason: string, remedy: string | null = null): never => {
      this.#ports.log.warn({ client: address, path, reason }, 'HTTP credentials refused');
      throw new ApiError('UNAUTHENTICATED', reason, remedy);
    };
    // The address can be that of a proxy, or of a program that sends requests for others.
    const counts = ({ scheme }: Id): boolean =>
      scheme !== 'ip' || this.#config.http?.hasIpAcls === true;
    const ids = access.initialIds(address, certificate).filter(counts);
    const add = (further: readonly Id[]): void => {
      const isNew = (it: Id): boolean => !ids.some((o) => o.scheme === it.scheme && o.id === it.id);
      ids.push(...further.filter(isNew));
    };
    const ticket = headers[TICKET_HEADER];
    let login = given;
    if (ticket !== undefined && Logins.isTicket(ticket)) {
      login = this.#ports.logins.get(ticket) ?? refuse('the login has ended', 'log in again');
    } else if (ticket !== undefined) {
      const lent =
        backend.idsOfTicket(ticket) ??
        refuse(
          'the ticket is invalid, or its connection has ended',
          'connect again; behind a load balancer, name a member in its place',
        );
      // A ZooKeeper client keeps the rights of its address, but cannot lend them to another one.
      add(lent.filter(({ scheme, id }) => scheme !== 'ip' || id === address));
    }
    let [token, password]: (string | null)[] = [null, null];
    // A login takes the place of `Authorization`, which can be meant for a proxy.
    for (const header of login === null ? [headers['authorization']] : [login.user, login.token]) {
      if (header === undefined || header === null) continue;
      const credentials = parseCredentials(header);
      if (credentials.kind === 'invalid') return refuse('the credentials are invalid');
      if (credentials.kind === 'token') {
        const refusal = this.#verifyToken(credentials.token);
        token = refusal === null ? header : refuse(refusal.reason);
        continue;
      }
      const { scheme, data } = credentials;
      add(
        access.provider(scheme)?.authenticate(data, address, certificate)?.filter(counts) ??
          refuse(`the scheme ${scheme} is not enabled, or lacks a certificate`),
      );
      if (scheme === 'digest') password = header;
    }
    const isAdmin = token !== null || ids.some(({ scheme }) => scheme === 'super');
    return {
      address,
      certificate,
      isSecure: request.isSecure !== false || login?.isSecure === true,
      ids,
      users: access.usersOf(ids),
      isLoggedIn: login !== null || ticket !== undefined || headers['authorization'] !== undefined,
      isAdmin,
      ...accessOf({
        ids,
        isTrusted: isAdmin || this.#config.http?.isAnonymous === true,
        hasConnection: ticket !== undefined && !Logins.isTicket(ticket),
      }),
      authorization: token ?? password ?? null,
    };
  }

  /** Returns whether a request counts as that of a caller who can send a four-letter word. */
  #isOfClient(request: HttpRequest): boolean {
    if (this.#config.http?.isAnonymous === true) return !mayBeUrlAlone(request);
    const ticket = request.headers[TICKET_HEADER];
    return ticket !== undefined && (this.#ports.api()?.idsOfTicket(ticket) ?? null) !== null;
  }

  #restricted({ path }: HttpRequest, { access, word }: Route, setting: string): Refusal {
    if (!access.isAdminServer) {
      const reason = `backups are not allowed on this port: the server has ${setting}; set admin.snapshot.enabled=true to allow them, or back up its data directory`;
      return { status: 403, reason };
    }
    const other = word === null ? '' : `, or use the four-letter word ${word}`;
    const remedy =
      this.#config.http?.admin === null ? 'enable the AdminServer' : 'use admin.serverPort';
    const reason = `${path} is not allowed on this port: it is a command of the AdminServer, and the server has ${setting}`;
    const headers = toRefusalHeader({ code: 'RESTRICTED', reason, offersPassword: false });
    return { status: 403, reason: `${reason}; ${remedy}${other}`, headers };
  }

  #missingWord({ path }: HttpRequest, word: string): Refusal {
    const reason = `${path} is not allowed on the client port; ${this.#addWord(word)}`;
    return { status: 403, reason };
  }

  /** Refuses a request that has neither credentials nor its four-letter word. */
  #unauthorized(request: HttpRequest, need: Need, word: string): Refusal {
    const reason = `${request.path} needs authorization on the client port`;
    const refusal = this.#withRemedy({ status: 403, reason }, 'admin', 'NO_CREDENTIALS');
    // A new whitelist would replace the default words, on which probes and /metrics depend.
    const isWordEnough =
      this.#config.hasWordWhitelist && (need === 'word or admin' || this.#isOfClient(request));
    if (!isWordEnough) return refusal;
    return { ...refusal, reason: `${refusal.reason}, or ${this.#addWord(word)}` };
  }

  #addWord(word: string): string {
    return `add ${whitelistEntryOf(word, this.#config)} to 4lw.commands.whitelist`;
  }

  #checkCredentials(request: HttpRequest, need: 'admin' | 'root ACL'): Refusal | null {
    const header = request.headers['authorization'];
    if (header === undefined) {
      return this.#withRemedy(
        { status: 401, reason: 'this request needs authorization' },
        need,
        'NO_CREDENTIALS',
      );
    }
    const refusal = this.#verify(parseCredentials(header), request, need);
    if (refusal === null || refusal.status === 503) return refusal;
    // The header is not logged: a mistyped secret is nearly the secret.
    const { remoteAddress: client, path } = request;
    this.#ports.log.warn({ client, path, reason: refusal.reason }, 'HTTP credentials refused');
    return this.#withRemedy(refusal, need, 'REFUSED');
  }

  #verify(
    credentials: Credentials,
    request: HttpRequest,
    need: 'admin' | 'root ACL',
  ): Refusal | null {
    if (credentials.kind === 'invalid')
      return { status: 401, reason: 'the credentials are invalid' };
    if (credentials.kind === 'token') return this.#verifyToken(credentials.token);
    const users = this.#ports.users();
    if (users === null) return { status: 503, reason: LOADING_DATA };
    const { scheme, data } = credentials;
    const provider = users.access.provider(scheme);
    if (provider === undefined) {
      return { status: 401, reason: `the scheme ${scheme} is not enabled on this server` };
    }
    const ids = provider.authenticate(data, this.#addressOf(request), request.certificate);
    if (ids === undefined) {
      return {
        status: 401,
        reason: 'the connection has no certificate that ssl.trustStore confirms',
      };
    }
    // Not `permits`, which everybody passes with `skipACL`.
    if (ids.some((id) => id.scheme === 'super')) return null;
    if (need === 'root ACL') return checkRootAcl(ids, users);
    const reason =
      'the credentials are not those of the super user, and no ACL authorizes this request';
    return { status: 403, reason };
  }

  #verifyToken(given: string): Refusal | null {
    const token = this.#ports.token();
    if (token !== null) {
      return isSameSecret(given, token) ? null : { status: 401, reason: 'the token is invalid' };
    }
    const why = 'the server cannot read its own, as its log explains';
    return { status: 401, reason: `the token is invalid: ${why}` };
  }

  /** Any client can send `X-Forwarded-For`, so the operator must ask for it (CVE-2024-51504). */
  #addressOf({ headers, remoteAddress }: HttpRequest): string {
    const forwarded = headers['x-forwarded-for'];
    if (forwarded === undefined || this.#config.http?.trustsForwardedFor !== true) {
      return remoteAddress;
    }
    // The proxy adds the last address; the client can have sent the others (ZOOKEEPER-5042).
    return forwarded.slice(forwarded.lastIndexOf(',') + 1).trim();
  }

  #withRemedy(refusal: Refusal, need: 'admin' | 'root ACL', code: RefusalCode): Refusal {
    const { superDigest, superCertificate } = this.#config;
    const ways = [
      "the admin token (Bearer TOKEN), which okapi token prints on a member's machine",
      ...(superDigest === null ? [] : ['the password of the super user (digest USER:PASSWORD)']),
      ...(superCertificate === null ? [] : ['the certificate of the super user (x509)']),
      ...(need === 'admin' ? [] : ['an identity that the ACL of / names (digest, x509 or ip)']),
    ];
    const remedy = `authorize with ${ways.join(', or ')}`;
    const header = toRefusalHeader({
      code,
      reason: refusal.reason,
      offersPassword: superDigest !== null,
    });
    return {
      ...refusal,
      reason: `${refusal.reason}; ${remedy}`,
      headers: { ...refusal.headers, ...header },
    };
  }
}

/**
 * As Apache's `Commands.handleAuthorization`: each permission counts (CVE-2025-58457).
 *
 * deviates: Apache's server accepts any password while the ACL is open. An ACL that everybody may
 * change proves nothing, also not for the users that it names.
 */
function checkRootAcl(ids: readonly Id[], { access, rootAcl }: Users): Refusal | null {
  const acl = rootAcl();
  if (access.permits(acl, Permission.ADMIN, [])) {
    const why = access.skipsAcl ? 'the server has skipACL' : 'everybody may change it';
    return { status: 403, reason: `the ACL of / authorizes nobody, because ${why}` };
  }
  if (EACH_PERMISSION.every((permission) => access.permits(acl, permission, ids))) return null;
  return { status: 403, reason: 'the user lacks permissions on the znode /' };
}

/** Returns the headers with which a request has the rights of its session, and no others. */
function sessionTicketOf({ path, headers }: HttpRequest): HttpRequest['headers'] {
  const ticket = headers[TICKET_HEADER];
  if (ticket !== undefined && !Logins.isTicket(ticket)) return { [TICKET_HEADER]: ticket };
  const problem = `${path} needs the ticket of a ZooKeeper connection`;
  throw new ApiError('UNAUTHENTICATED', problem, `send it as ${TICKET_HEADER}`);
}
