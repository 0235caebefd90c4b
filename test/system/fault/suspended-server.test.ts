/** A server needs several turns to read what many clients have sent while it was suspended. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { RequestEncoder } from '../../bench/at-size/tree.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';
import { WireSession } from '../../support/wire-client.ts';

const CLIENTS = 900;
const TIMEOUT_MS = 3000;
const READ = new RequestEncoder().getData(1, '/zookeeper');

for (const socketThreads of ['0', String(USUAL_THREADS)]) {
  const title = `no session expires when its request waits for a suspended server with ${socketThreads} socket threads`;
  test(title, { skip: skipWithoutOkapi() }, async (t) => {
    const config = { tickTime: '500', maxSessionTimeout: `${TIMEOUT_MS}`, maxClientCnxns: '0' };
    const server = await startOkapi({ config: { ...config, socketThreads } });
    t.after(() => server.stop());
    const clients: WireSession[] = [];
    const readAll = async () => {
      const results = await Promise.allSettled(clients.map((client) => client.request(READ)));
      return results.filter(({ status }) => status === 'fulfilled').length;
    };
    while (clients.length < CLIENTS) {
      const more = Array.from({ length: 100 }, () => WireSession.open({ port: server.port }));
      clients.push(...(await Promise.all(more)));
      await readAll();
    }
    process.kill(server.pid, 'SIGSTOP');
    await delay(TIMEOUT_MS / 3);
    const waiting = readAll();
    await delay(TIMEOUT_MS);
    process.kill(server.pid, 'SIGCONT');
    assert.deepEqual([await waiting, await readAll()], [CLIENTS, CLIENTS]);
    assert.doesNotMatch(server.log(), /session expired/);
    // Silent clients still lose their sessions.
    await Promise.allSettled(clients.map(({ lost }) => lost));
    await server.kill('SIGTERM');
    assert.match(server.log(), /session expired/);
  });
}
