import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { KernelMonitor } from '../../../../../vip/kernel/io/kernel-monitor.ts';

test('KernelMonitor ends a monitor that keeps using the CPU', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  // It spins for at most a minute of CPU time, and says so if it gets that far.
  const program = `const socket = net.connect(${port}, "127.0.0.1", () => {
    while (process.cpuUsage().user < 60e6);
    socket.end("not ended");
  })`;
  const monitor = new KernelMonitor({
    command: `'${process.execPath}' -e '${program}'`,
    relevant: /okapi-vip-/,
  });
  t.after(() => monitor.close());
  monitor.watch(() => {});
  const [socket] = (await once(server, 'connection')) as [Socket];
  assert.deepEqual(await socket.toArray(), []);
});
