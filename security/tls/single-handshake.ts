import { constants } from 'node:crypto';

/**
 * `secureOptions` with which a connection has exactly one handshake, and a complete one.
 *
 * A renegotiation could replace the certificate that was verified. A resumed session has no chain
 * of certificates, so it could not be checked against the current trust store and revocation lists.
 * Node.js stores no sessions, so that none is resumed without tickets.
 */
export const SINGLE_HANDSHAKE: number =
  constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET;
