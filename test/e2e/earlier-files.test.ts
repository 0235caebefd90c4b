/** Commands and recipes continue with what those of earlier versions have stored. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { cp, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { startOkapi } from '../support/okapi-server.ts';
import { okapiOutput } from '../support/run-okapi.ts';
import { SUPER_DIGEST } from '../support/targets.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { authorsIn, historyOf, versionsWith } from '../vectors/okapi-vectors.ts';
import { continueDelays, continueRecipes } from '../vectors/stored-recipes.ts';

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
      const dist = path.resolve(import.meta.dirname, '../..');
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
    const dist = path.resolve(import.meta.dirname, '../..');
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
    assert.doesNotMatch(await readFile(`${dir}/server-1/zoo.cfg`, 'utf8'), /admin\.snapshot/);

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
