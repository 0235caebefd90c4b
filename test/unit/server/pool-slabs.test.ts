/** Bytes that a server keeps for long must not keep a slab of Node.js's buffer pool alive. */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { decodePeer, encodePeer } from '../../../server/io/threads/records.ts';
import { moduleUrl } from '../../support/repository.ts';

test('the certificate of a connection has memory of its own', () => {
  const tls = { certificate: Buffer.alloc(900, 7) };
  const peer = decodePeer(encodePeer({ remoteAddress: '::1', remotePort: 5, tls }));
  deepEqual(peer.tls, tls);
  equal(peer.tls?.certificate?.buffer.byteLength, 900);
});

test('the names of namespaces keep no slabs', () => {
  const program = `
    import { ServerMetrics } from '${moduleUrl('server/metrics/server-metrics')}';
    globalThis.metrics = new ServerMetrics();
    const slabs = Array.from({ length: 200 }, (_, i) => {
      for (let quarter = 0; quarter < 4; quarter++) Buffer.allocUnsafe(Buffer.poolSize / 4);
      const path = Buffer.from('/app' + i);
      metrics.namespaceTraffic.read(path, 0, path.length, 0);
      return new WeakRef(path.buffer);
    });
    await new Promise(setImmediate);
    gc();
    process.stdout.write(String(slabs.filter((slab) => slab.deref()).length));`;
  const args = ['--expose-gc', '--input-type=module', '-e', program];
  const keptCount = Number.parseInt(execFileSync(process.execPath, args, { encoding: 'utf8' }), 10);
  ok(keptCount < 10, `${keptCount} of 200 slabs are alive`);
});
