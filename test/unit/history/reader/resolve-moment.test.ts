import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolveMoment } from '../../../../history/reader/resolve-moment.ts';
import { runnerApi } from '../../../../server/ops/http/api/history/runner-api.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';

const TIME = { formatLocal: (ms: number) => `${ms} ms`, parse: Date.parse };

test('the tree before the first write can be named by its zxid, but not by a time', async () => {
  const first = { zxid: '0x1', wallMs: 5000 };
  const reply = { at: { zxid: '0x0', wallMs: null }, reach: { changesFrom: first, to: first } };
  const api = runnerApi(async function* () {
    yield Buffer.from(JSON.stringify(reply));
  });
  const resolve = (at: string) => resolveMoment({ name: 'zk1', api }, { path: '/', at }, TIME);
  assert.deepEqual(await resolve('0x0'), reply);
  await assert.rejects(
    resolve('1970-01-01T00:00:01Z'),
    /state at 1000 ms: .* first write, 5000 ms \(0x1\)/,
  );
});

test('if no ancestor can be read either, the error is that of the znode', async () => {
  const api = runnerApi(({ query }) => {
    throw new ApiError('NO_AUTH', `denied: ${(query as { path: string }).path}`);
  });
  await assert.rejects(resolveMoment({ name: 'zk1', api }, { path: '/a/b' }, TIME), {
    message: 'denied: /a/b',
  });
});
