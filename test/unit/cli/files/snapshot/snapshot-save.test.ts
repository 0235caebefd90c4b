import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { VECTORS } from '../tool-fixtures.ts';

const dir = await makeTempDir('snapshot-save');
after(() => dir.remove());
await runOkapiTool(['restore', `${VECTORS}/apache-3.9.5/data`, `${dir.path}/source`, '--exact']);
const snapshot = await readFile(`${dir.path}/source/version-2/snapshot.45`);

async function save(name: string, answer: (reply: ServerResponse) => void, mode = 'follower') {
  const server = createServer((_request, reply) => answer(reply)).listen(0, '127.0.0.1');
  server.on('clientError', (_error, socket) =>
    socket.end(`Zookeeper version: 3.9.7\nZxid: 0x45\nMode: ${mode}\n`),
  );
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const run = await runOkapiTool(['snapshot', 'save', `${dir.path}/${name}`, '-s', address]);
  server.close();
  const files = await readdir(`${dir.path}/${name}`, { recursive: true }).catch(() => []);
  return { ...run, files };
}

const sending =
  (bytes: Buffer, zxid = '0x45') =>
  (reply: ServerResponse) =>
    reply.setHeader('last_zxid', zxid).end(bytes);

test('okapi snapshot save writes a folder that okapi restore accepts', async () => {
  for (const [name, bytes] of [
    ['snapshot.45', snapshot],
    ['snapshot.45.gz', gzipSync(snapshot)],
  ] as const) {
    const { out, files } = await save(`of-${name}`, sending(bytes));
    assert.match(out.join('\n'), /zxid 0x45 .* 31 znodes.*\nverified: checksums and digest$/);
    assert.deepEqual(files, ['version-2', join('version-2', name)]);
    const restored = await runOkapiTool([
      'restore',
      `${dir.path}/of-${name}`,
      `${dir.path}/${name}`,
    ]);
    assert.match(restored.out.join(), /restored zxid 0x45: 27 znodes.* 4 ephemeral znodes removed/);
  }
});

test('okapi snapshot save refuses a server that is cut off, and a witness', async () => {
  for (const mode of ['read-only', 'witness']) {
    const { exitCode, errors } = await save('old', sending(snapshot), mode);
    assert.match(`${exitCode} ${errors}`, new RegExp(`^1 .*has the mode ${mode}`));
  }
});

test('okapi snapshot save leaves no file of a refused, cut, damaged or inexact snapshot', async () => {
  const damaged = Buffer.from(snapshot);
  damaged[damaged.indexOf('/zookeeper/quota') + 12]! ^= 1;
  const cut = (reply: ServerResponse) =>
    reply.setHeader('last_zxid', '0x45').write(snapshot.subarray(0, 99), () => reply.destroy());
  for (const [answer, expected] of [
    [(reply: ServerResponse) => reply.end('{"error":"no leader"}'), /sends no snapshot: no leader/],
    [cut, /connection ended during the reply/],
    [sending(damaged), /checksum/],
    [sending(snapshot, '0x44'), /digest is not that of zxid 0x44/],
  ] as const) {
    const { exitCode, errors, files } = await save('bad', answer);
    assert.match(errors.join(), expected);
    assert.deepEqual([exitCode, files], [1, []]);
  }
});
