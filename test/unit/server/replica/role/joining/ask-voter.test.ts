import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { NOT_SERVING } from '../../../../../../protocol/admin-words.ts';
import type { Notification } from '../../../../../../protocol/notification.ts';
import { askVoter } from '../../../../../../server/replica/role/joining/ask-voter.ts';

const NEVER = new Promise<never>(() => {});
const vote = (lineage: string | null, hi = 0, lo = 0) =>
  ({ lineage, zxid: { hi, lo } }) as Notification;
const serves = (mode: string, zxid: string, count: number) => ({
  srvr: `Zxid: ${zxid}\nMode: ${mode}\nNode count: ${count}\n`,
});
const WAITS = { srvr: `${NOT_SERVING}\n` };

type Words = Record<string, string | Promise<never>>;
const CASES: readonly (readonly [string, Notification | null | Promise<never>, Words, string])[] = [
  ['no reply', null, {}, 'silent'],
  ['another kind of server', null, { srvr: 'HTTP/1.1 400' }, 'silent'],
  ['standalone, its election port filtered', NEVER, serves('standalone', '0x2', 6), 'znodes'],
  ['standalone with sessions', null, serves('standalone', '0x2', 5), 'txns'],
  ['standalone and unused', null, serves('standalone', '0x0', 5), 'empty standalone'],
  ['a member, its client port filtered', vote('data '), { srvr: NEVER }, 'znodes'],
  [
    'a member with sessions',
    vote('empty ', 1, 2),
    serves('leader', '0x100000002', 5),
    'empty member',
  ],
  ['Apache leads since it was empty', vote(null), serves('leader', '0x100000002', 6), 'znodes'],
  ['Apache leads without a txn', vote(null), serves('leader', '0x100000000', 5), 'empty member'],
  ['Apache looks with a history', vote(null, 0, 7), WAITS, 'txns'],
  ['Apache looks with db.autocreate=false', vote(null, -1, -1), WAITS, 'empty member'],
  ['Apache loads', null, WAITS, 'not serving'],
  ['Okapi loads', null, { ...WAITS, load: 'starting' }, 'loading'],
  [
    'empty, with other credentials',
    null,
    { ...WAITS, zxid: 'epoch=0\nzxid=0x0\n' },
    'empty member',
  ],
  ['used, with other credentials', null, { ...WAITS, zxid: 'epoch=0\nzxid=0x7\n' }, 'txns'],
];

for (const [what, reply, words, kind] of CASES) {
  test(`${what}: ${kind}`, async () => {
    const report = await askVoter({
      probe: async () => reply,
      word: async (it) => words[it] ?? '',
    });
    equal(report.kind, kind);
  });
}
