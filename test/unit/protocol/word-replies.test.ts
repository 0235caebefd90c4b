import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOT_SERVING, notWhitelisted } from '../../../protocol/admin-words.ts';
import {
  type MemberFacts,
  NO_FACTS,
  parsePosition,
  parseRefusal,
  parseSrvr,
  type SrvrReply,
} from '../../../protocol/word-replies.ts';

test('parseSrvr tells a serving server from each other kind of reply', () => {
  const serving = (facts: Partial<MemberFacts>): SrvrReply => ({
    kind: 'serving',
    facts: { ...NO_FACTS, ...facts },
  });
  const cases: readonly [text: string, reply: SrvrReply][] = [
    [
      'Zookeeper version: 3.9.5-okapi.0.1.0, built on 2026\nMode: standalone\nNode count: 5\n',
      serving({ role: 'standalone', version: 'okapi 0.1.0', isOkapi: true, nodeCount: 5 }),
    ],
    [
      'Zookeeper version: 3.9.5\nREAD-ONLY mode; serving only read-only clients\nMode: read-only\n',
      serving({ role: 'read-only', version: '3.9.5', isOkapi: false }),
    ],
    [
      'Mode: leader\nStalled: its disk hangs\n',
      serving({ role: 'leader', stall: 'its disk hangs' }),
    ],
    [`${NOT_SERVING}\n`, { kind: 'notServing' }],
    [notWhitelisted('srvr'), { kind: 'notWhitelisted' }],
    ['', { kind: 'closed' }],
    ['Not serving.\nTry later.\n', { kind: 'unrecognized', firstLine: 'Not serving.' }],
  ];
  for (const [text, reply] of cases) assert.deepEqual(parseSrvr(text), reply);
});

test('a path in a list of watches is not a refusal', () => {
  assert.equal(parseRefusal('/not in the whitelist\n\t0x1\n'), null);
});

test('parsePosition returns null if the server does not tell', () => {
  assert.deepEqual(parsePosition('epoch=2\nzxid=0x100000007\n'), {
    epoch: 2,
    zxid: { hi: 1, lo: 7 },
  });
  assert.equal(parsePosition(''), null);
});
