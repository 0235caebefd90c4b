import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Blame } from '../../../../../server/ops/blame/blame.ts';
import { blameReply, topReply } from '../../../../../server/ops/http/blame-route.ts';
import { request } from './http-request.ts';

test('an invalid view or session of /top is refused with what is valid', () => {
  const replyTo = (query: string): string => {
    const { status, body } = topReply(request(`/top?${query}`), {} as Blame);
    return `${status} ${body}`;
  };
  assert.equal(replyTo('view=all'), '400 view must be counters, sessions or session\n');
  assert.equal(replyTo('view=session&id=12'), '400 id must be a session id, as in 0x1f00\n');
});

test('/blame ignores slashes at the end of a path, but keeps the root', async () => {
  const blame = { blame: (path: string) => ({ path }) } as Blame;
  const pathOf = async (path: string): Promise<string> =>
    JSON.parse(String((await blameReply(request(`/blame?path=${path}`), blame)).body)).path;
  assert.deepEqual(await Promise.all(['/a//', '//'].map(pathOf)), ['/a', '/']);
  for (const owners of ['', '-1', '1e3', '10001'])
    assert.equal((await blameReply(request(`/blame?path=/&owners=${owners}`), blame)).status, 400);
});
