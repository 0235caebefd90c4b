/** Data with flaws that Apache ZooKeeper lives with. None of them may block a migration. */
import assert from 'node:assert/strict';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import {
  newDatabase,
  type PlainNode,
  type PlainSnapshot,
  snapshotOf,
  writeSnapshot,
} from '../../unit/storage/snapshot-fixtures.ts';

const CONFIG = { 'DigestAuthenticationProvider.superDigest': digestId('super', 'secret') };
const ZXID = { hi: 0, lo: 0x20 };
const LOST_KEY = 77;
const EMPTY = snapshotOf(newDatabase());
const ROOT = EMPTY.nodes[0]!;

function node(at: string, fields: Partial<PlainNode> = {}): PlainNode {
  return { ...ROOT, path: at, data: Buffer.from('value'), ...fields };
}

function snapshotWith(nodes: readonly PlainNode[]): PlainSnapshot {
  const trailer = { digest: null, lastProcessedZxid: null };
  return { ...EMPTY, nodes: [...EMPTY.nodes, node('/app'), ...nodes], trailer };
}

const LOST = snapshotWith(['/app/a', '/app/b'].map((it) => node(it, { aclKey: LOST_KEY })));

async function directoryWith(t: TestContext, snapshot: PlainSnapshot): Promise<string> {
  const temp = await makeTempDir('flaws');
  t.after(() => temp.remove());
  const dataDir = path.join(temp.path, 'data');
  await mkdir(path.join(dataDir, 'version-2'), { recursive: true });
  await writeFile(path.join(dataDir, 'version-2/snapshot.20'), writeSnapshot(snapshot));
  return dataDir;
}

/** Runs `use` with a new session. */
async function inSession(port: number, use: (client: OkapiClient) => Promise<unknown>) {
  const client = await connect({ servers: `127.0.0.1:${port}` });
  await use(client).finally(() => client.close());
}

/** Starts a server on a directory, runs `use` with a session, and stops the server. */
async function serving(
  start: typeof startOkapi,
  dataDir: string,
  use: (client: OkapiClient, server: TestServer) => Promise<unknown>,
): Promise<void> {
  const server = await start({ dataDir, config: CONFIG });
  await inSession(server.port, (client) => use(client, server)).finally(() => server.stop());
}

async function isClosed(client: OkapiClient, at: string = '/app/a'): Promise<void> {
  assert.equal(`${(await client.getData('/app')).data}`, 'value');
  await assert.rejects(client.getData(at), { code: ErrorCode.NOAUTH });
  await assert.rejects(client.setACL(at, OPEN_ACL_UNSAFE), { code: ErrorCode.NOAUTH });
}

async function isClosedAndNamed(client: OkapiClient, server: TestServer): Promise<void> {
  await isClosed(client);
  await assert.rejects(client.delete('/app/a'), { code: ErrorCode.NOAUTH });
  assert.match(server.log(), /lost their ACL.*\/app\/a|\/app\/a.*lost their ACL/);
}

describe('a znode whose ACL Apache ZooKeeper has lost', { skip: skipWithoutOkapi() }, () => {
  test('stays closed through an export, a backup and a restart', async (t) => {
    const dataDir = await directoryWith(t, LOST);
    const beside = (name: string): string => path.join(dataDir, '..', name);
    assert.match((await runOkapi(['doctor', dataDir])).stdout, /ACL of 2 znodes is lost/);
    await okapiOutput(['snapshot', 'export', dataDir, beside('exported')]);
    await okapiOutput(['restore', dataDir, beside('copied')]);
    await serving(startOkapi, dataDir, async (client, server) => {
      await isClosedAndNamed(client, server);
      await okapiOutput(['backup', server.configFile, beside('backup')]);
    });
    await okapiOutput(['restore', beside('backup'), beside('restored'), '--exact']);
    for (const dir of [dataDir, beside('exported'), beside('restored')]) {
      await serving(startOkapi, dir, isClosedAndNamed);
    }
  });

  test('stays closed on a member that gets a snapshot', async (t) => {
    const okapi = { kind: 'okapi' } as const;
    const ensemble = await Ensemble.make({ 1: okapi, 2: okapi, 3: okapi });
    t.after(() => ensemble.remove());
    const dataDir = await directoryWith(t, LOST);
    for (const sid of [1, 2]) await cp(dataDir, ensemble.member(sid).dataDir, { recursive: true });
    const [, , { server }] = await Promise.all([
      ensemble.start(1),
      ensemble.start(2),
      ensemble.start(3),
    ]);
    await inSession(server.port, (client) => isClosedAndNamed(client, server));
  });

  test('can be mended by a super user, and Apache ZooKeeper opens the result', {
    skip: skipWithoutApache(),
  }, async (t) => {
    const more = [node('/app/c', { aclKey: LOST_KEY })];
    const dataDir = await directoryWith(t, { ...LOST, nodes: [...LOST.nodes, ...more] });
    await serving(startOkapi, dataDir, async (client) => {
      await client.addAuth('digest', 'super:secret');
      await client.setACL('/app/a', OPEN_ACL_UNSAFE);
      await client.delete('/app/b');
    });
    for (const start of [startApache, startOkapi]) {
      await serving(start, dataDir, async (client) => {
        assert.equal(`${(await client.getData('/app/a')).data}`, 'value');
        assert.equal(await client.exists('/app/b'), null);
        await isClosed(client, '/app/c');
      });
    }
  });
});

test('Okapi serves a snapshot with the other flaws that Apache ZooKeeper accepts', {
  skip: skipWithoutOkapi() || skipWithoutApache(),
}, async (t) => {
  const ofDead = { stat: { ...ROOT.stat, ephemeralOwner: { hi: 0x0100_0000, lo: 9 } } };
  const quota = '/zookeeper/quota';
  const flawed = snapshotWith([
    node('/app/dead', ofDead),
    node('/app/no-data', { data: null }),
    node('/app/empty-acl', { aclKey: 5 }),
    node('/app/unknown-scheme', { aclKey: 6 }),
    node('/app/negative', { stat: { ...ROOT.stat, version: -7, cversion: -9, aversion: -2 } }),
    node('/app/\u0001control'),
    node(`${quota}/app`),
    node(`${quota}/app/zookeeper_limits`, { data: Buffer.from('count=100,bytes=-1') }),
    node(`${quota}/gone`),
    node(`${quota}/gone/zookeeper_limits`, { data: Buffer.from('no quota') }),
    node(`${quota}/gone/zookeeper_stats`, { data: Buffer.from('no usage') }),
    ...Array.from({ length: 100_001 }, (_, i) => node(`/app/negative/${i}`, { aclKey: LOST_KEY })),
  ]);
  const snapshot = {
    sessions: [1, 1].map((lo) => ({ id: { hi: 0x0100_0000, lo }, timeoutMs: 0 })),
    acls: [
      { key: 5, acl: [] },
      { key: 6, acl: [{ perms: 31, id: { scheme: 'removed-provider', id: 'app' } }] },
    ],
    nodes: flawed.nodes.filter((it) => it.path !== '/zookeeper/config'),
    trailer: { digest: { zxid: ZXID, version: 2, value: ZXID }, lastProcessedZxid: ZXID },
  };
  const dataDir = await directoryWith(t, snapshot);
  const seen: string[][] = [];
  const look = async (client: OkapiClient): Promise<void> => {
    await client.setData('/app', Buffer.from('changed'));
    seen.push((await client.getChildren('/app')).toSorted());
  };
  await serving(startApache, await directoryWith(t, snapshot), look);
  // The second start loads the checkpoint.
  for (const _ of [1, 2]) await serving(startOkapi, dataDir, look);
  assert.deepEqual(seen, [seen[0], seen[0], seen[0]]);
});
