import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { tokenOfAny } from '../../cli/connect/login/io/local-token.ts';
import { TcpProxy } from './tcp-proxy.ts';

/** Returns the admin token of a server on loopback, found as the commands find it. */
export async function adminToken(port: number): Promise<string> {
  const { token } = await tokenOfAny([{ host: '127.0.0.1', port }]);
  return token ?? assert.fail(`no server on port ${port} offers its admin token`);
}

/**
 * Returns the headers of an administrator.
 *
 * @param login further identity, as in `ann:secret`, because the token passes no ACL
 */
export async function adminHeaders(
  port: number,
  login: string | null = null,
): Promise<Record<string, string>> {
  const token = await adminToken(port);
  if (login === null) return { authorization: `Bearer ${token}` };
  const [, user, password] = /^([^:]*):(.*)$/s.exec(login)!;
  const reply = await fetch(`http://127.0.0.1:${port}/api/v1/login`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ user, password, token }),
  });
  const text = await reply.text();
  assert.equal(reply.status, 200, text);
  return { 'okapi-ticket': JSON.parse(text).ticket };
}

/** Returns a port that leads to a server, and for which commands find no token, as from afar. */
export async function remotePort(t: TestContext, port: number): Promise<number> {
  const proxy = await TcpProxy.start({ port });
  t.after(() => proxy.stop());
  return proxy.port;
}
