import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { ReadContext } from './read-context.ts';

/**
 * Executes httpTicket, an operation of Okapi. The request is empty. The reply is a string: the
 * ticket of the connection, or null if the server answers no HTTP requests.
 */
export function httpTicket(read: ReadContext): ErrorCode {
  read.writer.writeString(read.tickets?.ticketOf(read.session.id, read.watcher) ?? null);
  return ErrorCode.OK;
}
