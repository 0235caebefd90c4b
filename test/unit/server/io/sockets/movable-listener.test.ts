import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MovableListener } from '../../../../../server/io/sockets/client-ports.ts';

/** Returns a listener whose actions are recorded. Port 9 is unavailable. */
function recorded(): { readonly listener: MovableListener; readonly done: string[] } {
  const done: string[] = [];
  const listener = new MovableListener({ host: null, port: 1 }, ({ port }) => ({
    listen: async () => {
      done.push(`listen ${port}`);
      if (port === 9) throw new Error('in use');
      return port;
    },
    updateTls: () => done.push(`tls ${port}`),
    close: () => done.push(`close ${port}`),
  }));
  return { listener, done };
}

test('MovableListener listens at another address, and passes revocations to the clients of both', async () => {
  const { listener, done } = recorded();
  await listener.listen();
  assert.equal(await listener.move({ host: null, port: 2 }), 2);
  listener.close();
  listener.updateTls({ minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' });
  assert.deepEqual(done, ['listen 1', 'close 1', 'listen 2', 'close 2', 'tls 2', 'tls 1']);
});

test('MovableListener returns to the former address when the new one is unavailable', async () => {
  const { listener, done } = recorded();
  await listener.listen();
  await assert.rejects(listener.move({ host: null, port: 9 }), /in use/);
  assert.deepEqual(done, ['listen 1', 'close 1', 'listen 9', 'close 9', 'listen 1']);
});

test('MovableListener does not listen again after it was closed', async () => {
  const { listener, done } = recorded();
  await listener.listen();
  listener.close();
  assert.equal(await listener.move({ host: null, port: 2 }), null);
  assert.deepEqual(done, ['listen 1', 'close 1']);
});
