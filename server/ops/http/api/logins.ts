import { isObject } from '../../../../lib/json-shape.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import type { Clock } from '../../../ports.ts';

/** The credentials of a login, as `Authorization` headers. They are checked at each request. */
export type Login = {
  /** `Basic …`; null without a user. */
  readonly user: string | null;
  /** `Bearer …`; null without the token. */
  readonly token: string | null;
  /** Whether one of them has come over TLS, and so must not be passed on as plain text. */
  readonly isSecure?: boolean;
};

/** The body of `POST login`. */
export type LoginRequest = Login & {
  /** Whether the ticket is for a link, and so only good for one further `POST login`. */
  readonly isLink?: boolean;
};

export type LoginsPorts = {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Returns an unpredictable text that a header can carry. */
  readonly newSecret: () => string;
};

/** A working day. */
export const LOGIN_MS: number = 8 * 3_600_000;
export const LOGIN_FORMS = 'send {"user": …, "password": …}, {"token": …}, or all three';
const MAX_LOGINS = 1000;
const PREFIX = 'login.';

type Entry = { readonly login: LoginRequest; readonly address: string; readonly endMs: number };

/** The logins of consoles by their tickets, in the memory of one server. */
export class Logins {
  readonly #ports: LoginsPorts;
  /** Oldest first. */
  readonly #entries = new Map<string, Entry>();

  constructor(ports: LoginsPorts) {
    this.#ports = ports;
  }

  /** Returns whether a ticket has the form of a login's, and not that of a connection's. */
  static isTicket(ticket: string): boolean {
    return ticket.startsWith(PREFIX);
  }

  /** Returns the ticket of a new login. At the limit, another login ends. */
  add(login: LoginRequest, address: string, lifeMs: number = LOGIN_MS): string {
    const nowMs = this.#ports.clock.monotonicMs();
    for (const [ticket, { endMs }] of this.#entries) {
      if (endMs <= nowMs) this.#entries.delete(ticket);
    }
    if (this.#entries.size >= MAX_LOGINS) this.#entries.delete(this.#displaced());
    const ticket = PREFIX + this.#ports.newSecret();
    this.#entries.set(ticket, { login, address, endMs: nowMs + lifeMs });
    return ticket;
  }

  /** Returns null if the ticket is unknown, has expired, or is that of a link. */
  get(ticket: string): Login | null {
    const login = this.toReplace(ticket)?.login;
    return login === undefined || login.isLink === true ? null : login;
  }

  /**
   * Returns what a new login can take over from a ticket, and for how long: a link starts a whole
   * login, and any other keeps its end. Returns null if the ticket is unknown, or has expired.
   */
  toReplace(ticket: string): { readonly login: LoginRequest; readonly lifeMs: number } | null {
    const entry = this.#entries.get(ticket);
    if (entry === undefined) return null;
    const { login, endMs } = entry;
    const leftMs = Math.floor(endMs - this.#ports.clock.monotonicMs());
    return leftMs > 0 ? { login, lifeMs: login.isLink === true ? LOGIN_MS : leftMs } : null;
  }

  delete(ticket: string): void {
    this.#entries.delete(ticket);
  }

  /** Ends the logins that `isEnded` selects. */
  endIf(isEnded: (login: Login) => boolean): void {
    for (const [ticket, { login }] of this.#entries) if (isEnded(login)) this.delete(ticket);
  }

  /**
   * Returns the oldest ticket of the address with the most logins. Any password gives a login, so
   * those with the token go last.
   */
  #displaced(): string {
    const all = [...this.#entries];
    const plain = all.filter(([, { login }]) => login.token === null);
    const byAddress = new Map<string, string[]>();
    let largest: string[] = [];
    for (const [ticket, { address }] of plain.length > 0 ? plain : all) {
      const tickets = byAddress.get(address) ?? [];
      byAddress.set(address, tickets);
      if (tickets.push(ticket) > largest.length) largest = tickets;
    }
    return largest[0]!;
  }
}

/**
 * Returns the credentials in the body of `POST login`. A body without any only replaces the ticket.
 *
 * @throws ApiError BAD_REQUEST
 */
export function parseLogin(body: unknown): LoginRequest {
  const invalid = (why: string): ApiError =>
    new ApiError('BAD_REQUEST', `cannot log in: ${why}`, LOGIN_FORMS);
  if (!isObject(body)) throw invalid('the body is not an object');
  const { user, password, token, link = false, ...others } = body;
  const isText = (value: unknown): boolean => value === undefined || typeof value === 'string';
  if (Object.keys(others).length > 0 || ![user, password, token].every(isText)) {
    throw invalid('a field is unknown, or is not a string');
  }
  if (typeof link !== 'boolean') throw invalid('link is neither true nor false');
  if (link && user === undefined && token === undefined) throw invalid('a link needs credentials');
  if (user === undefined && password !== undefined) throw invalid('the user is missing');
  if (typeof user === 'string' && !/^[^:\p{Cc}]{1,256}$/u.test(user)) {
    const problem = 'cannot log in: the user name is invalid';
    throw new ApiError('BAD_REQUEST', problem, 'use 1 to 256 printable characters without a colon');
  }
  const basic = Buffer.from(`${user}:${password ?? ''}`).toString('base64');
  return {
    user: user === undefined ? null : `Basic ${basic}`,
    token: token === undefined ? null : `Bearer ${token}`,
    isLink: link,
  };
}
