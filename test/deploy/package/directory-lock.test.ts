/** Two servers on one directory, for each pair of Node.js versions and releases. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { buildRelease } from '../../support/earlier-release.ts';
import { freePort } from '../../support/free-port.ts';
import { LAST_RELEASE } from '../../support/last-release.ts';
import { makeFolder, makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { HAS_NODE_PACKAGES, installNode, REPOSITORY } from './installation.ts';

const VERSIONS = ['20.19.0', '22.3.0', '24', '26'];
const CURRENT = path.join(REPOSITORY, 'dist');

type Place = { readonly dist: string; readonly version: string; readonly data: string };
type Server = {
  readonly handle: ChildHandle;
  readonly port: number;
  readonly closed: Promise<unknown>;
};

describe('the directory lock', { skip: !HAS_NODE_PACKAGES && 'needs Linux on x64' }, () => {
  const nodes = new Map<string, string>();
  let temp: TempDir;
  let earlier: string;
  before(async () => {
    temp = await makeTempDir('nodes');
    await Promise.all(VERSIONS.map(async (it) => nodes.set(it, await installNode(it, temp))));
    earlier = await buildRelease(LAST_RELEASE.commit, makeFolder('release'));
  });
  after(() => temp.remove());

  async function start(t: TestContext, { dist, version, data }: Place): Promise<Server> {
    const port = await freePort();
    const child = spawn(nodes.get(version)!, [`${dist}/cli/main.js`, 'server', `${port}`, data]);
    const handle = new ChildHandle(child);
    t.after(() => handle.end());
    return { handle, port, closed: once(child, 'close') };
  }

  async function whenServing(server: Server): Promise<Server> {
    await (await connect({ servers: `127.0.0.1:${server.port}` })).close();
    return server;
  }

  async function assertFails({ handle, closed }: Server, message: string): Promise<void> {
    await closed;
    assert.match(handle.log, new RegExp(message));
    assert.equal(handle.exitText, 'exit code 1');
  }

  for (const version of VERSIONS) {
    test(`on Node.js ${version} refuses this release and the last one`, async (t) => {
      const data = makeFolder('data');
      const first = await whenServing(await start(t, { dist: CURRENT, version, data }));
      for (const other of VERSIONS) {
        for (const dist of [CURRENT, earlier]) {
          await assertFails(
            await start(t, { dist, version: other, data }),
            `in use by process ${first.handle.pid};`,
          );
        }
      }
      await whenServing(first);
    });

    test(`of the last release on Node.js ${version} refuses this release`, async (t) => {
      const data = makeFolder('data');
      const first = await whenServing(await start(t, { dist: earlier, version, data }));
      for (const other of VERSIONS) {
        await assertFails(
          await start(t, { dist: CURRENT, version: other, data }),
          `in use by process ${first.handle.pid};`,
        );
      }
    });
  }
});
