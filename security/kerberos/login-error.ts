/** Why a client has no ticket. */
export type LoginErrorCode =
  /** No KDC has replied, or it cannot serve now. The only cause that ends by itself. */
  | 'KDC_UNREACHABLE'
  | 'CLIENT_UNKNOWN'
  | 'SERVICE_UNKNOWN'
  | 'WRONG_KEY'
  | 'ENCRYPTION_TYPE'
  | 'CLOCK'
  | 'TICKET_ENDED'
  /** Another refusal of the KDC, or a reply that is invalid. */
  | 'REFUSED'
  /** A keytab, a ticket cache, the krb5.conf or a name is not usable. */
  | 'CONFIGURATION';

/** A client cannot get a ticket. The message has the cause and a remedy, and no secret. */
export class LoginError extends Error {
  override readonly name: string = 'LoginError';
  readonly code: LoginErrorCode;

  constructor(code: LoginErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
