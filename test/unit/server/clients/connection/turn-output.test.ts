import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TurnOutput } from '../../../../../server/clients/connection/turn-output.ts';
import { SimClock } from '../../../../sim/clock.ts';

const connectionOf = (id: number | string) => ({ id, hasReplies: false, hasEvents: false });
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);

/** An output for which `watcherCount` connections have an event. */
function notified(watcherCount: number) {
  const clock = new SimClock();
  const turn: (() => void)[] = [];
  const sent: (number | string)[] = [];
  const state = { isDeferred: false };
  const output = new TurnOutput<ReturnType<typeof connectionOf>>({
    clock: { monotonicMs: () => clock.monotonicMs(), afterTurn: (run) => void turn.push(run) },
    isDeferred: () => state.isDeferred,
    send: ({ id }) => void sent.push(id),
  });
  const watchers = range(0, watcherCount).map(connectionOf);
  for (const watcher of watchers) output.onEvent(watcher);
  const endTurn = () => {
    for (const run of turn.splice(0)) run();
    return sent.splice(0);
  };
  return { output, watchers, endTurn, sent, state, turn, nowMs: clock.monotonicMs() };
}

test('a few watchers get their events before the writer gets its reply, each in one write', () => {
  const { output, watchers, endTurn, turn } = notified(2);
  const writer = connectionOf('writer');
  output.onEvent(watchers[0]!);
  output.onReply(writer);
  output.onReply(writer);
  assert.deepEqual(endTurn(), [0, 1, 'writer']);
  assert.deepEqual(turn, []);
});

test('many watchers get their events in several turns, and replies do not wait for them', () => {
  const { output, watchers, endTurn, turn } = notified(600);
  output.onReply(connectionOf('writer'));
  assert.deepEqual(endTurn(), [...range(0, 256), 'writer']);
  output.onReply(watchers[599]!);
  assert.deepEqual(endTurn(), [...range(256, 512), 599]);
  assert.deepEqual(endTurn(), range(512, 600));
  assert.deepEqual(turn, []);
});

test('a long turn sends its output early, but to no more watchers', () => {
  const { output, endTurn, sent, nowMs } = notified(600);
  output.sendIfLate(nowMs + 4);
  assert.deepEqual(sent, []);
  output.sendIfLate(nowMs + 5);
  output.onReply(connectionOf('reader'));
  output.sendIfLate(nowMs + 10);
  assert.deepEqual(sent.splice(0), [...range(0, 256), 'reader']);
  assert.deepEqual(endTurn(), []);
  assert.deepEqual(endTurn(), range(256, 512));
});

test('output that is held takes no turns, and is then sent as a whole', () => {
  const { output, endTurn, sent, state, turn } = notified(600);
  state.isDeferred = true;
  output.onReply(connectionOf('writer'));
  assert.deepEqual(endTurn(), []);
  assert.deepEqual(turn, []);
  state.isDeferred = false;
  output.sendAll();
  assert.deepEqual(sent, [...range(0, 600), 'writer']);
});
