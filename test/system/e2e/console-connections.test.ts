import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { adminHeaders } from '../../support/admin-token.ts';
import { startOkapi } from '../../support/okapi-server.ts';

test('ten consoles at one address keep their streams, and leave room for its clients', async (t) => {
  const server = await startOkapi({ config: { maxClientCnxns: '3' } });
  const agent = new Agent({ keepAlive: true });
  t.after(() => server.stop());
  t.after(() => agent.destroy());
  const headers = await adminHeaders(server.port);
  const open = async (path: string): Promise<IncomingMessage> => {
    const [reply] = await once(
      get({ host: server.host, port: server.port, path, agent, headers }),
      'response',
    );
    assert.equal(reply.statusCode, 200, path);
    return reply;
  };
  // A browser has six connections. Streams keep the agent from using one twice.
  const streams: IncomingMessage[] = [];
  for (let count = 0; count < 50; count += 1) streams.push(await open('/api/v1/events?path=/app'));
  const pages = await Promise.all(Array.from({ length: 10 }, () => open('/ui/')));
  for (const page of pages) page.resume();
  const clients = await Promise.all([1, 2, 3].map(() => connect(`${server.host}:${server.port}`)));
  await clients[0]!.create('/app');
  for (const stream of streams) {
    let text = '';
    for await (const chunk of stream) {
      text += chunk;
      if (text.includes('"czxid"')) break;
    }
    assert.match(text, /"czxid"/);
  }
  await Promise.all(clients.map((client) => client.close()));
  assert.doesNotMatch(server.log(), /interrupted|"level":"error"/);
});
