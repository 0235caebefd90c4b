import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Admission, CODE_MINUTES } from '../../../../../cli/data/console/admission.ts';

test('a code buys one ticket before it expires, and is no ticket itself', () => {
  let [nowMs, count] = [0, 0];
  const admission = new Admission({
    clock: { monotonicMs: () => nowMs },
    newSecret: () => `secret-${count++}`,
  });
  const [used, late] = [admission.newCode(), admission.newCode()];
  assert.throws(() => admission.check(used), /only through its link/);
  assert.throws(() => admission.check(undefined), /only through its link/);
  nowMs = CODE_MINUTES * 60_000 - 1;
  const ticket = admission.redeem(used);
  assert.throws(() => admission.redeem(used), /already been used/);
  assert.throws(() => admission.redeem(ticket), /already been used/);
  nowMs += 1;
  assert.throws(() => admission.redeem(late), /expired/);
  admission.check(ticket);
  admission.revoke(ticket);
  assert.throws(() => admission.check(ticket), /only through its link/);
});
