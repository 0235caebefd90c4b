import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCons, parseGroups } from '../../../../health/activity/word-replies.ts';
import { Random } from '../../../support/random.ts';

const CONS =
  ' /[0:0:0:0:0:0:0:1]:5000[1](queued=0,recved=8,sent=8,sid=0x1a,lop=PING,est=17,to=4000,llat=0)\n' +
  ' /127.0.0.1:5001[0](queued=0,recved=1,sent=0)\n\n';

test('cons lists the connections that have a session', () => {
  const address = '/[0:0:0:0:0:0:0:1]:5000';
  assert.deepEqual(parseCons(CONS), [
    { session: '0x1a', address, timeoutMs: 4000, connectedAtMs: 17, requestCount: 7 },
  ]);
});

test('a damaged reply to cons gives valid connections or none', () => {
  const random = new Random(1);
  for (let round = 0; round < 500; round++) {
    const at = random.below(CONS.length);
    const damage = random.pick(['', ',', '=', '\n', ')', 'x', '\u001b']);
    for (const it of parseCons(CONS.slice(0, at) + damage + CONS.slice(at + random.below(9)))) {
      assert.match(it.session, /^0x[0-9a-f]+$/);
      assert([it.timeoutMs, it.connectedAtMs, it.requestCount].every(Number.isSafeInteger));
    }
  }
});

test('indented lines belong to the line above them', () => {
  assert.deepEqual(
    [...parseGroups('0x1:\n\t/a\n\t/b\n0x2:\n\n')],
    [
      ['0x1:', ['/a', '/b']],
      ['0x2:', []],
    ],
  );
});
