/** The lines about slow requests in the log of a server. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { create, read } from '../../../../support/vectors/requests.ts';

const SLOW = 'slow request';

test('the server logs a slow write, and the read that waited for it, with the time of each stage', async () => {
  const server = await InProcessServer.start({ config: { slowRequestMs: 1000 } });
  const client = server.session();
  client.request(create('/fast'));
  server.isDiskHeld = true;
  client.send(create('/a'));
  client.send(read(OpCode.getData, '/a'));
  server.settle();
  server.advance(1500);
  deepEqual(server.log.matching(SLOW), []);
  server.isDiskHeld = false;
  server.settle();
  const [write, waiting] = server.log.matching(SLOW).map(({ fields }) => fields);
  const { client: address, session, ...facts } = write ?? {};
  deepEqual([typeof address, typeof session], ['string', 'string']);
  deepEqual(facts, {
    operation: 'create',
    path: '/a',
    totalMs: 1500,
    throttledMs: 0,
    preparedMs: 0,
    syncMs: 1500,
    quorumMs: 0,
  });
  deepEqual([waiting?.['operation'], waiting?.['waitedMs']], ['getData', 1500]);
});

test('the server logs ten slow requests a second, and then how many it has skipped', async () => {
  const server = await InProcessServer.start({ config: { slowRequestMs: 1000 } });
  const client = server.session();
  for (const count of [15, 1]) {
    server.isDiskHeld = true;
    for (let index = 0; index < count; index += 1) client.send(create(`/${count}-${index}`));
    server.settle();
    server.advance(1100);
    server.isDiskHeld = false;
    server.settle();
  }
  const lines = server.log.matching(SLOW);
  equal(lines.length, 11);
  equal(lines.at(-1)?.fields['skipped'], 5);
});

test('the server logs no slow request when the threshold is 0', async () => {
  const server = await InProcessServer.start({ config: { slowRequestMs: null } });
  const client = server.session();
  server.isDiskHeld = true;
  client.send(create('/a'));
  server.settle();
  server.advance(5000);
  server.isDiskHeld = false;
  server.settle();
  deepEqual(server.log.matching(SLOW), []);
});
