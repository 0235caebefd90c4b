/** The authors of writes survive kill -9, go into a backup, and do not disturb Apache's server. */
import assert from 'node:assert/strict';
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { AuthorReader } from '../../../storage/authors/authors.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

test('authors survive kill -9, are backed up, and Apache ZooKeeper starts beside them', {
  skip: skipWithoutOkapi() || skipWithoutApache(),
  timeout: 120_000,
}, async (t) => {
  const temp = await makeTempDir('authors');
  t.after(() => temp.remove());
  const [dataDir, backup] = [path.join(temp.path, 'data'), path.join(temp.path, 'backup')];
  const lookups: ((dir: string) => Promise<string | undefined>)[] = [];
  for (const user of ['alice', 'bob']) {
    const server = await startOkapi({ dataDir });
    t.after(() => server.stop());
    const client = await connect(`127.0.0.1:${server.port}`);
    t.after(() => client.close().catch(() => {}));
    await client.addAuth('digest', Buffer.from(`${user}:secret`));
    const { mzxid } = await client.setData('/', Buffer.from(user));
    const { id: sessionId } = client.session!;
    const lookup = async (dir: string): Promise<string | undefined> => {
      const reader = new AuthorReader(`${dir}/version-2`, new FileDisk());
      const author = await reader.authorOf(sessionId, mzxid);
      return author === null ? undefined : `${author.users[0]?.name} ${author.address}`;
    };
    lookups.push(lookup);
    await until(
      async () => (await lookup(dataDir)) !== undefined,
      () => 'the author is not stored',
    );
    await okapiOutput(['backup', dataDir, backup]);
    await server.kill('SIGKILL');
  }
  for (const dir of [dataDir, backup]) {
    const found = await Promise.all(lookups.map((lookup) => lookup(dir)));
    assert.deepEqual(found, ['alice 127.0.0.1', 'bob 127.0.0.1']);
    const authors = path.join(dir, 'version-2', 'authors');
    for (const name of await readdir(authors)) {
      assert.equal((await stat(path.join(authors, name))).mode & 0o777, 0o600);
    }
  }
  assert.match(await okapiOutput(['doctor', dataDir]), /^reach +history back to /m);
  const config = { 'autopurge.purgeInterval': '1' };
  await (await startApache({ dataDir, config })).stop();
});
