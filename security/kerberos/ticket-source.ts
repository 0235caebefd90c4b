import { type Credential, renewalTimeOf, ticketGrantingService } from './credential.ts';
import { encryptionTypeName, findEncryptionType } from './encryption-types.ts';
import type { KdcClient } from './kdc-client.ts';
import type { KeytabEntry } from './keytab.ts';
import { LoginError } from './login-error.ts';
import { formatPrincipal, isSamePrincipal, type Principal } from './principal.ts';
import type { TicketCache } from './ticket-cache.ts';

/** Where a client's credentials are; at least one is not null. The cache comes first. */
export type CredentialStores = {
  /** Reads the cache of the client, and returns it with its name. @throws LoginError */
  readonly readCache: (() => Promise<TicketCache & { readonly name: string }>) | null;
  /** Reads the client's keys: at least one, the highest version first. @throws LoginError */
  readonly readKeys: (() => Promise<readonly KeytabEntry[]>) | null;
};

export type TicketSourcePorts = CredentialStores & {
  readonly kdc: Pick<KdcClient, 'logIn' | 'ticketFor'>;
  readonly wallMs: () => number;
};

/** Yields the names that a service may have, the likeliest first; at least one. */
export type ServiceNames = (client: Principal) => AsyncIterable<Principal>;

/** What a client has without asking for a service. */
type Holdings = {
  readonly client: Principal;
  /** The ticket-granting ticket, or why there is none. */
  readonly login: Credential | LoginError;
  readonly cached: readonly Credential[];
};

/**
 * Gets tickets for services. With a keytab, it logs in again at 80 % of a login's life. A cache is
 * read for each ticket, so that a new `kinit` takes effect, and it is never written.
 */
export class TicketSource {
  readonly #ports: TicketSourcePorts;
  #login: Credential | null = null;
  #loggingIn: Promise<Credential> | null = null;

  constructor(ports: TicketSourcePorts) {
    this.#ports = ports;
  }

  /**
   * Returns a ticket for the first of the names that the KDC knows.
   *
   * @param previous the ticket to replace; a cached one is used only if it ends later
   * @throws LoginError
   */
  async ticketFor(names: ServiceNames, previous: Credential | null): Promise<Credential> {
    const { client, login, cached } = await this.#holdings();
    const endMs = previous?.endMs ?? 0;
    let failure: LoginError | null = null;
    for await (const service of names(client)) {
      const found = cached.findLast((it) => isFor(it, service) && it.endMs > endMs);
      if (found !== undefined) return found;
      if (login instanceof LoginError) throw login;
      try {
        return await this.#ports.kdc.ticketFor(service, login);
      } catch (error) {
        if (!(error instanceof LoginError)) throw error;
        // The KDC may no longer accept the login, for example after a change of its own key.
        if (error.code === 'REFUSED' || error.code === 'TICKET_ENDED') this.#login = null;
        if (error.code !== 'SERVICE_UNKNOWN') throw error;
        failure ??= error;
      }
    }
    throw failure;
  }

  async #holdings(): Promise<Holdings> {
    const { readCache, readKeys } = this.#ports;
    if (readKeys === null) return this.#ofCache(await readCache!());
    const cache = await readCache?.().catch(nullIfLoginError);
    const holdings = cache && this.#ofCache(cache);
    if (holdings && this.#isFresh(holdings.login)) return holdings;
    const login = await this.#logIn(readKeys);
    return { client: login.client, login, cached: [] };
  }

  #ofCache({ name, client, credentials }: TicketCache & { readonly name: string }): Holdings {
    const nowMs = this.#ports.wallMs();
    const own = credentials.filter((it) => isSamePrincipal(it.client, client));
    const cached = own.filter(
      ({ endMs, sessionKey: { type, bytes } }) =>
        nowMs < endMs && findEncryptionType(type)?.keyBytes === bytes.length,
    );
    const isLogin = (it: Credential): boolean => isFor(it, ticketGrantingService(client.realm));
    const login = cached.findLast(isLogin) ?? noLogin(own.findLast(isLogin), name, nowMs);
    return { client, login, cached };
  }

  async #logIn(readKeys: () => Promise<readonly KeytabEntry[]>): Promise<Credential> {
    const old = this.#login;
    if (old !== null && this.#isFresh(old)) return old;
    this.#loggingIn ??= readKeys()
      .then((keys) => this.#ports.kdc.logIn(keys))
      .finally(() => {
        this.#loggingIn = null;
      });
    this.#login = await this.#loggingIn;
    return this.#login;
  }

  #isFresh(login: Credential | LoginError): boolean {
    return !(login instanceof LoginError) && this.#ports.wallMs() < renewalTimeOf(login);
  }
}

function isFor(credential: Credential, service: Principal): boolean {
  return isSamePrincipal(credential.service, service);
}

function nullIfLoginError(error: unknown): null {
  if (error instanceof LoginError) return null;
  throw error;
}

/** Explains why the last login of a cache, if there is one, is not usable. */
function noLogin(last: Credential | undefined, cache: string, nowMs: number): LoginError {
  if (last === undefined) {
    return new LoginError('CONFIGURATION', `the ticket cache ${cache} has no login; run kinit`);
  }
  const what = `the login of ${formatPrincipal(last.client)} in the ticket cache ${cache}`;
  if (nowMs >= last.endMs) {
    const seconds = Math.floor((nowMs - last.endMs) / 1000);
    return new LoginError('TICKET_ENDED', `${what} has ended ${seconds} s ago; run kinit`);
  }
  return new LoginError(
    'ENCRYPTION_TYPE',
    `${what} uses ${encryptionTypeName(last.sessionKey.type)}, and only AES is supported; enable AES for the account, and run kinit`,
  );
}
