import { once } from 'node:events';
import { createServer } from 'node:net';

/**
 * Returns the `skip` option of a test that needs loopback addresses besides 127.0.0.1. macOS has no
 * 127.0.0.2, and many containers have no ::1.
 */
export async function skipWithoutAddresses(...hosts: readonly string[]): Promise<string | false> {
  for (const host of hosts) {
    const server = createServer().listen(0, host);
    try {
      await once(server, 'listening');
    } catch {
      return `this machine does not have the address ${host}`;
    }
    server.close();
  }
  return false;
}
