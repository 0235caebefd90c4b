/** Turns the refusal of a server, whose remedy is written for any HTTP client, into options. */
import { type RefusalParts, refusalIn } from '../../../server/ops/http/refusal-header.ts';

export const GIVE_TOKEN =
  'pass --token-file with the current token, which okapi token prints on a member’s machine';

/**
 * Returns why a server has refused the credentials of a request; null for any other reply.
 *
 * @param denial why the token of a local server was not sent; null if there is no such reason
 */
export function refusedCredentials(
  { status, headers }: { status: number; headers: Readonly<Record<string, unknown>> },
  denial: string | null,
): RefusalParts | null {
  const parts = refusalIn(headers);
  if (denial !== null && (status === 401 || parts?.code === 'NO_CREDENTIALS')) {
    return { code: 'NO_LOCAL_TOKEN', reason: denial, offersPassword: false };
  }
  return parts?.code === 'RESTRICTED' ? null : parts;
}

/** Returns the reason of refused credentials, and what the user of a command can do. */
export function refusalWords(parts: RefusalParts): string {
  // The reason of `NO_LOCAL_TOKEN` includes its remedy.
  return parts.code === 'NO_LOCAL_TOKEN' ? parts.reason : `${parts.reason}; ${remedyWords(parts)}`;
}

/** Returns the options with which the server accepts the command. */
export function remedyWords({ code, offersPassword }: RefusalParts): string {
  if (code === 'NO_ADMINISTRATOR') return 'set http.tokenFile in zoo.cfg, and pass --token-file';
  return offersPassword ? `${GIVE_TOKEN}, or --auth digest:super` : GIVE_TOKEN;
}
