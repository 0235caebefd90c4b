/** The history of directories that Apache ZooKeeper has written. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { JuteReader } from 'jute-ts';
import { openFileHistory } from '../../../../history/files/file-history.ts';
import { readGetACLResponse, readGetDataResponse } from '../../../../protocol/generated/proto.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import type { HistoricalNode, StoredHistory } from '../../../../storage/history-types.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { Random } from '../../../support/random.ts';
import { readReleaseDirectories } from '../../../support/vectors/release-directories.ts';
import { vector } from '../../storage/snapshot-fixtures.ts';
import { DIR } from '../../storage/txn-log-fixtures.ts';
import { collect } from './history-model.ts';

function open(files: readonly (readonly [name: string, bytes: Buffer])[]): Promise<StoredHistory> {
  const disk = new SimDisk({ random: new Random(1) }, [DIR]);
  for (const [name, bytes] of files) disk.putFile(`${DIR}/${name}`, bytes);
  return openFileHistory({ directories: { logDir: DIR, snapDir: DIR } }, { disk, gzip: SIM_GZIP });
}

async function newestOf(storedHistory: StoredHistory): Promise<HistoricalNode[]> {
  const nodes = await collect(
    storedHistory.nodesAt({ path: '/', zxid: (await storedHistory.reach()).to.zxid }),
  );
  return nodes.filter(({ path }) => isLogged(path));
}

/** Servers write their configuration, which 3.4 lacks, and quota usage without a transaction. */
function isLogged(path: string): boolean {
  return !/^\/zookeeper(\/config)?$/.test(path) && !path.endsWith('/zookeeper_stats');
}

function readerOf(base64: string): JuteReader {
  return new JuteReader().reset(Buffer.from(base64, 'base64'));
}

for (const { version, dataDir, state } of readReleaseDirectories()) {
  test(`the newest state of ${version} is what it answered, from each of its snapshots`, async () => {
    const dir = `${dataDir}/version-2`;
    const files = readdirSync(dir).map((name) => [name, readFileSync(`${dir}/${name}`)] as const);
    const expected = Object.entries(state.nodes)
      .filter(([path]) => isLogged(path))
      .map(([path, { getData, getAcl }]) => {
        const { acl } = readGetACLResponse(readerOf(getAcl));
        return [path, { ...readGetDataResponse(readerOf(getData)), acl }];
      });
    const logs = files.filter(([name]) => name.startsWith('log.'));
    const snapshots = files.filter(([name]) => name.startsWith('snapshot.'));
    for (const kept of [snapshots, [], ...snapshots.map((file) => [file])]) {
      const nodes = await newestOf(await open([...logs, ...kept]));
      assert.deepEqual(
        Object.fromEntries(nodes.map(({ path, data, stat, acl }) => [path, { data, stat, acl }])),
        Object.fromEntries(expected),
      );
    }
    const storedHistory = await open(files);
    const { from, gaps } = await storedHistory.reach();
    assert.deepEqual([from?.zxid, gaps], [INT64_ZERO, []]);
    const query = { path: '/', isRecursive: true };
    const changes = await collect(storedHistory.changes(query));
    assert(changes.some((it) => it.kind === 'change' && it.cause === 'session end'));
    assert.deepEqual(changes, await collect((await open(logs)).changes(query)));
  });
}

test('compressed snapshots of 3.9.5 have the state that its log leads to', async () => {
  const log = await open([['log.1', vector('apache-3.9.5/data/version-2/log.1')]]);
  const query = { path: '/', zxid: { hi: 0, lo: 0x45 } };
  const expected = (await collect(log.nodesAt(query))).filter(({ path }) => isLogged(path));
  assert(expected.length > 10);
  for (const name of ['snapshot.45.gz', 'snapshot.45.snappy']) {
    assert.deepEqual(await newestOf(await open([[name, vector(`snapshots/${name}`)]])), expected);
  }
});
