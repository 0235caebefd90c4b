import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import type { SocketOwner } from '../../../../../server/io/sockets/client-listener.ts';
import { ClientPorts } from '../../../../../server/io/sockets/client-ports.ts';
import { TlsFamilies } from '../../../../../server/ops/prometheus/tls-families.ts';
import { SimLog, simConfig } from '../../../../sim/in-process-server.ts';

/** Returns ports without real sockets, and the open addresses. Port 9 is in use. */
async function listening(
  config: Partial<Config>,
): Promise<{ readonly ports: ClientPorts; readonly open: ReadonlySet<string> }> {
  const open = new Set<string>();
  const owner: SocketOwner = {
    createAcceptor: () => ({
      open: async (address, port) => {
        if (port === 9) throw new Error('in use');
        const place = `${address ?? '*'}:${port}`;
        open.add(place);
        return { port, close: () => open.delete(place) };
      },
      updateTls: () => {},
    }),
    whenRead: async () => {},
    end: async () => {},
  };
  const parts = { log: new SimLog(), families: new TlsFamilies() };
  const ports = await ClientPorts.create(simConfig(config), owner, parts);
  await ports.listen();
  return { ports, open };
}

test('ClientPorts moves the port for plain text, and keeps it if the new one is in use', async () => {
  const { ports, open } = await listening({});
  assert.deepEqual([...open], ['*:2181']);
  assert.equal(await ports.move('plain', { host: '127.0.0.1', port: 2182 }), 2182);
  assert.deepEqual([...open], ['127.0.0.1:2182']);
  await assert.rejects(ports.move('plain', { host: null, port: 9 }), /in use/);
  assert.deepEqual([...open], ['127.0.0.1:2182']);
  ports.close();
  assert.deepEqual([...open], []);
});

test('ClientPorts returns to an address that has worked when moves overlap', async () => {
  const { ports, open } = await listening({});
  const moves = [9, 2182, 9, 9].map((port) => ports.move('plain', { host: null, port }));
  const results = await Promise.all(moves.map((move) => move.catch(() => 'failed')));
  assert.deepEqual(results, ['failed', 2182, 'failed', 'failed']);
  assert.deepEqual([...open], ['*:2182']);
});

test('ClientPorts closes a port, and opens no TLS port without certificates', async () => {
  const { ports, open } = await listening({});
  assert.equal(await ports.move('plain', null), null);
  await assert.rejects(ports.move('secure', { host: null, port: 2281 }), /cannot use TLS/);
  assert.deepEqual([...open], []);
});
