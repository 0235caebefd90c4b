import assert from 'node:assert/strict';
import { test } from 'node:test';
import { askAnyMember } from '../../../../history/reader/history.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import type { HistoryApi } from '../../../../subtree/api/api-types.ts';

/** Asks zk1, zk2 and zk3, which fail with these errors, or answer with their name. */
function ask(errors: Readonly<Record<string, Error>>): Promise<string> {
  const api = {} as HistoryApi;
  const others = async () => ({
    sources: ['zk2', 'zk3'].map((name) => ({ name, api })),
    unreachable: [],
  });
  return askAnyMember({ name: 'zk1', api, isFiles: false, others }, async ({ name }) => {
    if (name in errors) throw errors[name];
    return name;
  });
}

test('the next member that has the answer stands in for one with a gap', async () => {
  const [zk1, busy] = [new ApiError('IN_GAP', 'gap'), new ApiError('BUSY', 'busy')];
  assert.equal(await ask({ zk1, zk2: busy }), 'zk3');
  await assert.rejects(ask({ zk1, zk2: busy, zk3: busy }), zk1);
  await assert.rejects(ask({ zk1, zk2: new TypeError('unexpected') }), TypeError);
});

test('no other member is asked for what an ACL denies', async () => {
  await assert.rejects(ask({ zk1: new ApiError('NO_AUTH', 'denied') }), /denied/);
});
