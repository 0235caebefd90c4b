/**
 * The body of a refusal has a remedy for any HTTP client. This header has its parts, so that a
 * command can name its own options instead.
 */
const HEADER = 'okapi-refusal';

/** How to become an administrator, in a short line. */
export const ADMIN_REMEDY = "use the admin token, which okapi token prints on a member's machine";

export type RefusalCode =
  | 'NO_CREDENTIALS'
  | 'REFUSED'
  /** The keys `admin.*` keep the route from this port, whatever the credentials are. */
  | 'RESTRICTED'
  /** A server up to 0.5.0 has neither a token nor a super user. */
  | 'NO_ADMINISTRATOR'
  /** Set by a command that could not read the token of a local server. */
  | 'NO_LOCAL_TOKEN';

export type RefusalParts = {
  readonly code: RefusalCode;
  readonly reason: string;
  /** False if the password of a super user is known to be no remedy. */
  readonly offersPassword: boolean;
};

type Headers = Readonly<Record<string, unknown>>;

export function toRefusalHeader(parts: RefusalParts): Record<string, string> {
  const { code, reason, offersPassword } = parts;
  return { [HEADER]: String(new URLSearchParams({ code, reason, password: `${offersPassword}` })) };
}

/** Returns the parts of a refusal; null if the reply does not have the header. */
export function refusalIn(headers: Headers): RefusalParts | null {
  const parts = new URLSearchParams(String(headers[HEADER] ?? ''));
  const [code, reason] = [parts.get('code') as RefusalCode | null, parts.get('reason')];
  if (code === null || reason === null) return null;
  return { code, reason, offersPassword: parts.get('password') !== 'false' };
}
