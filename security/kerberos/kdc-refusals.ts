import { encryptionTypeName } from './encryption-types.ts';
import type { KdcRefusal } from './kdc-messages.ts';
import { LoginError } from './login-error.ts';
import { formatPrincipal, type Principal } from './principal.ts';

/** Error codes of RFC 4120, section 7.5.9. */
export const KdcErrorCode = {
  CLIENT_EXPIRED: 1,
  CLIENT_UNKNOWN: 6,
  SERVICE_UNKNOWN: 7,
  NEVER_VALID: 11,
  ETYPE_NOT_SUPPORTED: 14,
  CLIENT_REVOKED: 18,
  KEY_EXPIRED: 23,
  PREAUTH_FAILED: 24,
  PREAUTH_REQUIRED: 25,
  SERVICE_UNAVAILABLE: 29,
  TICKET_EXPIRED: 32,
  TICKET_NOT_YET_VALID: 33,
  SKEW: 37,
  RESPONSE_TOO_BIG: 52,
  WRONG_REALM: 68,
} as const;

/** A request that the KDC has refused. */
export type RefusedRequest = {
  readonly client: Principal;
  readonly service: Principal;
  readonly enctypes: readonly number[];
  /** Version of the client's key; null in a request with a ticket. */
  readonly kvno: number | null;
  /** The client's clock, in ms since 1970. */
  readonly nowMs: number;
};

/** Returns the cause and the remedy for an error of the KDC. */
export function explainRefusal({ code, timeMs }: KdcRefusal, request: RefusedRequest): LoginError {
  const client = formatPrincipal(request.client);
  const service = formatPrincipal(request.service);
  switch (code) {
    case KdcErrorCode.CLIENT_UNKNOWN:
    case KdcErrorCode.WRONG_REALM:
      return new LoginError(
        'CLIENT_UNKNOWN',
        `the KDC does not know the principal ${client}; check its name and realm, or create it`,
      );
    case KdcErrorCode.SERVICE_UNKNOWN:
      return new LoginError(
        'SERVICE_UNKNOWN',
        `the KDC does not know the service ${service}; name the principal that the server has in its keytab`,
      );
    case KdcErrorCode.PREAUTH_FAILED:
      return wrongKey(request);
    case KdcErrorCode.ETYPE_NOT_SUPPORTED:
      return noCommonType(request);
    case KdcErrorCode.SKEW:
    case KdcErrorCode.NEVER_VALID:
    case KdcErrorCode.TICKET_NOT_YET_VALID: {
      const seconds = Math.round((request.nowMs - timeMs) / 1000);
      const how = `${Math.abs(seconds)} s ${seconds < 0 ? 'behind' : 'ahead of'}`;
      const text = `the clock of this machine is ${how} the KDC's; synchronize the clocks`;
      return new LoginError('CLOCK', text);
    }
    case KdcErrorCode.TICKET_EXPIRED:
      return new LoginError('TICKET_ENDED', `the login of ${client} has ended; log in again`);
    case KdcErrorCode.SERVICE_UNAVAILABLE:
      return new LoginError('KDC_UNREACHABLE', 'the KDC cannot serve now; check its log');
    case KdcErrorCode.RESPONSE_TOO_BIG:
      return new LoginError(
        'KDC_UNREACHABLE',
        'the ticket is too large for UDP, and the TCP port of the KDC is closed; open it',
      );
    case KdcErrorCode.CLIENT_EXPIRED:
    case KdcErrorCode.CLIENT_REVOKED:
    case KdcErrorCode.KEY_EXPIRED:
      return new LoginError(
        'REFUSED',
        `the account or the key of ${client} is locked or has expired; enable it at the KDC`,
      );
    default:
      return new LoginError(
        'REFUSED',
        `the KDC refuses ${client} a ticket for ${service} with error ${code} of RFC 4120; its log has the reason`,
      );
  }
}

/** Returns the error for a keytab whose key the KDC does not have. */
export function wrongKey({ client, kvno }: RefusedRequest): LoginError {
  const name = formatPrincipal(client);
  return new LoginError(
    'WRONG_KEY',
    `the key of ${name} in the keytab (version ${kvno}) is not the KDC's key; export the keytab again`,
  );
}

/** Returns the error for a principal that has no key of the requested types. */
export function noCommonType({ client, service, enctypes, kvno }: RefusedRequest): LoginError {
  const name = formatPrincipal(kvno === null ? service : client);
  const types = enctypes.map(encryptionTypeName).join(', ');
  return new LoginError(
    'ENCRYPTION_TYPE',
    `the KDC has no key of ${name} with one of the encryption types ${types}; enable AES for the account, and export its keytab again`,
  );
}
