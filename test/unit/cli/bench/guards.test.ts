import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findOtherUse } from '../../../../cli/bench/guards.ts';
import { examineMember } from '../../../../health/member-answer.ts';

const srvr = (connectionCount: number, mode: string): string =>
  `Zookeeper version: 3.9.5\nConnections: ${connectionCount}\nZxid: 0x1\nMode: ${mode}\n`;

const CASES: readonly {
  readonly reply: string;
  readonly names: readonly string[];
  readonly active?: readonly string[];
  readonly reasons: readonly RegExp[];
}[] = [
  { reply: srvr(1, 'standalone'), names: ['zookeeper'], reasons: [] },
  { reply: srvr(3, 'standalone'), names: ['zookeeper'], reasons: [/2 connections of other/] },
  { reply: srvr(1, 'follower'), names: ['zookeeper'], reasons: [/the follower of an ensemble/] },
  {
    reply: srvr(1, 'standalone'),
    names: ['zookeeper', 'kafka', 'two words'],
    reasons: [/it has data: \/kafka, "\/two words"$/],
  },
  {
    reply: srvr(1, 'standalone'),
    names: ['f', 'e', 'd', 'c', 'b', 'a'],
    reasons: [/it has data: \/a, \/b, \/c, \/d, \/e, …$/],
  },
  {
    reply: srvr(1, 'standalone'),
    names: ['zookeeper'],
    active: ['okapi-bench-00000001'],
    reasons: [/okapi bench already loads it/],
  },
  {
    reply: 'srvr is not executed because it is not in the whitelist.\n',
    names: ['zookeeper'],
    reasons: [/does not report whether it has other clients/],
  },
];

test('findOtherUse names what the load could disturb', async () => {
  for (const { reply, names, active = [], reasons } of CASES) {
    const member = await examineMember(async () => reply);
    const found = findOtherUse(member, { active, others: names });
    assert.equal(found.length, reasons.length, found.join('; '));
    for (const [i, reason] of reasons.entries()) assert.match(found[i]!, reason);
  }
});
