import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODE_MINUTES, ConsoleAccess } from '../../../../../cli/data/console/console-access.ts';

test('a code buys one ticket before it expires, and is no ticket itself', () => {
  let [nowMs, count] = [0, 0];
  const access = new ConsoleAccess({
    clock: { monotonicMs: () => nowMs },
    newSecret: () => `secret-${count++}`,
  });
  const [used, late] = [access.newCode(), access.newCode()];
  assert.throws(() => access.check(used), /only through its link/);
  assert.throws(() => access.check(undefined), /only through its link/);
  nowMs = CODE_MINUTES * 60_000 - 1;
  const ticket = access.redeem(used);
  assert.throws(() => access.redeem(used), /already been used/);
  assert.throws(() => access.redeem(ticket), /already been used/);
  nowMs += 1;
  assert.throws(() => access.redeem(late), /expired/);
  access.check(ticket);
  access.revoke(ticket);
  assert.throws(() => access.check(ticket), /only through its link/);
});
