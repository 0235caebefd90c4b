import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HttpPort } from '../../../../../server/io/http/http-port.ts';
import { ConnectionStream } from '../../../../../server/io/threads/connection-stream.ts';
import { textReply } from '../../../../../server/ops/http/http-message.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { EventQueue } from '../../../../support/event-queue.ts';

test('a GET is not executed if its connection is reset while it waits for the threads', async (t) => {
  const paths = new EventQueue<string>();
  const waits = new EventQueue<() => void>();
  const http = new HttpPort({
    answer: async ({ path }) => {
      paths.push(path);
      return textReply(200, 'ok');
    },
    whenReported: () => new Promise((resolve) => waits.push(resolve)),
    idleTimeoutMs: 600_000,
    onInsecureAdmin: () => {},
    log: new SimLog(),
  });
  t.after(() => http.close());
  for (const path of ['/reset', '/open']) {
    const stream = new ConnectionStream({
      remoteAddress: '127.0.0.1',
      remotePort: 1,
      write: (_bytes, done) => done(),
      pause() {},
      resume() {},
      end() {},
      destroy() {},
    });
    http.take(stream, Buffer.from(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`));
    const report = await waits.next();
    if (path === '/reset') stream.onClose();
    report();
  }
  assert.equal(await paths.next(), '/open');
});
