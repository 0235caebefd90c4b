import type { HttpRequest } from '../../../../../server/ops/http/http-message.ts';

/** Returns a request for `target`, a path with an optional query. */
export function request(target: string, options: Partial<HttpRequest> = {}): HttpRequest {
  const { pathname, searchParams } = new URL(target, 'http://localhost');
  return {
    method: 'GET',
    path: pathname,
    query: searchParams,
    headers: { host: 'localhost:2181' },
    remoteAddress: '127.0.0.1',
    certificate: null,
    body: (async function* () {})(),
    signal: new AbortController().signal,
    ...options,
  };
}
