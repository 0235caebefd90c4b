import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import {
  findApache,
  QUICK_JVM,
  skipWithoutApache,
  startApache,
} from '../../support/apache-server.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { assertContinues, writeRaised } from '../clients/raised-numbers.ts';
import { populate, walk } from './tree-view.ts';

const CONFIG = { extendedTypesEnabled: 'true', tickTime: '3000', preAllocSize: '1024' };
/** Longer than a test takes, so that sessions and ephemerals exist on both servers. */
const SESSION = { sessionTimeoutMs: 60_000 };

/**
 * A directory that is used by an Okapi server, and then by an Apache server without
 * `snapshot.trust.empty`.
 */
class Handover {
  readonly dataDir: string;
  readonly #t: TestContext;

  private constructor(t: TestContext, dataDir: string) {
    this.#t = t;
    this.dataDir = dataDir;
  }

  static async begin(t: TestContext): Promise<Handover> {
    const temp = await makeTempDir('handover');
    t.after(() => temp.remove());
    return new Handover(t, path.join(temp.path, 'data'));
  }

  async okapi(config: Readonly<Record<string, string>> = {}): Promise<TestServer> {
    const server = await startOkapi({ dataDir: this.dataDir, config: { ...CONFIG, ...config } });
    this.#t.after(() => server.stop());
    return server;
  }

  async apache(): Promise<TestServer> {
    const server = await startApache({ dataDir: this.dataDir, config: CONFIG });
    this.#t.after(() => server.stop());
    return server;
  }

  async client(server: TestServer): Promise<OkapiClient> {
    const client = await connect({ servers: `127.0.0.1:${server.port}`, ...SESSION });
    this.#t.after(() => client.close());
    return client;
  }

  async files(): Promise<string[]> {
    return (await readdir(path.join(this.dataDir, 'version-2'))).sort();
  }

  /**
   * Snapshots are written in the background. Resolves with the names of the snapshots when there is
   * one.
   */
  async snapshots(): Promise<string[]> {
    for (const deadlineMs = performance.now() + 10_000; ;) {
      const found = (await this.files()).filter((name) => name.startsWith('snapshot.'));
      if (found.length > 0) return found;
      assert.ok(performance.now() < deadlineMs, 'there is no snapshot');
      await delay(20);
    }
  }
}

describe('Apache ZooKeeper on the directory of an Okapi server', {
  skip: skipWithoutOkapi() || skipWithoutApache(),
}, () => {
  test('that has had no clients', async (t) => {
    const handover = await Handover.begin(t);
    const okapi = await handover.okapi();
    assert.deepEqual(await handover.snapshots(), ['snapshot.0']);
    const before = await walk(await handover.client(okapi));
    await okapi.stop();
    const after = await walk(await handover.client(await handover.apache()));
    assert.deepEqual(Object.keys(after).sort(), Object.keys(before).sort());
  });

  for (const [how, compression] of [
    ['stopped', ''],
    ['killed', ''],
    ['stopped', 'gz'],
    ['killed', 'snappy'],
  ] as const) {
    const kind = compression === '' ? 'plain snapshots' : compression;
    test(`that was ${how} (${kind}): every znode is unchanged`, async (t) => {
      const handover = await Handover.begin(t);
      const config = { 'snapshot.compression.method': compression };
      const first = await handover.okapi(config);
      await handover.snapshots();
      const owner = await handover.client(first);
      await populate(owner);
      // The log grows by more than the interval of snapshots, so that there is a snapshot with all
      // data and a log after it.
      for (let i = 0; i < 68; i++) await owner.setData('/app/large', Buffer.alloc(1_000_000, i));
      await untilNewSnapshot(handover);
      await owner.create('/app/later', Buffer.from('in the log alone'));
      const before = await walk(owner);
      if (how === 'stopped') await first.stop();
      else await first.kill('SIGKILL');
      const end = compression === '' ? '' : `.${compression}`;
      const snapshots = await handover.snapshots();
      assert.ok(snapshots.length >= 2 && snapshots.every((name) => name.endsWith(end)));
      assert.ok(!(await handover.files()).some((name) => name.startsWith('new.')));

      const apache = await handover.apache();
      assert.deepEqual(await walk(await handover.client(apache)), before);
      assert.doesNotMatch(apache.log(), /digest.*(mismatch|different)/i);
    });
  }

  test('that Apache has also served: each server continues from the data of the other', async (t) => {
    const handover = await Handover.begin(t);
    const first = await handover.okapi();
    await handover.snapshots();
    const owner = await handover.client(first);
    await populate(owner);
    await writeRaised(owner, '/raised');
    await first.kill('SIGKILL');
    assert.match(await dumpLog(handover), /multi .*\/raised\/okapi-undo-counter.*EOF reached/s);
    const apache = await handover.apache();
    const guest = await handover.client(apache);
    await assertContinues(guest, '/raised');
    await guest.create('/app/by-apache', Buffer.from('x'));
    const before = await walk(guest);
    await apache.stop();
    const again = await handover.okapi();
    assert.deepEqual(await walk(await handover.client(again)), before);
  });
});

async function untilNewSnapshot(handover: Handover): Promise<void> {
  for (const deadlineMs = performance.now() + 20_000; ;) {
    if ((await handover.snapshots()).length > 1) return;
    assert.ok(performance.now() < deadlineMs, 'there is no second snapshot');
    await delay(20);
  }
}

/** Returns what Apache's TxnLogToolkit prints for the first log. */
async function dumpLog({ dataDir }: Handover): Promise<string> {
  const found = findApache();
  assert(found.kind === 'found');
  const tool = 'org.apache.zookeeper.server.persistence.TxnLogToolkit';
  const args = [...QUICK_JVM, '-cp', found.classpath, tool, path.join(dataDir, 'version-2/log.1')];
  return (await promisify(execFile)(found.java, args)).stdout;
}
