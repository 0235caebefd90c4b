/**
 * Apache's server and its zkCleanup on a directory in which a leader's history replaces that of a
 * member. At each moment the server must start with one of the two histories.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cp, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { connect } from '../../../client/io/connect.ts';
import { SystemClock } from '../../../server/io/system-clock.ts';
import { Database } from '../../../storage/database.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { newReplacedFolder } from '../../../storage/files/replaced-folder.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import { LmdbCheckpointStore } from '../../../storage/io/lmdb-checkpoint-store.ts';
import { NodeGzip } from '../../../storage/io/snapshot-gzip.ts';
import { writeSpareEpoch } from '../../../storage/metadata/epoch-files.ts';
import type { Disk } from '../../../storage/ports.ts';
import { replaceHistory } from '../../../storage/recovery/replace-history.ts';
import { findApache, skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { runOkapiTool } from '../../support/tool-run.ts';
import { readOkapiVectors } from '../../support/vectors/okapi-vectors.ts';
import { TREE } from '../../unit/storage/checkpoint-fixtures.ts';
import { create, logged } from '../../unit/storage/tree-txns.ts';
import { NotedLog } from '../../unit/storage/txn-log-fixtures.ts';

const CONFIG = { extendedTypesEnabled: 'true', tickTime: '3000' };
/** Names of the nodes in the history of the member, and in that of the leader. */
const [OLD, NEW] = ['a', 'new'];
const LAST_ZXID = { hi: 0, lo: 0x9c };

/** Histories of a leader: later than that of the member, and earlier. */
const LEADERS = [
  { when: 'later', zxid: 0x3_0000_0005 },
  { when: 'earlier', zxid: 0x15 },
] as const;

function leadersDatabase(zxid: number): Database {
  const database = new Database(TREE);
  database.apply(logged(zxid, create(`/${NEW}`)));
  return database;
}

/** Returns a disk that copies a data directory each time when the files in use have changed. */
function observed(disk: Disk, dataDir: string, images: string[]): Disk {
  const seen = new Set<string>();
  const observe = async (): Promise<void> => {
    const names = (await readdir(path.join(dataDir, 'version-2'))).filter((name) =>
      /^(log|snapshot)\./.test(name),
    );
    if (seen.has(names.sort().join())) return;
    seen.add(names.join());
    const image = `${dataDir}-${images.length}`;
    await cp(dataDir, image, { recursive: true });
    images.push(image);
  };
  return new Proxy(disk, {
    get: (_, key) => {
      const member: unknown = Reflect.get(disk, key, disk);
      if (typeof member !== 'function') return member;
      if (key !== 'rename' && key !== 'remove') return member.bind(disk);
      return async (...args: unknown[]) => {
        await observe();
        await member.apply(disk, args);
        await observe();
      };
    },
  });
}

describe('Apache ZooKeeper on a directory whose history is being replaced', {
  skip: skipWithoutApache(),
}, () => {
  let temp: TempDir;
  before(async () => {
    temp = await makeTempDir('replaced');
  });
  after(() => temp.remove());

  for (const { when, zxid } of LEADERS) {
    test(`starts at each moment when the leader's history is ${when}`, async (t) => {
      const dataDir = path.join(temp.path, when);
      const images = await replace(dataDir, zxid);
      t.diagnostic(`${images.length} moments`);
      const found: string[] = [];
      for (const [index, image] of images.entries()) {
        // A member compares its epochs with the last zxid, and exits if they contradict each other.
        if (index % 4 === 3 || index === images.length - 1) await (await startMember(image)).stop();
        const apache = await startApache({ dataDir: image, config: CONFIG });
        const client = await connect({ servers: `127.0.0.1:${apache.port}` });
        const names = await client.getChildren('/');
        assert.ok(!names.includes(OLD) || !names.includes(NEW), names.join());
        found.push(names.includes(NEW) ? 'new' : 'old');
        await client.close();
        await apache.kill('SIGKILL');
        await apache.stop();
      }
      assert.match(found.join(' '), /^old( old)*( new)+$/);
    });
  }

  test('keeps the folder of replaced files when zkCleanup purges, and it can be restored', async () => {
    const dataDir = path.join(temp.path, 'purged');
    await replace(dataDir, LEADERS[0].zxid);
    const version = path.join(dataDir, 'version-2');
    const before = await readdir(version, { recursive: true });
    const found = findApache();
    assert(found.kind === 'found');
    const purge = ['org.apache.zookeeper.server.PurgeTxnLog', dataDir, dataDir, '-n', '3'];
    await promisify(execFile)(found.java, ['-cp', found.classpath, ...purge]);
    assert.deepEqual(await readdir(version, { recursive: true }), before);
    const folder = before.find((name) => name.startsWith('replaced-')) ?? assert.fail();
    const target = path.join(temp.path, 'restored');
    const restored = await runOkapiTool(['restore', path.join(version, folder), target]);
    assert.equal(restored.exitCode, 0, restored.errors.join('\n'));
    const apache = await startApache({ dataDir: target, config: CONFIG });
    const client = await connect({ servers: `127.0.0.1:${apache.port}` });
    assert.ok((await client.getChildren('/')).includes(OLD));
    await client.close();
    await apache.stop();
  });
});

/**
 * Creates a member's directory, and replaces its history with that of a leader. Resolves with
 * copies of all intermediate states.
 */
async function replace(dataDir: string, zxid: number): Promise<readonly string[]> {
  const stopped = readOkapiVectors().find(({ name }) => name === 'stopped') ?? assert.fail();
  await cp(stopped.directory, dataDir, { recursive: true });
  const directories = dataDirectories({ dataDir, dataLogDir: dataDir });
  const images: string[] = [];
  const ports = {
    disk: observed(new FileDisk(), dataDir, images),
    clock: new SystemClock(),
    log: new NotedLog(),
    gzip: new NodeGzip(),
    checkpoints: new LmdbCheckpointStore(path.join(directories.snapDir, 'checkpoint')),
  };
  await writeFile(path.join(dataDir, 'myid'), '1');
  await writeFile(path.join(directories.snapDir, 'currentEpoch'), '0');
  // A member does the same before it accepts the epoch of a leader.
  await writeSpareEpoch(directories.snapDir, 0, ports.disk);
  await writeFile(path.join(directories.snapDir, 'acceptedEpoch'), '4');
  const folder = await newReplacedFolder(directories, ports);
  const keep = { folder, facts: { reason: 'a test', lastZxid: LAST_ZXID } };
  const options = { compression: 'none', namesLastZxid: true, keep, lastZxid: LAST_ZXID } as const;
  await replaceHistory(leadersDatabase(zxid), directories, options, ports);
  return images;
}

/** Starts a member of an ensemble whose other members do not run. */
async function startMember(dataDir: string): ReturnType<typeof startApache> {
  const lines: Record<string, string> = {};
  for (const sid of [1, 2, 3]) {
    lines[`server.${sid}`] = `127.0.0.1:${await freePort()}:${await freePort()}`;
  }
  const config = { ...CONFIG, initLimit: '10', syncLimit: '5', ...lines };
  return startApache({ dataDir, config, ready: 'answering' });
}
