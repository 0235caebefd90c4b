/** Commands and recipes continue with what those of earlier versions have stored. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { cp, readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import { requestPath, routerNode } from '../../../vip/lease/lease-paths.ts';
import { decodeRecord } from '../../../vip/lease/lease-record.ts';
import { decodeRequest } from '../../../vip/lease/move-request.ts';
import { DIGEST_USER } from '../../../vip/lease/node-owner.ts';
import { readServerState } from '../../compat/takeover/server-state.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { SUPER_DIGEST } from '../../support/targets.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { toRecord } from '../../support/vectors/fill-server.ts';
import { holdLease, LEASE_PASSWORD, NAMED_LEASES } from '../../support/vectors/lease-holder.ts';
import { authorsIn, historyOf, versionsWith } from '../../support/vectors/okapi-vectors.ts';
import { continueDelays, continueRecipes } from '../../support/vectors/stored-recipes.ts';

const temp = await makeTempDir('earlier');
after(() => temp.remove());

const readJson = async (file: string) => JSON.parse(await readFile(file, 'utf8'));

for (const { version, file } of versionsWith('recipes.json')) {
  test(`recipes and import continue with the znodes and the export of version ${version}`, async (t) => {
    const dataDir = path.join(temp.path, version, 'recipes');
    await cp(path.join(file, '../recipes'), dataDir, { recursive: true });
    const properties = { 'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST };
    const server = await startOkapi({ dataDir, properties, config: { socketThreads: '0' } });
    t.after(() => server.stop());
    const servers = `127.0.0.1:${server.port}`;

    await t.test('the recipes have the results that those of that version had', async () => {
      const dist = path.resolve(import.meta.dirname, '../../..');
      assert.deepEqual(await continueRecipes(dist, servers), await readJson(file));
    });

    await t.test('the export is imported with its values and ACLs', async () => {
      const login = ['--server', servers, '--auth', 'digest:super:test'];
      const exported = path.join(file, '../export.jsonl');
      const nodesIn = (text: string): unknown[] =>
        (text.match(/.+/g) ?? [])
          .map((line) => JSON.parse(line))
          .filter((it) => 'acl' in it && it.ephemeral !== true)
          .map(({ path, value, acl }) => ({ path, value, acl }));
      const expected = nodesIn(await readFile(exported, 'utf8'));
      assert(expected.length > 10);
      await okapiOutput(['import', exported, ...login]);
      assert.deepEqual(nodesIn(await okapiOutput(['export', '/a', ...login])), expected);
    });
  });
}

for (const { version, file } of versionsWith('delays.json')) {
  test(`a queue keeps the priorities and delays of version ${version}`, async (t) => {
    const dataDir = path.join(temp.path, version, 'delays');
    await cp(path.join(file, '../recipes'), dataDir, { recursive: true });
    const server = await startOkapi({ dataDir });
    t.after(() => server.stop());
    const dist = path.resolve(import.meta.dirname, '../../..');
    assert.deepEqual(await continueDelays(dist, `127.0.0.1:${server.port}`), await readJson(file));
  });
}

for (const { version, file } of versionsWith('export-counters.jsonl')) {
  test(`import keeps the counters, containers and TTLs in an export of ${version}`, async (t) => {
    const server = await startOkapi({ properties: { 'zookeeper.extendedTypesEnabled': 'true' } });
    t.after(() => server.stop());
    const okapi = (...args: string[]) => okapiOutput([...args, '-s', `127.0.0.1:${server.port}`]);
    await okapi('import', file);
    assert.equal(await okapi('export', '/counted'), await readFile(file, 'utf8'));
    assert.match(await okapi('create', '--sequential', '/counted/n-'), /n-0000000008/);
  });
}

for (const { version, file } of versionsWith('authors.json')) {
  test(`history names the authors in the data and the backup of version ${version}`, async () => {
    for (const [name, authors] of Object.entries(await readJson(file))) {
      const copy = path.join(temp.path, version, name);
      await cp(path.join(file, '..', name), copy, { recursive: true });
      assert.match(JSON.stringify(authors), /"name":"super"/);
      assert.deepEqual(authorsIn(await okapiOutput(historyOf(copy))), authors);
    }
  });
}

for (const { version, file: earlier } of versionsWith('secure')) {
  test(`okapi secure continues with the authority of version ${version}`, async () => {
    const dir = path.join(temp.path, version, 'secure');
    await cp(earlier, dir, { recursive: true });
    await okapiOutput(['secure', 'renew', '--dir', dir]);
    await okapiOutput(['secure', 'revoke', 'app', '--dir', dir]);
    const allowsBackups = async (root: string) =>
      (await readFile(`${root}/server-1/zoo.cfg`, 'utf8')).includes('admin.snapshot');
    assert.equal(await allowsBackups(dir), await allowsBackups(earlier));

    const certificate = async (root: string, file: string) =>
      new X509Certificate(await readFile(path.join(root, file)));
    const issuer = await certificate(earlier, 'server-1/ca.pem');
    for (const file of [1, 2, 3].map((id) => `server-${id}/server.pem`)) {
      const [old, renewed] = [await certificate(earlier, file), await certificate(dir, file)];
      assert.notEqual(renewed.serialNumber, old.serialNumber);
      assert.equal(renewed.subjectAltName, old.subjectAltName);
      assert(renewed.verify(issuer.publicKey), file);
    }
    // That version has revoked one of these, and has issued both.
    const pem = await readFile(path.join(dir, 'server-1/revoked.pem'), 'utf8');
    const lists = pem.split(/-----[^-]+-----/).map((it) => Buffer.from(it, 'base64'));
    for (const name of ['gone', 'app']) {
      const { serialNumber } = await certificate(earlier, `client-${name}/client.pem`);
      assert(Buffer.concat(lists).includes(Buffer.from(serialNumber, 'hex')), name);
    }
  });
}

const AS_RECORDED = {
  'zookeeper.extendedTypesEnabled': 'true',
  'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
};

async function copyOf(version: string, file: string, name = path.basename(file)): Promise<string> {
  const copy = path.join(temp.path, version, name);
  await cp(file, copy, { recursive: true });
  return copy;
}

/** Returns the epoch of a new write. */
async function epochOfWrite(port: number): Promise<number> {
  const client = await connect(`127.0.0.1:${port}`);
  try {
    await client.create('/later', null);
    return (await client.getData('/later')).stat.czxid.hi;
  } finally {
    await client.close();
  }
}

for (const { version, file } of versionsWith('alone')) {
  test(`a standalone server continues the epoch that version ${version} began on a member's data`, async (t) => {
    const server = await startOkapi({
      dataDir: await copyOf(version, file),
      properties: AS_RECORDED,
    });
    t.after(() => server.stop());
    const { [CONFIG_PATH]: _recorded, ...expected } = (await readJson(`${file}.json`)).nodes;
    const { [CONFIG_PATH]: _config, ...nodes } = toRecord(await readServerState(server), []).nodes;
    assert.deepEqual(nodes, expected);
    assert.equal(await epochOfWrite(server.port), 2);
  });
}

for (const { version, file } of versionsWith('restored')) {
  test(`data that version ${version} has restored starts a new history, unless it is pending`, async (t) => {
    const dataDir = await copyOf(version, file);
    const [done, pending] = ['done', 'pending'].map((it) => `${dataDir}/version-2/restore.${it}`);
    const { history } = await readJson(done!);
    // The rename is the last step of a restore.
    await rename(done!, pending!);
    await assert.rejects(startOkapi({ dataDir }), /okapi restore has not completed/);
    await rename(pending!, done!);
    const server = await startOkapi({ dataDir, properties: AS_RECORDED });
    t.after(() => server.stop());
    const login = ['--server', `127.0.0.1:${server.port}`, '--auth', 'digest:super:test'];
    assert.equal(await okapiOutput(['get', '/more-15/ñ14', ...login]), '14');
    assert((await epochOfWrite(server.port)) > history.epoch);
  });
}

for (const { version, file } of versionsWith('long-backup')) {
  test(`a backup whose job of version ${version} was killed is continued`, async (t) => {
    const backup = await copyOf(version, file);
    assert.notEqual(await readFile(`${backup}/okapi-backup.lock`, 'utf8'), '');
    const [dataDir, again] = ['long-data', 'long-again'].map((it) =>
      path.join(temp.path, version, it),
    );
    await okapiOutput(['restore', backup, dataDir!, '--exact']);
    const server = await startOkapi({ dataDir: dataDir!, properties: AS_RECORDED });
    t.after(() => server.stop());
    await epochOfWrite(server.port);
    const { newestZxid } = await readJson(`${backup}/okapi-backup.json`);
    await okapiOutput(['backup', dataDir!, backup, '--take-over', `0x${newestZxid}`]);
    await okapiOutput(['backup', '--verify', backup]);
    await okapiOutput(['restore', backup, again!]);
    assert.match(await okapiOutput(['snapshot', 'dump', again!]), /\/later\b/);
  });
}

for (const { version, file } of versionsWith('leases')) {
  test(`agents continue with the leases without an address of version ${version}`, async (t) => {
    const server = await startOkapi({ dataDir: await copyOf(version, file) });
    t.after(() => server.stop());
    const servers = `127.0.0.1:${server.port}`;
    const client = await connect(servers);
    t.after(() => client.close());
    await client.addAuth('digest', `${DIGEST_USER}:${LEASE_PASSWORD}`);
    const read = async (node: string) => (await client.getData(node)).data!;
    const request = decodeRequest(await read(requestPath(NAMED_LEASES[0]!.path)));
    assert.deepEqual(request, { kind: 'move', to: 'new' });
    const dist = path.resolve(import.meta.dirname, '../../..');
    const takeOver = async (named: (typeof NAMED_LEASES)[number], index: number) => {
      const node = index === 0 ? named.path : routerNode(named.path, named.routerId);
      const old = decodeRecord(await read(node), 0);
      assert.equal(old.holder, `boot-of-old-${named.routerId}`);
      await holdLease(dist, { name: 'new', servers, named });
      const taken = decodeRecord(await read(node), 0);
      assert.deepEqual([taken.holder, taken.epoch], ['boot-of-new', old.epoch + 1]);
    };
    await Promise.all(NAMED_LEASES.map(takeOver));
    await client.close();
  });
}
