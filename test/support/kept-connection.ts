import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';

/**
 * Returns a function that gets pages over one connection, which the server has already accepted.
 * So it also reaches a server that has no free file descriptor.
 */
export async function keepConnection(
  t: TestContext,
  port: number,
  headers: Readonly<Record<string, string>> = {},
): Promise<(path: string) => Promise<string>> {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  t.after(() => agent.destroy());
  const read = async (path: string): Promise<string> => {
    const request = get({
      host: '127.0.0.1',
      port,
      path,
      agent,
      headers,
    });
    const [reply] = (await once(request, 'response')) as [IncomingMessage];
    const body = await text(reply);
    assert.equal(reply.statusCode, 200, `${path}: ${body}`);
    return body;
  };
  await read('/readyz');
  return read;
}
