import { type HttpReply, type HttpRequest, textReply } from './http-message.ts';

/** One condition of a server's health. */
export type HealthCheck = {
  readonly name: string;
  /**
   * Why the condition does not hold, and what to do if somebody has to do something; null: it
   * holds.
   */
  readonly problem: string | null;
  /** What the server refuses, or may soon refuse, although clients should still be sent to it. */
  readonly warning?: string;
};

/**
 * Renders the reply of `/livez` and `/readyz`: 200 and `ok`, or 503 and the reasons. With the query
 * `verbose`, it lists all checks.
 */
export function healthReply({ query }: HttpRequest, checks: readonly HealthCheck[]): HttpReply {
  const problems = checks.filter(({ problem }) => problem !== null);
  const isVerbose = query.has('verbose');
  const lines = (isVerbose ? checks : problems).map(({ name, problem, warning }) => {
    if (problem !== null) return `[-] ${name}: ${problem}`;
    return warning === undefined ? `[+] ${name}: ok` : `[!] ${name}: ${warning}`;
  });
  const summary = problems.length === 0 ? 'ok' : 'not ready';
  const status = problems.length === 0 ? 200 : 503;
  return textReply(status, `${[...lines, summary].join('\n')}\n`, { 'cache-control': 'no-store' });
}
