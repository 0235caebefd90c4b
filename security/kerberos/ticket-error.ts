import { SaslError } from '../sasl-error.ts';

/** Why a client of Kerberos is refused. The client receives the same error for all causes. */
export type RefusalCause =
  /** The ticket is for another service, or the client's name is not acceptable. */
  | 'principal'
  /** The keytab lacks the key of the ticket, or has another key with its number. */
  | 'key version'
  | 'encryption type'
  | 'clock'
  /** The ticket has ended or is not valid, or the authenticator does not belong to it. */
  | 'ticket'
  | 'replay'
  /** The bytes are not the expected token of GSSAPI. */
  | 'token';

/** A client of Kerberos is refused. The message has the facts and a remedy, in one line. */
export class TicketError extends SaslError {
  override readonly name: string = 'TicketError';
  readonly refusal: RefusalCause;

  constructor(refusal: RefusalCause, why: string, remedy: string) {
    super(`${why}; ${remedy}`);
    this.refusal = refusal;
  }
}
