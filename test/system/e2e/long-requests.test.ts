/** A request above jute.maxbuffer, on each way by which bytes reach the main thread. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { issue, keyStoreOf } from '../../support/pki.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

for (const socketThreads of ['0', '1']) {
  test(`a long request is logged and counted, also over TLS, with socketThreads=${socketThreads}`, async (t) => {
    const temp = await makeTempDir('long-requests');
    t.after(temp.remove);
    const authority = issue({ name: 'authority', isAuthority: true });
    await writeFile(`${temp.path}/key.pem`, keyStoreOf(issue({ name: 'zk1', by: authority })));
    const config = {
      socketThreads,
      'client.portUnification': 'true',
      'ssl.clientAuth': 'none',
      'ssl.keyStore.location': `${temp.path}/key.pem`,
    };
    const server = await startOkapi({ config });
    t.after(() => server.stop());

    for (const [path, tls] of [
      ['/plain', false],
      ['/tls', { ca: authority.pem }],
    ] as const) {
      const servers = `localhost:${server.port}`;
      const client = await connect({ servers, tls, maxFrameBytes: 2_000_000 });
      t.after(() => client.close());
      await client.exists('/');
      await assert.rejects(client.create(path, Buffer.alloc(1_500_000)));
      const facts = `"requestBytes":15000\\d\\d,"limitBytes":1048575,"operation":"create2?","path":"${path}"`;
      await until(
        () => new RegExp(`"level":"warn".*${facts}`).test(server.log()),
        () => `there is no warning:\n${server.log()}`,
      );
    }
    assert.match(await fourLetterWord(server.port, 'mntr'), /^zk_long_request_count\t2$/m);
  });
}
