import assert from 'node:assert/strict';
import { test } from 'node:test';
import { authorSources } from '../../../../../server/ops/backend/caller-history.ts';
import type { MemberReply } from '../../../../../server/ops/http/api/ensemble/ensemble-port.ts';

const apiOf = (get: () => Promise<MemberReply>) =>
  authorSources({ members: [{ name: 'zk2', get }], unreachable: [] }).sources[0]!.api;

test('a member whose reply has no valid authors counts as unavailable', async () => {
  const replies: readonly MemberReply[] = [
    { problem: 'zk2 does not answer' },
    { status: 403, text: '{"authors":[]}' },
    ...['<html>', '{}', '{"authors":[{"users":1}]}'].map((text) => ({ status: 200, text })),
  ];
  for (const reply of replies) {
    await assert.rejects(apiOf(async () => reply).authors([]), /zk2 cannot be queried/);
  }
});

test('another member is never asked for znodes, whose ACLs it would misjudge', async () => {
  const api = apiOf(() => assert.fail('the member was asked'));
  await assert.rejects(api.node({ path: '/a' }), /zk2 cannot be queried/);
  await assert.rejects(api.children({ path: '/a' }), /zk2 cannot be queried/);
});
