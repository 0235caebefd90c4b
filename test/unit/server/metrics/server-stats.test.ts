import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ServerMetrics } from '../../../../server/metrics/server-metrics.ts';
import { ServerStats } from '../../../../server/metrics/server-stats.ts';

test('connections without TLS are counted apart for this machine and for others', () => {
  const stats = new ServerStats(new ServerMetrics());
  for (const it of ['127.0.0.1', '0:0:0:0:0:0:0:1', '10.0.0.1']) stats.addPlainTextConnection(it);
  assert.deepEqual([stats.nonMtlsLocalConnectionCount, stats.nonMtlsRemoteConnectionCount], [2, 1]);
});
