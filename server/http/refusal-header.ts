/**
 * The body of a refusal has a remedy for any HTTP client. This header has its parts, so that a
 * command can name its own options instead.
 */
const HEADER = 'okapi-refusal';

/** How to become an administrator, in a short line. */
export const ADMIN_REMEDY = "use the admin token, which okapi token prints on a member's machine";

/** `NO_ADMINISTRATOR`: a server up to 0.5.0 has neither a token nor a super user. */
export type RefusalCode = 'NO_CREDENTIALS' | 'NO_ADMINISTRATOR' | 'REFUSED';

export function toRefusalHeader(code: RefusalCode, reason: string): Record<string, string> {
  return { [HEADER]: String(new URLSearchParams({ code, reason })) };
}

/** Returns the parts of a refusal. Servers up to 0.2.0 have them only in the text. */
export function readRefusal(reply: {
  readonly headers?: Readonly<Record<string, unknown>>;
  readonly text: string;
}): { readonly code: RefusalCode; readonly reason: string } {
  const parts = new URLSearchParams(String(reply.headers?.[HEADER] ?? ''));
  const code = (parts.get('code') as RefusalCode | null) ?? codeOfEarlierRelease(reply.text);
  return { code, reason: parts.get('reason') ?? reply.text.trim().split(/[;,]/)[0]! };
}

function codeOfEarlierRelease(text: string): RefusalCode {
  if (text.includes('has no token and no super user')) return 'NO_ADMINISTRATOR';
  return text.includes('needs authorization') ? 'NO_CREDENTIALS' : 'REFUSED';
}
