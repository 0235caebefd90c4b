import { connect } from 'node:net';
import { json } from 'node:stream/consumers';
import { sendHttp } from '../../../../lib/io/send-http.ts';
import type { ApiLogin, ApiLoginRequest } from '../../../../subtree/api/api-types.ts';

const SILENCE_MS = 10_000;

/**
 * Logs in to the console of a server that this process has started, and returns its address with
 * the ticket in the fragment. The ticket is good only for the page's one exchange. Returns the
 * plain address if the login fails.
 *
 * @param page as in `http://127.0.0.1:2181/ui/`
 */
export async function loginLink(page: string, login: ApiLoginRequest): Promise<string> {
  const { hostname, port, pathname } = new URL('../api/v1/login', page);
  try {
    const reply = await sendHttp({
      connect: () => connect(Number(port || 80), hostname.replace(/^\[(.*)\]$/, '$1')),
      method: 'POST',
      path: pathname,
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ ...login, link: true } satisfies ApiLoginRequest),
      silenceMs: SILENCE_MS,
    });
    const { ticket } = (await json(reply)) as Partial<ApiLogin>;
    return ticket === undefined ? page : `${page}#ticket=${ticket}`;
  } catch {
    // The page says how to log in.
    return page;
  }
}
