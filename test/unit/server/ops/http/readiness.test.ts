import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadyDelay, readinessOf } from '../../../../../server/ops/http/readiness.ts';
import type { ServerMode } from '../../../../../server/server-mode.ts';

function problemsAfter(elapsedMs: number, modes: ServerMode[], hasZnodes = true): string {
  let nowMs = 7000;
  const delay = new ReadyDelay(30_000, { monotonicMs: () => nowMs });
  // Without a leader, an empty member does not know whether the ensemble is new.
  delay.onMode(null, { hasZnodes: false });
  for (const mode of modes) delay.onMode(mode, { hasZnodes });
  nowMs += elapsedMs;
  const serving = {
    isStopping: false,
    isDraining: false,
    acceptsClients: true,
    diskProblem: null,
    commitProblem: null,
  };
  return readinessOf({ ...serving, mode: modes.at(-1)!, delayMs: delay.remainingMs })
    .flatMap(({ problem }) => problem ?? [])
    .join();
}

test('readyDelayMs delays a restarted learner, and neither a leader nor a new ensemble', () => {
  assert.match(problemsAfter(10_000, ['follower']), /waits for 20 s \(readyDelayMs\)/);
  assert.match(problemsAfter(29_999, ['read-only', 'observer']), /waits for 1 s/);
  assert.equal(problemsAfter(30_000, ['follower']), '');
  assert.equal(problemsAfter(0, ['follower', 'leader', 'follower']), '');
  assert.equal(problemsAfter(0, ['standalone']), '');
  assert.equal(problemsAfter(0, ['follower'], false), '');
});
