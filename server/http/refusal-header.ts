/**
 * The body of a refusal has a remedy for any HTTP client. This header has its parts, so that a
 * command can name its own options instead.
 */
const HEADER = 'okapi-refusal';

/** `NO_ADMINISTRATOR`: the server has neither a token nor a super user. */
export type RefusalCode = 'NO_CREDENTIALS' | 'NO_ADMINISTRATOR' | 'REFUSED';

export function toRefusalHeader(code: RefusalCode, reason: string): Record<string, string> {
  return { [HEADER]: String(new URLSearchParams({ code, reason })) };
}

/** Both parts are null in the replies of 0.2.0 and earlier. */
export function readRefusalHeader(headers: Readonly<Record<string, unknown>> = {}): {
  readonly code: string | null;
  readonly reason: string | null;
} {
  const parts = new URLSearchParams(String(headers[HEADER] ?? ''));
  return { code: parts.get('code'), reason: parts.get('reason') };
}
