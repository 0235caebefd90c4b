/** Everything that reads transactions takes a large multi, also after the key was removed. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { hexText } from '../../../cli/output/value-text.ts';
import { connect } from '../../../client/index.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { LARGE_MULTI_CHILDREN, sendLargeMulti } from '../../support/large-multi.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeTokenFile } from '../../support/s3-backup.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const OKAPI = { kind: 'okapi' } as const;

let ensemble: Ensemble;
let token: string;
let backups: Record<'directory' | 'network', string>;
let zxid: string;

async function assertComplete(port: number): Promise<void> {
  const client = await connect(`127.0.0.1:${port}`);
  try {
    await client.sync('/');
    const { stat } = await client.getData('/long');
    assert.equal(stat.numChildren, LARGE_MULTI_CHILDREN);
    const last = `/long/${LARGE_MULTI_CHILDREN - 1}`;
    assert.equal((await client.getData(last)).data?.toString(), last.padEnd(4000, '.'));
    zxid ??= hexText(stat.czxid);
  } finally {
    await client.close();
  }
}

function backUp(way: keyof typeof backups): Promise<string> {
  const { dataDir, address } = ensemble.member(1);
  const source = way === 'directory' ? [dataDir] : ['-s', address, '--token-file', token];
  return okapiOutput(['backup', ...source, backups[way]]);
}

before(async () => {
  token = makeTokenFile();
  backups = { directory: makeFolder('backup'), network: makeFolder('backup') };
  const members = { 1: OKAPI, 2: OKAPI, 3: OKAPI, 4: { ...OKAPI, role: 'observer' } } as const;
  ensemble = await Ensemble.make(members, {
    config: { 'http.tokenFile': token, 'admin.snapshot.enabled': 'true' },
  });
  for (const member of ensemble.members.values()) member.config = { 'clickhouse.enabled': 'true' };
  await ensemble.startAll([1, 2]);
  await ensemble.startAll([3, 4]);
  await okapiOutput(['create', '/first', '-s', ensemble.member(3).address]);
  // The later backups must take the multi from the log.
  await backUp('directory');
  await backUp('network');
  await ensemble.member(3).end('SIGKILL');
  assert.equal(await sendLargeMulti(ensemble.member(4).ports.client, '/long'), 0);
  await assertComplete(ensemble.member(4).ports.client);
  await ensemble.endAll('SIGKILL');
  for (const member of ensemble.members.values()) member.config = {};
  await ensemble.startAll([1, 2]);
});
after(() => ensemble?.remove());

test('members recover it, or get it after an absence or the loss of their disk', async () => {
  await rm(join(ensemble.member(4).dataDir, 'version-2'), { recursive: true });
  await ensemble.startAll([3, 4]);
  for (const { ports } of ensemble.running) await assertComplete(ports.client);
  await ensemble.member(4).end('SIGKILL');
});

for (const way of ['directory', 'network'] as const) {
  test(`a backup over the ${way} restores it`, async (t) => {
    await backUp(way);
    await okapiOutput(['backup', '--verify', backups[way]]);
    const dataDir = makeFolder('restored');
    await okapiOutput(['restore', backups[way], dataDir, '--clients-stopped']);
    const server = await startOkapi({ dataDir });
    t.after(() => server.stop());
    await assertComplete(server.port);
  });
}

test('txnlog and the doctor read it', async () => {
  const { dataDir } = ensemble.member(1);
  await okapiOutput(['txnlog', 'verify', dataDir]);
  assert.match(await okapiOutput(['txnlog', 'dump', dataDir]), /\/long\/4199\b/);
  assert.match(await okapiOutput(['doctor', dataDir]), /txn of 1\d.*; .*Apache.*jute\.maxbuffer=/);
});

test('history shows it, and undo reverts and restores it', async () => {
  const { address, ports } = ensemble.member(1);
  const run = (...line: string[]): Promise<string> => okapiOutput([...line, '-s', address]);
  assert.match(await run('history', '/long/4199'), new RegExp(`${zxid} +created`));
  await run('undo', '-r', '/long', '--row', zxid, '--yes');
  assert.doesNotMatch(await run('ls', '/'), /long/);
  await run('undo', '/long', '--to', zxid, '--yes');
  await assertComplete(ports.client);
});
