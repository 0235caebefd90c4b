/** A server on a version of Node.js whose private APIs it must not use. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { connect, type OkapiClient } from '../../../client/index.ts';
import { assertServesConsole } from '../../support/console-check.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { type Holder, issue, keyStoreOf } from '../../support/pki.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { untestedNodeOptions } from '../../support/untested-node.ts';
import { until } from '../../support/until.ts';

const host = '127.0.0.1';
const root = issue({ name: 'root', isAuthority: true });
/** The server trusts this authority, but not its root. */
const team = issue({ name: 'team', by: root, isAuthority: true });

/** Makes each socket report when it closes whether its methods were replaced. */
const REPORT_PATCHES = `
const { prototype } = require('node:net').Socket;
const { emit } = prototype;
const thread = require('node:worker_threads').isMainThread ? 'main' : 'worker';
prototype.emit = function (event, ...args) {
  if (event === 'close') {
    const isPatched = ['push', 'destroy', 'read'].some((name) => Object.hasOwn(this, name));
    require('node:fs').writeSync(2, (isPatched ? 'patched' : 'original') + ' socket in ' + thread + '\\n');
  }
  return emit.call(this, event, ...args);
};`;

function tlsOf(by: Holder) {
  const pem = keyStoreOf(issue({ name: 'client', by }));
  return { ca: root.pem, key: pem, cert: pem, servername: 'localhost' };
}

/** Sends more requests than the server takes at once, some of which need several reads. */
async function writeAndRead(client: OkapiClient, prefix: string): Promise<void> {
  const values = Array.from({ length: 500 }, (_, i) => randomBytes(i % 50 === 0 ? 300_000 : i));
  await Promise.all(values.map((value, i) => client.create(`/${prefix}-${i}`, value)));
  const replies = await Promise.all(values.map((_, i) => client.getData(`/${prefix}-${i}`)));
  for (const [i, { data }] of replies.entries()) assert(values[i]!.equals(data!), `znode ${i}`);
}

for (const socketThreads of ['0', '1']) {
  test(`a server with ${socketThreads} socket threads uses public APIs on an untested Node.js`, async (t) => {
    const temp = await makeTempDir('untested-node');
    t.after(temp.remove);
    await writeFile(`${temp.path}/own`, keyStoreOf(issue({ name: 'server', by: root })));
    await writeFile(`${temp.path}/ca`, team.pem);
    await writeFile(`${temp.path}/report.cjs`, REPORT_PATCHES);
    const port = await freePort();
    const server = await startOkapi({
      nodeOptions: [...(await untestedNodeOptions(temp.path)), '-r', `${temp.path}/report.cjs`],
      config: {
        socketThreads,
        globalOutstandingLimit: '20',
        secureClientPort: String(port),
        secureClientPortAddress: host,
        'ssl.keyStore.location': `${temp.path}/own`,
        'ssl.trustStore.location': `${temp.path}/ca`,
      },
    });
    t.after(() => server.stop());
    const plain = await connect(`${host}:${server.port}`);
    t.after(() => plain.close());
    const secure = await connect({ servers: `${host}:${port}`, tls: tlsOf(team) });
    t.after(() => secure.close());
    await Promise.all([writeAndRead(plain, 'plain'), writeAndRead(secure, 'secure')]);
    await Promise.all([plain.close(), secure.close()]);
    await assertServesConsole(server.port);

    const stranger = connectTls({ host, port, ...tlsOf(root) }).on('error', () => {});
    t.after(() => stranger.destroy());
    await until(() => server.log().includes('its certificate is not trusted'), server.log);

    const socket = connectTls({ host, port, ...tlsOf(team), maxVersion: 'TLSv1.2' });
    t.after(() => socket.destroy());
    await once(socket, 'secureConnect');
    const outcome = await new Promise((resolve) => {
      socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
      socket.renegotiate({}, () => resolve('renegotiated'));
    });
    assert.equal(outcome, 'ERR_SSL_NO_RENEGOTIATION');

    const thread = socketThreads === '0' ? 'main' : 'worker';
    await until(() => server.log().includes(`original socket in ${thread}`), server.log);
    assert.doesNotMatch(server.log(), /patched socket/);
  });
}
