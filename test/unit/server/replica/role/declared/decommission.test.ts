import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { Decommission } from '../../../../../../server/replica/role/declared/declared-members.ts';
import { configOf, empty, looking, probeRound, serving, upTo } from '../joining/reports.ts';

test('a stop is a restart if the server is declared, all stop, or the size stays unreadable', () => {
  equal(new Decommission().onSize(3, true, 0), true);
  equal(new Decommission().onSize(0, false, 0), true);
  const unread = new Decommission();
  deepEqual(
    [0, 200, 400].map((ms) => unread.onSize(null, false, ms)),
    [false, false, true],
  );
});

test('a surplus server stays until the others have stored its removal', () => {
  const decommission = new Decommission();
  equal(decommission.onSize(1, false, 0), false);
  const mayStop = (leader: ReturnType<typeof serving>) =>
    decommission.onReplies(probeRound(1, serving(2, 1), leader), 0);
  const members = { committed: configOf(2), proposed: configOf(1, '100000006') };
  equal(mayStop(serving(1, 1, { members })), false);
  equal(mayStop(serving(1, 1, { isSettled: false })), false);
  equal(mayStop(serving(1, 1, { wanted: upTo(2) })), false);
  equal(mayStop(looking(1, 2)), false);
  equal(mayStop(serving(1, 1)), true);
});

test('after a reversal, a server waits for its removal for a limited time', () => {
  const decommission = new Decommission();
  equal(decommission.onSize(1, false, 0), false);
  equal(decommission.onSize(1, false, 100_000), false);
  equal(decommission.onSize(3, true, 101_000), false);
  equal(decommission.intent, 'leaving');
  equal(decommission.onSize(3, true, 130_000), true);
});

test('without a leader, a surplus server stays while another one counts on it', () => {
  const decommission = new Decommission();
  decommission.onSize(1, false, 0);
  equal(decommission.onReplies(probeRound(1, empty(2), empty(1, { wanted: upTo(2) })), 0), false);
  equal(decommission.onReplies(probeRound(1, looking(2, 2)), 100_000), false);
  equal(decommission.onReplies(probeRound(1, looking(2, 1)), 100_000), false);
  equal(decommission.onReplies(probeRound(1, looking(2, 1)), 130_000), true);
});
