import { equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { QuorumConfig } from '../../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../../election/membership/server-id.ts';
import { nextStepOf } from '../../../../../../server/replica/role/declared/next-step.ts';
import { configOf, probeRound, serving, upTo } from '../joining/reports.ts';

function step(...[size, own, ...others]: Parameters<typeof probeRound>): string {
  const call = probeRound(size, { ...own, wanted: upTo(size) }, ...others);
  const it = nextStepOf(call, own.members!.committed, []);
  if (it.kind === 'change') return `change to ${[...it.members.voters]}`;
  if (it.kind === 'hand over') return `hand over to ${it.to}`;
  return it.kind === 'wait' ? it.waitsFor : it.kind;
}

test('a leader adds one declared server, when that has stored the data and stays', () => {
  equal(step(3, serving(1, 1), serving(2, 1), serving(3, 1)), 'change to 1,2');
  equal(step(3, serving(1, 1), serving(3, 1)), 'change to 1,3');
  match(step(2, serving(1, 1), serving(3, 1)), /no reply from server 2/);
  for (const more of [{ leader: null }, { members: null }, { intent: 'stopping' } as const]) {
    match(step(2, serving(1, 1), serving(2, 1, more)), /server 2 must catch up/);
  }
});

test('an unreachable member stays while it is declared, or the size is unknown', () => {
  equal(step(3, serving(1, 3), serving(2, 3)), 'none');
  equal(step(0, serving(1, 3), serving(2, 3)), 'none');
});

test('a leader removes surplus voters that are down first, and none that the quorum needs', () => {
  equal(step(1, serving(1, 3), serving(2, 3), serving(3, 3)), 'change to 1,2');
  equal(step(1, serving(1, 3), serving(3, 3)), 'change to 1,3');
  match(step(2, serving(1, 3), serving(3, 3)), /no reply from server 2/);
});

test('a voter that acknowledges writes counts, although it replies to no question', () => {
  const round = probeRound(1, serving(1, 3, { wanted: upTo(1) }));
  const it = nextStepOf(round, configOf(3), upTo(3).slice(1));
  equal(it.kind === 'change' && it.what, 'removing server 3');
  equal(nextStepOf(round, configOf(3), []).kind, 'wait');
});

test('a surplus leader hands over to a declared voter', () => {
  const of3 = (id: number) => serving(id, 3, { leader: toServerId(3) });
  equal(step(1, of3(3), of3(1), of3(2)), 'hand over to 1');
  match(step(1, of3(3), of3(2)), /no reply from server 1/);
});

test('no member changes while a voter runs without the key', () => {
  const old = serving(3, 3, { hasDeclaredSize: false });
  match(step(4, serving(1, 3), serving(2, 3), old, serving(4, 3)), /server 3 .*declaredSize/);
});

test('the client addresses of all members change at once, also of absent and surplus ones', () => {
  const wanted = configOf(3).text;
  const committed = QuorumConfig.parse(wanted.replace(/participant.*/g, 'participant;2999'));
  for (const size of [1, 3, 5]) {
    const call = probeRound(size, serving(1, 3, { wanted: upTo(size) }), serving(2, 3));
    const it = nextStepOf(call, committed, []);
    equal(it.kind === 'change' && it.members.text, wanted);
  }
  equal(nextStepOf(probeRound(3, serving(1, 3)), committed, []).kind, 'wait');
});
