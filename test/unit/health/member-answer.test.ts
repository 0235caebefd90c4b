import assert from 'node:assert/strict';
import { test } from 'node:test';
import { examineMember } from '../../../health/member-answer.ts';
import type { Ask } from '../../../health/srvr-answer.ts';

const SRVR = `Zookeeper version: 3.9.5-okapi.0.1.0, built on 2026-02-11 20:18 UTC
Latency min/avg/max: 0/0.4211/17
Received: 1
Sent: 0
Connections: 3
Outstanding: 0
Zxid: 0x10000000f
Mode: follower
Node count: 5
`;
const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';

/** A server that replies to these words, and permits no others. */
function server(replies: Readonly<Record<string, string>>): Ask {
  return async (word) =>
    replies[word] ?? `${word} is not executed because it is not in the whitelist.\n`;
}

test('examineMember reads the facts of a serving member from srvr alone', async () => {
  const facts = {
    role: 'follower',
    zxid: { hi: 1, lo: 15 },
    clientCount: 2,
    nodeCount: 5,
    latencyMs: { min: 0, avg: 0.4211, max: 17 },
    version: 'okapi 0.1.0',
    isOkapi: true,
    isDraining: false,
    receivedCount: 1,
    permitsSrvr: true,
  };
  const onlySrvr = server({ srvr: SRVR });
  assert.deepEqual(await examineMember(onlySrvr), { kind: 'serves', facts });
  const drained = server({ srvr: `${SRVR}Draining: clients are moved to other servers\n` });
  const answer = await examineMember(drained);
  assert.deepEqual(answer, { kind: 'serves', facts: { ...facts, isDraining: true } });
});

test('examineMember reports no failure when a member does not permit srvr', async () => {
  const answer = await examineMember(server({}));
  assert.equal(answer.kind === 'serves' && answer.facts.permitsSrvr, false);
  assert.equal(answer.kind, 'serves');
});

test('examineMember asks again when a member has closed the connection', async () => {
  const answers = ['', NOT_SERVING];
  const ask: Ask = async (word) => (word === 'srvr' ? (answers.shift() ?? '') : '');
  const answer = await examineMember(ask);
  assert.equal(answer.kind === 'unavailable' && answer.why, 'runs, but has no leader yet');
});

test('examineMember returns the reason when a member does not serve', async () => {
  const cases: readonly [ask: Ask, why: string][] = [
    [server({ srvr: NOT_SERVING, load: '' }), 'runs, but has no leader yet'],
    [server({ srvr: NOT_SERVING }), 'runs, but has no leader yet'],
    [
      server({ srvr: NOT_SERVING, load: 'reading the snapshot, 40 %' }),
      'loads its data: reading the snapshot, 40 %',
    ],
    [
      server({ srvr: '' }),
      'closes the connection: it is another kind of server, expects TLS, or requires a certificate',
    ],
    [server({ srvr: 'HTTP/1.1 400 Bad Request\r\n' }), 'is not a ZooKeeper server'],
    [async () => ({ kind: 'refused' }), 'nothing listens on this port'],
    [async () => ({ kind: 'unknownHost' }), 'the host name is unknown'],
    [async () => ({ kind: 'timeout', afterMs: 3000 }), 'no reply within 3 s'],
    [async () => ({ kind: 'failed', reason: 'connect EHOSTUNREACH' }), 'connect EHOSTUNREACH'],
  ];
  for (const [ask, why] of cases) {
    const isStarting = /^(runs|loads)/.test(why) ? { isStarting: true } : {};
    const isUnknownHost = why.includes('host name') ? { isUnknownHost: true } : {};
    assert.deepEqual(await examineMember(ask), {
      kind: 'unavailable',
      why,
      ...isStarting,
      ...(why.startsWith('loads') && { isLoading: true }),
      ...isUnknownHost,
    });
  }
});
