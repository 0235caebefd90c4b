import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  LeaderSilence,
  pingsOfHalfTick,
  silenceLimitOf,
} from '../../../../election/zab/silence.ts';

/** Time until a leader that is silent from now on is left, in ms. */
function patienceMs(silence: LeaderSilence, limitTicks: number, minMs = 0): number {
  for (let ms = 0; ;) {
    ms += silence.stepMs;
    silence.step();
    if (silence.isTooLong(limitTicks, minMs)) return ms;
  }
}

test('the silence limit is a sixth of syncLimit, at least 1.6 s, and always less than syncLimit', () => {
  const cases = [
    { tickTimeMs: 2000, syncLimitTicks: 5, limitMs: 1667, pings: 5 },
    { tickTimeMs: 2000, syncLimitTicks: 20, limitMs: 6667, pings: 2 },
    { tickTimeMs: 500, syncLimitTicks: 5, limitMs: 1600, pings: 2 },
    { tickTimeMs: 200, syncLimitTicks: 8, limitMs: null, pings: 1 },
  ];
  for (const { limitMs, pings, ...syncLimit } of cases) {
    assert.equal(silenceLimitOf(syncLimit), limitMs);
    assert.equal(pingsOfHalfTick(syncLimit.tickTimeMs, limitMs), pings);
  }
});

test('a silent leader is left after the announced limit, and after syncLimit without one', () => {
  const silence = new LeaderSilence({ tickTimeMs: 2000, syncLimitTicks: 5 });
  assert.equal(patienceMs(silence, 5), 11_000);
  silence.end();
  silence.setLimit(1600);
  assert.equal(patienceMs(silence, 5), 1800);
  silence.end();
  silence.setLimit(null);
  assert.equal(patienceMs(silence, 5), 11_000);
});

test('the limit grows with the longest silence of the last minutes, by 1.4 s at most, up to syncLimit', () => {
  const silence = new LeaderSilence({ tickTimeMs: 2000, syncLimitTicks: 5 });
  silence.setLimit(1600);
  const isSilentFor = (steps: number): void => {
    for (let i = 0; i < steps; i++) silence.step();
    assert.equal(silence.isTooLong(5, 0), false);
    silence.end();
  };
  isSilentFor(4);
  assert.equal(patienceMs(silence, 5), 1800);
  silence.end();
  isSilentFor(6);
  isSilentFor(12);
  assert.equal(patienceMs(silence, 5), 4000);
  silence.end();
  for (const ms of [5600, 7200, 8800, 10_200, 10_200]) {
    assert.equal(patienceMs(silence, 5), ms);
    silence.end();
  }
  // Ten minutes later.
  for (let i = 0; i < 3000; i++) isSilentFor(1);
  assert.equal(patienceMs(silence, 5), 1800);
});

test('an announced limit is ignored when it is not shorter than the own syncLimit, or invalid', () => {
  for (const limitMs of [10_000, 0, -10_000]) {
    const silence = new LeaderSilence({ tickTimeMs: 2000, syncLimitTicks: 5 });
    silence.setLimit(limitMs);
    assert.equal(patienceMs(silence, 5), 11_000);
  }
});

test('a negative limit applies only if a voter has looked for a leader during the silence', () => {
  const patienceAfter = (events: (silence: LeaderSilence) => void): number => {
    const silence = new LeaderSilence({ tickTimeMs: 2000, syncLimitTicks: 5 });
    silence.setLimit(-1600);
    events(silence);
    return patienceMs(silence, 5);
  };
  assert.equal(
    patienceAfter(() => {}),
    10_200,
  );
  assert.equal(
    patienceAfter((silence) => silence.onVoterLooking()),
    1800,
  );
  const isHeardAgain = (silence: LeaderSilence): void => {
    silence.onVoterLooking();
    silence.end();
  };
  assert.equal(patienceAfter(isHeardAgain), 10_200);
});

test('a learner that has failed before waits longer than announced, up to initLimit', () => {
  for (const [minMs, expectedMs] of [
    [3200, 3400],
    [60_000, 20_200],
  ]) {
    const silence = new LeaderSilence({ tickTimeMs: 2000, syncLimitTicks: 5 });
    silence.setLimit(1600);
    assert.equal(patienceMs(silence, 10, minMs), expectedMs);
  }
});
