import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import { UNKNOWN_PORT } from '../../../../../config/myid.ts';
import type { SocketOwner } from '../../../../../server/io/sockets/client-listener.ts';
import { ClientPorts } from '../../../../../server/io/sockets/client-ports.ts';
import { TlsFamilies } from '../../../../../server/metrics/tls-families.ts';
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
  assert.equal(await ports.move({ host: '127.0.0.1', port: 2182 }), 2182);
  assert.deepEqual([...open], ['127.0.0.1:2182']);
  await assert.rejects(ports.move({ host: null, port: 9 }), /in use/);
  assert.deepEqual([...open], ['127.0.0.1:2182']);
  ports.close();
  assert.deepEqual([...open], []);
});

test('ClientPorts opens no port for plain text on a server that has none', async () => {
  const { ports, open } = await listening({ clientPort: UNKNOWN_PORT });
  assert.equal(await ports.move({ host: null, port: 2182 }), null);
  assert.deepEqual([...open], []);
});
