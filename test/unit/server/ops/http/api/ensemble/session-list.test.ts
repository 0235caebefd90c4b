import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  parseSessionQuery,
  SessionList,
} from '../../../../../../../server/ops/http/api/ensemble/session-list.ts';
import type { ApiSession } from '../../../../../../../server/ops/http/api/ensemble-types.ts';

test('sessions are sorted with the newest connection first, or by ascending address', () => {
  const list = new SessionList([
    { session: '0x1', connectedAtMs: 1, address: '10.0.0.2:1' },
    { session: '0x2', connectedAtMs: 3, address: '10.0.0.1:1' },
    { session: '0x3', connectedAtMs: 2, address: null },
  ] as ApiSession[]);
  const sortedBy = (sort: string): string[] =>
    list.page(parseSessionQuery(new URLSearchParams({ sort }))).sessions.map((it) => it.session);
  assert.deepEqual(sortedBy('connected'), ['0x2', '0x3', '0x1']);
  assert.deepEqual(sortedBy('address'), ['0x3', '0x2', '0x1']);
});
