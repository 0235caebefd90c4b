import type { KerberosNames } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import {
  formatPrincipal,
  type Principal,
  showPrincipal,
} from '../../../security/kerberos/principal.ts';
import { NameRules } from '../../../security/kerberos/rules/name-rules.ts';
import { TicketError } from '../../../security/kerberos/ticket-error.ts';

/** A principal without a rule is logged once an hour. */
const WARNING_INTERVAL_MS = 3_600_000;

/** Gives the principals of clients the ids of the scheme `sasl`, as SaslServerCallbackHandler. */
export class SaslPrincipals {
  readonly #names: KerberosNames;
  readonly #rules: NameRules;
  readonly #defaultRealm: string | null;
  readonly #log: Pick<Log, 'warn'>;
  readonly #warnings = new LogRateLimiter({ intervalMs: WARNING_INTERVAL_MS });

  /** @param names has valid rules */
  constructor(names: KerberosNames, defaultRealm: string | null, log: Pick<Log, 'warn'>) {
    this.#names = names;
    this.#rules = new NameRules(names.rules.text, defaultRealm);
    this.#defaultRealm = defaultRealm;
    this.#log = log;
  }

  /** @throws TicketError if the principal is not `name[/host]@REALM` */
  idOf(principal: Principal, nowMs: number): string {
    const { components, realm } = principal;
    const parts = [...components, realm];
    // With a separator inside of a part, the id could be that of another principal.
    if (
      ![2, 3].includes(parts.length) ||
      !parts.every((it) => /^[^/@\\\p{Cc}\u2028\u2029]+$/u.test(it))
    ) {
      const why = `${showPrincipal(principal)} is not of the form name[/host]@REALM`;
      throw new TicketError('principal', why, 'let the client log in as another principal');
    }
    const { removesHost, removesRealm } = this.#names;
    const shortName = this.#rules.shortNameOf(principal);
    if (shortName === null) {
      this.#warnOfNoRule(principal, nowMs);
      return formatPrincipal(principal);
    }
    const host = removesHost || components.length === 1 ? '' : `/${components[1]}`;
    return `${shortName}${host}${removesRealm ? '' : `@${realm}`}`;
  }

  #warnOfNoRule(principal: Principal, nowMs: number): void {
    const shown = showPrincipal(principal);
    if (!this.#warnings.passes(shown, nowMs)) return;
    this.#log.warn(
      { cause: 'rule', principal: shown, defaultRealm: this.#defaultRealm },
      'no rule gives a client a short name, so its id is the whole principal; if ACLs have another id, add a rule to security.auth_to_local',
    );
  }
}
