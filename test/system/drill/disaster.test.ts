/** Every machine is lost, and the ensemble is restored from S3 as docs/backup.md describes. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { openBucket } from '../../../cli/files/io/open-bucket.ts';
import { connect, type OkapiClient } from '../../../client/index.ts';
import { assertLoopbackOnly, enterLoopbackOnly } from '../../compat/apps/loopback-only.ts';
import { skipWithoutCuratorAndKazoo } from '../../compat/recipes/recipe-process.ts';
import {
  ObjectStore,
  type StoreName,
  skipWithoutStore,
  USABLE_STORES,
} from '../../support/object-store.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { Random } from '../../support/random.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeTokenFile, startJob, toBigInt, untilBackedUp } from '../../support/s3-backup.ts';
import { s3Settings } from '../../support/s3-settings.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { BusyEnsemble } from '../soak/busy-ensemble.ts';
import { PATIENCE_MS } from '../soak/members.ts';
import { Journal } from './journal.ts';
import { LockHolders } from './lock-holders.ts';

const BACKUP = 's3://bucket/prod';
/** What the manual promises for `--every 5`. */
const MAX_LOSS_MS = 10_000;
const skip = enterLoopbackOnly() || skipWithoutCuratorAndKazoo();

for (const name of USABLE_STORES) {
  const title = `the loss of every machine loses at most ten seconds, on ${name}`;
  test(title, { skip: skip || skipWithoutStore(name) }, (t) => drill(t, name));
}

async function drill(t: TestContext, name: StoreName): Promise<void> {
  assertLoopbackOnly();
  const store = await ObjectStore.start(name);
  const link = await TcpProxy.start(store);
  t.after(() => Promise.all([link.stop(), store.stop()]));
  const bucket = await openBucket(BACKUP);
  const token = makeTokenFile();
  const config = { 'http.tokenFile': token, 'admin.snapshot.enabled': 'true' };
  const busy = await BusyEnsemble.start({ load: 0.05, incidents: [], config });
  const servers = busy.connectString;
  const random = new Random(busy.seed);
  const startBackup = () => {
    const line = ['backup', '--server', servers, BACKUP, '--every', '5', '--token-file', token];
    const job = startJob(line, s3Settings(link.port));
    t.after(() => job.kill('SIGKILL'));
    return job;
  };
  const journal = new Journal();
  const holders = new LockHolders(servers);
  t.after(() => holders.stop());

  /** Resolves with a zxid from between the failovers. */
  const backUpThroughFaults = async (): Promise<bigint> => {
    const job = startBackup();
    const untilCurrent = async () => untilBackedUp(job, bucket, await journal.nextZxid());
    const failOver = async (): Promise<void> => {
      note('a failover');
      await busy.kill(await busy.leader());
      await untilCurrent();
      await busy.restart();
      await busy.untilProgress();
    };
    note('the load runs');
    await holders.open();
    await holders.acquire('saved');
    await untilCurrent();
    await failOver();
    const between = await journal.nextZxid();

    note('an outage of the store');
    link.stall();
    await busy.untilProgress();
    await until(
      () => /is unavailable \(timed out/.test(job.log),
      () => job.log,
      PATIENCE_MS,
    );
    await link.refuse();
    link.cut();
    link.resume();
    await until(
      () => /s3:.* is unavailable \(.*ECONNREFUSED/.test(job.log),
      () => job.log,
      PATIENCE_MS,
    );
    await link.accept();
    await untilCurrent();
    await failOver();

    // The disaster comes at any moment of the job's interval.
    await journal.nextZxid(random.between(1, 200));
    await job.kill('SIGKILL');
    note(`the job has printed:\n${job.log}`);
    await holders.acquire('lost');
    await journal.nextZxid();
    return between;
  };

  await busy.run(async () => {
    const writing = new AbortController();
    const [between] = await Promise.all([
      backUpThroughFaults().finally(() => writing.abort()),
      journal.write(await open(t, servers), random.fork(), writing.signal),
    ]);
    const disasterMs = performance.now();
    note('the disaster');
    await busy.crash();
    for (const { dataDir } of busy.members) await rm(dataDir, { recursive: true });

    note('the restore');
    const verified = await okapiOutput(['backup', '--verify', BACKUP]);
    assert.equal(verified.match(/^restorable/gm)?.length, 1, `there is a gap: ${verified}`);
    const zxids = await Promise.all(
      busy.members.map(({ dataDir, sid }) => restore(dataDir, '--myid', String(sid))),
    );
    const zxid = zxids[0]!;
    assert.deepEqual(zxids, [zxid, zxid, zxid]);
    const lossMs = Math.round(disasterMs - journal.firstLostMs(zxid));
    note(`the writes of ${lossMs} ms are lost`);
    assert(lossMs <= MAX_LOSS_MS, `the writes of ${lossMs} ms are lost`);
    await busy.restart();
    // The servers wait for the longest session timeout, which is that of the lock holders.
    const client = await open(t, servers, 2 * PATIENCE_MS);
    assert(performance.now() - disasterMs > PATIENCE_MS, 'a session was opened too early');
    note('the ensemble serves');
    await holders.assertReplacedBy(client);
    for (const server of servers.split(','))
      await journal.assertStateAt(zxid, await open(t, server));

    const job = startBackup();
    await untilBackedUp(job, bucket, toBigInt(client.lastZxidSeen));
    note('the backup has resumed');
    await client.create('/resumed');
    await untilBackedUp(job, bucket, toBigInt(client.lastZxidSeen));
    await job.end();
    assert.equal(job.exitText, 'exit code 0', job.log);
    assert.match(await okapiOutput(['backup', '--verify', BACKUP]), /generation 2/);
    const newest = await openRestored(t);
    assert.notEqual(await newest.exists('/resumed'), null);
    await journal.assertStateAt(zxid, newest);
    await journal.assertStateAt(
      between,
      await openRestored(t, '--to', `0x${between.toString(16)}`),
    );
  });
  await busy.finish({ isBrief: true });
}

async function open(
  t: TestContext,
  servers: string,
  connectTimeoutMs = PATIENCE_MS,
): Promise<OkapiClient> {
  const client = await connect({ servers, sessionTimeoutMs: PATIENCE_MS, connectTimeoutMs });
  t.after(() => client.close());
  return client;
}

/** Resolves with the restored zxid. The command compares the whole tree with the logged digests. */
async function restore(dataDir: string, ...options: string[]): Promise<bigint> {
  const result = JSON.parse(await okapiOutput(['restore', BACKUP, dataDir, ...options, '--json']));
  assert.equal(result.verified, true, JSON.stringify(result));
  return BigInt(result.zxid);
}

/** Resolves with a client of a standalone server on a restored state. */
async function openRestored(t: TestContext, ...options: string[]): Promise<OkapiClient> {
  const dataDir = makeFolder('restored');
  await restore(dataDir, '--clients-stopped', ...options);
  const server = await startOkapi({ dataDir });
  t.after(() => server.stop());
  return open(t, `127.0.0.1:${server.port}`);
}

/** Prints at once, so that a run that hangs shows where. */
function note(text: string): void {
  process.stdout.write(`${Math.round(process.uptime())} s: ${text}\n`);
}
