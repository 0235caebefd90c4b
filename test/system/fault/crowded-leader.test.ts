/** A leader with so many busy clients that more than 1,024 sockets are readable all the time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { RequestEncoder } from '../../bench/at-size/tree.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { WireSession } from '../../support/wire-client.ts';

const CLIENTS = 3000;
const READS = 150_000;
/** Number of sessions that are opened, write and are closed while the others read. */
const NEWCOMERS = 8;
/** Their sockets wait behind those of the crowd, also in this process. */
const PATIENT = { connectTimeoutMs: 120_000, sessionTimeoutMs: 120_000 };
const READ = new RequestEncoder().getData(1, '/zookeeper');
const BUSIEST_TURN = new URL('busiest-turn.js', import.meta.url);
/** Followers leave a leader that is silent for 5 s. */
const CONFIG = { syncLimit: '60' };
/**
 * Heartbeats wait for the end of a turn. A correct server has at most one event for each client in
 * it, and a server that answers each request at once has up to 49,000.
 */
const EVENTS_LIMIT = 3 * CLIENTS;

test('a leader keeps its followers and clients when 3,000 clients read without a pause', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${BUSIEST_TURN}`;
  const ensemble = await Ensemble.make(
    { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } },
    { config: CONFIG },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const leader = await ensemble.leader();
  const crowd: WireSession[] = [];
  t.after(() => {
    for (const client of crowd) client.disconnect();
  });
  while (crowd.length < CLIENTS) {
    const more = Array.from({ length: 100 }, () => WireSession.open({ port: leader.ports.client }));
    crowd.push(...(await Promise.all(more)));
  }

  let readCount = 0;
  let servedCount = 0;
  const readOn = (client: WireSession): Promise<void> =>
    new Promise((resolve, reject) => {
      client.lost.catch(reject);
      const onReply = (err: number): void => {
        if (err !== 0) reject(new Error(`a read failed with ${err}`));
        else if (++readCount < READS || servedCount < NEWCOMERS) client.send(READ, onReply);
        else resolve();
      };
      client.send(READ, onReply);
    });
  const visit = async (): Promise<void> => {
    const client = await connect({ servers: leader.address, ...PATIENT });
    await client.setData('/', null).finally(() => client.close());
    servedCount++;
  };
  await Promise.all([...crowd.map(readOn), ...Array.from({ length: NEWCOMERS }, visit)]);

  assert.equal((await ensemble.leader()).address, leader.address);
  assert.equal(await leader.figure('zk_synced_followers'), '2');
  const turns = [...leader.server.log().matchAll(/events in a turn: (\d+)/g)];
  const most = Math.max(...turns.map(([, count]) => Number(count)));
  t.diagnostic(`${readCount} reads, at most ${most} events in a turn`);
  assert.ok(most > 0 && most < EVENTS_LIMIT, `${most} events in a turn`);
});
