import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { LoadingServer } from '../../../server/loading-server.ts';
import { SimClock } from '../../sim/clock.ts';
import { SimLog, simConfig } from '../../sim/in-process-server.ts';
import { request } from './ops/http/http-request.ts';
import { simRouter, TOKEN } from './ops/http/sim-router.ts';

test('a loading server closes only the connection of a four-letter word when its answer fails', () => {
  const clock = new SimClock();
  const log = new SimLog();
  let isFailing = true;
  const server = new LoadingServer(simConfig({}), {
    clock,
    log,
    environment: () => {
      if (isFailing) throw new Error('uv_os_get_passwd returned ENOENT');
      return [];
    },
  });
  server.start();
  const ask = (word: string): string => {
    const written: string[] = [];
    const handler = server.accept({
      remoteAddress: '127.0.0.1',
      remotePort: 1,
      write: (bytes, done) => {
        written.push(bytes.toString());
        done();
      },
      pause: () => {},
      resume: () => {},
      end: () => written.push('end'),
      destroy: () => written.push('destroyed'),
    });
    handler?.onData(Buffer.from(word));
    while (clock.endTurn());
    return written.join('|');
  };
  equal(ask('srvr'), 'end');
  deepEqual(log.matching('cannot answer a four-letter word')[0]?.fields['word'], 'srvr');
  isFailing = false;
  equal(ask('srvr').endsWith('|end'), true);
  server.stop();
});

test('a loading server shows metrics, and that it has no role', async () => {
  const server = new LoadingServer(simConfig({}), {
    clock: new SimClock(),
    log: new SimLog(),
    environment: () => [],
  });
  const text = await server.http.metrics.render();
  match(text, /^okapi_role\{role="leader"\} 0$/m);
  match(text, /^connection_request_count 0$/m);
});

test('a loading server executes no command that needs its data, also with the token', async () => {
  const server = new LoadingServer(simConfig({}), {
    clock: new SimClock(),
    log: new SimLog(),
    environment: () => [],
  });
  const router = simRouter({ lines: ['http.tokenFile=/token'], backend: server.http });
  const headers = { authorization: `Bearer ${TOKEN}` };
  for (const [method, command] of [
    ['GET', 'snapshot'],
    ['POST', 'restore'],
    ['POST', 'end_session?session=0x1'],
  ] as const) {
    const { body } = await router.answer(
      request(`/commands/${command}`, { method, headers }),
      'client',
    );
    match(String(body), /not currently serving requests/, command);
  }
});
