/** The commands of backups as processes, on real stores. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { after, before, describe, type TestContext, test } from 'node:test';
import { ListObjectsV2Command } from '@aws-sdk/client-s3';
import { LOCK_NAME } from '../../../backup/store/store.ts';
import { openBucket } from '../../../cli/files/io/open-bucket.ts';
import { connect } from '../../../client/index.ts';
import { assertLoopbackOnly, enterLoopbackOnly } from '../../compat/apps/loopback-only.ts';
import { freePort } from '../../support/free-port.ts';
import { readOnlyKeys } from '../../support/minio-keys.ts';
import { ObjectStore, skipWithoutStore } from '../../support/object-store.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import {
  makeTokenFile,
  manifestIn,
  startJob,
  toBigInt,
  untilBackedUp,
} from '../../support/s3-backup.ts';
import { s3Settings } from '../../support/s3-settings.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { keysOf } from '../../unit/backup/bucket-conformance.ts';

const skip = enterLoopbackOnly();

/** Starts a server with the znode /a, for a backup at a new prefix. */
async function setUp(t: TestContext) {
  const [token, dataDir] = [makeTokenFile(), makeFolder('data')];
  const server = await startOkapi({
    dataDir,
    config: { 'http.tokenFile': token, 'admin.snapshot.enabled': 'true' },
  });
  const servers = `127.0.0.1:${server.port}`;
  const client = await connect({ servers, sessionTimeoutMs: 60_000 });
  t.after(() => client.close().then(() => server.stop()));
  await client.create('/a');
  const url = `s3://bucket/${server.port}`;
  const backup = ['backup', '--server', servers, '--token-file', token, url];
  const set = async (data: string) => toBigInt((await client.setData('/a', data)).mzxid);
  const start = (env = {}) => {
    const job = startJob([...backup, '--every', '1'], env);
    t.after(() => job.kill('SIGKILL'));
    return job;
  };
  return { url, dataDir, servers, backup, set, start, bucket: await openBucket(url) };
}

/** Resolves with the value of /a on a restored server. */
async function restoredValue(url: string, ...options: string[]): Promise<string> {
  const dataDir = makeFolder('restored');
  await okapiOutput(['restore', url, dataDir, '--clients-stopped', ...options]);
  const server = await startOkapi({ dataDir });
  const get = okapiOutput(['get', '/a', '--server', `127.0.0.1:${server.port}`]);
  return (await get.finally(() => server.stop())).trim();
}

async function assertFails(line: readonly string[], message: RegExp, env = {}, code = 1) {
  const { exitCode, stdout, stderr } = await runOkapi(line, { env });
  assert.match(stdout + stderr, message, `${line.join(' ')}: ${stdout}${stderr}`);
  assert.doesNotMatch(stdout + stderr, /testsecret|unexpected error/);
  assert.equal(exitCode, code, line.join(' '));
}

const readersOf = (url: string): string[][] => [
  ['backup', '--verify', url],
  ['restore', url, makeFolder('restored')],
  ['history', '/a', '--from', url],
];

describe('on SeaweedFS', { skip: skip || skipWithoutStore('SeaweedFS') }, () => {
  let store: ObjectStore;
  before(async () => {
    assertLoopbackOnly();
    store = await ObjectStore.start('SeaweedFS');
  });
  after(() => store.stop());

  for (const source of ['server', 'directory']) {
    test(`--verify, history and restore --to read the backup of a ${source}`, async (t) => {
      const { url, dataDir, backup, set } = await setUp(t);
      const line = source === 'server' ? backup : ['backup', dataDir, url];
      await okapiOutput(line);
      const blue = `0x${(await set('blue')).toString(16)}`;
      await set('green');
      await okapiOutput(line);
      assert.match(await okapiOutput(['backup', '--verify', `${url}/`]), /^restorable/m);
      const history = await okapiOutput(['history', '/a', '--from', url, '--json']);
      assert(history.includes(`"${blue}"`), history);
      assert.equal(await restoredValue(url, '--to', blue), 'blue');
      assert.equal(await restoredValue(url), 'green');
    });
  }

  test('a second writer is refused, until the first is killed', async (t) => {
    const { url, backup, bucket, set, start } = await setUp(t);
    const job = start();
    await untilBackedUp(job, bucket, await set('one'));
    await assertFails(backup, /in use by another okapi backup/);
    await untilBackedUp(job, bucket, await set('two'));
    await job.kill('SIGKILL');
    await set('three');
    await okapiOutput(backup);
    assert.equal(await restoredValue(url), 'three');
  });

  test('a paused writer that was replaced does no harm', async (t) => {
    const { url, bucket, set, start } = await setUp(t);
    const paused = start();
    await untilBackedUp(paused, bucket, await set('one'));
    await paused.kill('SIGSTOP');
    const successor = start();
    await untilBackedUp(successor, bucket, await set('two'));
    await paused.kill('SIGCONT');
    await set('three');
    await until(
      () => /in use by another/.test(paused.log),
      () => paused.log,
    );
    await untilBackedUp(successor, bucket, await set('four'));
    await okapiOutput(['backup', '--verify', url]);
    assert.equal(await restoredValue(url), 'four');
  });

  test('an idle job writes nothing, and reads no data', async (t) => {
    const { backup, bucket, set, start } = await setUp(t);
    const requests: string[] = [];
    const port = await freePort();
    const proxy = createServer((incoming, outgoing) => {
      const { method, url: path, headers } = incoming;
      requests.push(`${method} ${path}`);
      const options = { host: '127.0.0.1', port: store.port, method, path, headers };
      incoming.pipe(
        request(options, (it) => it.pipe(outgoing.writeHead(it.statusCode!, it.headers))),
      );
    }).listen(port, '127.0.0.1');
    t.after(() => proxy.close());
    // The job reads its lock every few runs.
    const untilLooks = (count: number) =>
      until(() => requests.filter((it) => it.includes(LOCK_NAME)).length >= count);
    const job = start(s3Settings(port));
    await untilBackedUp(job, bucket, await set('one'));
    for (const count of [2, 3]) {
      requests.length = 0;
      await untilLooks(count);
    }
    assert.deepEqual(
      requests.filter((it) => !/^GET .*okapi-backup\./.test(it)),
      [],
    );
    await job.end();

    requests.length = 0;
    await okapiOutput(backup, { env: s3Settings(port) });
    assert.deepEqual(
      requests.filter((it) => !it.startsWith('GET')),
      [],
    );
  });

  test('wrong settings give their remedy, and change nothing', async (t) => {
    const { url, backup, bucket, set } = await setUp(t);
    await okapiOutput(backup);
    await set('one');
    const saved = await manifestIn(bucket);
    const all = (at: string) => [backup.with(-1, at), ...readersOf(at)];
    for (const line of all(url)) {
      await assertFails(line, /rejects the credentials/, { AWS_SECRET_ACCESS_KEY: 'testsecret2' });
      await assertFails(line, /is unavailable .*; check/, s3Settings(await freePort()));
    }
    await assertFails(backup, /rejects the credentials/, { AWS_ACCESS_KEY_ID: 'other' });
    for (const line of all('s3://missing/prod')) await assertFails(line, /no such bucket; create/);
    for (const invalid of ['s3://test:testsecret@bucket', 's3:/bucket']) {
      for (const line of all(invalid)) await assertFails(line, /invalid S3 URL/, {}, 2);
    }
    for (const line of readersOf(`${url}x`)) await assertFails(line, /no backup|not a backup/);
    assert.deepEqual(await manifestIn(bucket), saved);
  });

  for (const kind of ['log', 'snapshot']) {
    test(`a missing ${kind} is named, and nothing is restored`, async (t) => {
      const { url, backup, bucket, set } = await setUp(t);
      await okapiOutput(backup);
      await set('one');
      await okapiOutput(backup);
      for (const key of await keysOf(bucket))
        if (key.includes(`/${kind}.`)) await bucket.remove(key);
      const message = new RegExp(`${kind}\\.\\w+.* missing`);
      const dataDir = makeFolder('restored');
      await assertFails(['backup', '--verify', url], message);
      await assertFails(['restore', url, dataDir], message);
      assert.deepEqual(readdirSync(dataDir), []);
    });
  }
});

describe('on MinIO', { skip: skip || skipWithoutStore('MinIO') }, () => {
  test('read-only keys restore and verify a backup, and cannot change it', async (t) => {
    assertLoopbackOnly();
    const store = await ObjectStore.start('MinIO');
    t.after(() => store.stop());
    const { url, backup, set } = await setUp(t);
    await set('one');
    await okapiOutput(backup);
    await set('two');
    const list = new ListObjectsV2Command({ Bucket: 'bucket' });
    const saved = (await store.client.send(list)).Contents;
    const env = await readOnlyKeys(store);
    await assertFails(backup, /denies access .* allow them s3:PutObject,/, env);
    for (const line of readersOf(url)) await okapiOutput(line, { env });
    assert.deepEqual((await store.client.send(list)).Contents, saved);
    assert.equal(await restoredValue(url), 'one');
  });
});

describe('on rclone', { skip: skip || skipWithoutStore('rclone') }, () => {
  test('a store that ignores conditions is refused each time, and gets no data', async (t) => {
    assertLoopbackOnly();
    const store = await ObjectStore.start('rclone');
    t.after(() => store.stop());
    const { backup, bucket } = await setUp(t);
    await assertFails(backup, /ignores conditional writes/);
    await assertFails([...backup, '--every', '1'], /ignores conditional writes/);
    assert.deepEqual(
      (await keysOf(bucket)).filter((key) => key !== LOCK_NAME),
      [],
    );
  });
});
