import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { findApache39 } from '../../support/apache-releases.ts';
import {
  findApache,
  findDebianApache,
  skipWithout,
  startApache,
} from '../../support/apache-server.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { runOkapiTool } from '../../support/tool-run.ts';
import { until } from '../../support/until.ts';
import { populate, walk } from './tree-view.ts';

const TARGETS = [
  { name: 'Apache ZooKeeper', installation: findApache(), compression: 'none' },
  { name: 'Apache ZooKeeper', installation: findApache(), compression: 'snappy' },
  { name: 'Apache ZooKeeper 3.9', installation: findApache39(), compression: 'none' },
  { name: "Debian's ZooKeeper", installation: findDebianApache(), compression: 'none' },
  { name: "Debian's ZooKeeper", installation: findDebianApache(), compression: 'gz' },
] as const;

describe('a snapshot that okapi snapshot export writes', { skip: skipWithoutOkapi() }, () => {
  let temp: TempDir;
  let okapi: TestServer;
  let owner: OkapiClient;
  let expected: Record<string, object>;

  before(async () => {
    temp = await makeTempDir('export');
    const config = { extendedTypesEnabled: 'true', snapCount: '20', tickTime: '3000' };
    okapi = await startOkapi({ config });
    const servers = `127.0.0.1:${okapi.port}`;
    owner = await connect({ servers, sessionTimeoutMs: 60_000 });
    await populate(owner);
    await untilCheckpoint();
    expected = await walk(owner);
  });

  after(async () => {
    await owner?.close();
    await okapi?.stop();
    await temp?.remove();
  });

  /** A server writes checkpoints in the background. A few more writes cause one. */
  async function untilCheckpoint(): Promise<void> {
    let writeCount = 0;
    await until(
      async () => {
        const { out } = await runOkapiTool(['snapshot', 'summary', okapi.dataDir, '--json']);
        const { from } = JSON.parse(out.at(-1)!) as { from: string };
        if (from.startsWith('the checkpoint')) return true;
        await owner.setData('/app', Buffer.from(`data ${writeCount++}`));
        return false;
      },
      () => 'the server has made no checkpoint',
    );
  }

  for (const [index, { name, installation, compression }] of TARGETS.entries()) {
    test(`can be served by ${name} (${compression})`, {
      skip: skipWithout(installation),
    }, async () => {
      const target = path.join(temp.path, `export-${index}`);
      const args = ['snapshot', 'export', okapi.dataDir, target, '--compression', compression];
      const { out, errors, exitCode } = await runOkapiTool(args);
      assert.deepEqual(errors, []);
      assert.equal(exitCode, 0);
      assert.match(out[1]!, /^source: the checkpoint of zxid 0x[0-9a-f]+ and \d+ txns? after it$/);
      const config = { extendedTypesEnabled: 'true', tickTime: '3000' };
      const apache = await startApache({ dataDir: target, config, installation });
      try {
        const servers = `127.0.0.1:${apache.port}`;
        const zk = await connect({ servers, sessionTimeoutMs: 10_000 });
        assert.deepEqual(await walk(zk), expected);
        await zk.close();
      } finally {
        await apache.stop();
      }
      // Okapi must read the same data from the files that this server has written at its start.
      const options = ['--ignore', 'sessions'];
      const compared = await runOkapiTool([
        'snapshot',
        'compare',
        target,
        okapi.dataDir,
        ...options,
      ]);
      assert.deepEqual(compared.out, ['no difference']);
    });
  }
});
