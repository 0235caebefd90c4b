/** An ensemble continues with all files that an earlier version of Okapi has left. */

import assert from 'node:assert/strict';
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import { readValue } from '../../../storage/metadata/replica-metadata.ts';
import { decodeRecord } from '../../../vip/lease/lease-record.ts';
import { readServerState } from '../../compat/takeover/server-state.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { freePort } from '../../support/free-port.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { SUPER_DIGEST } from '../../support/targets.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { toRecord } from '../../support/vectors/fill-server.ts';
import { holdLease, LEASE_MS, LEASE_PATH } from '../../support/vectors/lease-holder.ts';
import { readOkapiVectors, versionsWith } from '../../support/vectors/okapi-vectors.ts';
import {
  type EnsembleRecord,
  startStored,
  untilMode,
} from '../../support/vectors/stored-ensemble.ts';

const SIDS = [1, 2, 3];
const LOGIN = ['--auth', 'digest:super:test'];

/** Copies the files, and changes directory and ports in the configurations and stored members. */
async function install(from: string, root: string, record: EnsembleRecord) {
  await cp(from, root, { recursive: true });
  const ports = new Map<number, number>();
  for (const port of record.ports.flat()) ports.set(port, await freePort());
  const adapt = (text: string): string =>
    text
      .replaceAll(record.root, root)
      .replace(/(?<=:)\d{5}\b/g, (port) => String(ports.get(Number(port)) ?? port));
  for (const name of await readdir(root, { recursive: true })) {
    if (!name.includes('zoo.cfg') && path.basename(name) !== 'members') continue;
    const file = path.join(root, name);
    await writeFile(file, adapt(await readFile(file, 'utf8')));
  }
  return { adapt, portOf: (sid: number) => ports.get(record.ports[sid - 1]![0]!)! };
}

const ENSEMBLES = readOkapiVectors().filter(({ name }) => name === 'ensemble');
assert(ENSEMBLES.length > 0);

for (const { version, directory, states } of ENSEMBLES) {
  test(`an ensemble of version ${version} keeps its znodes, members, epochs, witness and leases`, async (t) => {
    const record = states.get('') as EnsembleRecord;
    const temp = await makeTempDir('earlier');
    const { adapt, portOf } = await install(directory, temp.path, record);
    const snapDir = (root: string, sid: number) => path.join(root, `${sid}/data/version-2`);

    // The witness knows of writes that only server 1 has.
    const position = await readValue(snapDir(temp.path, 3), 'witness', new FileDisk());
    const logs = (await readdir(snapDir(directory, 1))).filter((name) => name.startsWith('log.'));
    const lastLog = Math.max(...logs.map((name) => Number.parseInt(name.slice(4), 16)));
    assert(position !== null && position.zxid.hi * 2 ** 32 + position.zxid.lo >= lastLog);

    const servers = SIDS.map((sid) => startStored(temp.path, sid));
    t.after(async () => {
      await Promise.all(servers.map((server) => server.end()));
      await temp.remove();
    });
    for (const [i, mode] of [/leader/, /follower/, /witness/].entries()) {
      await untilMode(servers[i]!, portOf(i + 1), mode);
    }
    const { [CONFIG_PATH]: _recorded, ...expected } = record.nodes;
    for (const sid of [1, 2]) {
      const state = await readServerState({ host: '127.0.0.1', port: portOf(sid) });
      const { [CONFIG_PATH]: _config, ...nodes } = toRecord(state, []).nodes;
      assert.deepEqual(nodes, expected);
    }
    const client = await connect(`127.0.0.1:${portOf(1)}`);
    t.after(() => client.close());
    await client.addAuth('digest', 'super:test');
    assert.equal(String((await client.getData(CONFIG_PATH)).data), adapt(record.config));

    const idsOf = async (root: string, sid: number) =>
      (await readFile(path.join(snapDir(root, sid), 'epochIds'), 'utf8')).trim();
    const oldIds = await idsOf(directory, 1);
    assert.notEqual(oldIds, '');
    for (const sid of SIDS) {
      const ids = await idsOf(temp.path, sid);
      assert(ids.includes(oldIds) && ids !== oldIds, `${oldIds} and ${ids}`);
    }

    const lease = async () => decodeRecord((await client.getData(LEASE_PATH)).data!, 0);
    const old = await lease();
    assert.deepEqual([old.holder, old.priority, old.leaseMs], ['boot-of-old', 100, LEASE_MS]);
    const dist = path.resolve(import.meta.dirname, '../../..');
    await holdLease(dist, { name: 'new', servers: `127.0.0.1:${portOf(1)}` });
    const taken = await lease();
    assert.deepEqual([taken.holder, taken.epoch], ['boot-of-new', old.epoch + 1]);
    await client.close();
  });
}

for (const { version, file } of versionsWith('repairing')) {
  test(`a repair that version ${version} has begun is completed, and its backup keeps the owners`, async (t) => {
    const kind = 'okapi';
    const properties = {
      'zookeeper.extendedTypesEnabled': 'true',
      'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
    };
    const options = { properties, config: { 'admin.snapshot.enabled': 'true' } };
    const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } }, options);
    t.after(() => ensemble.remove());
    const stored = (name: string): string => path.join(file, '..', name);
    for (const { sid, dataDir } of ensemble.members.values()) {
      const from = stored(sid === 2 ? 'repairing' : 'repaired');
      await cp(`${from}/version-2`, `${dataDir}/version-2`, { recursive: true });
    }
    await ensemble.startAll();
    const { dataDir, server } = ensemble.member(2);
    const record = JSON.parse(await readFile(stored('repaired.json'), 'utf8'));
    const { [CONFIG_PATH]: _recorded, ...expected } = record.nodes;
    const { [CONFIG_PATH]: _config, ...nodes } = toRecord(await readServerState(server), []).nodes;
    assert.deepEqual(nodes, expected);
    for (const member of ensemble.running) {
      await member.untilReady();
      const metrics = await (await fetch(`http://${member.address}/metrics`)).text();
      assert.match(metrics, /^okapi_repair_pending 0/m);
    }

    const backup = path.join(dataDir, '../backup');
    await cp(stored('owned-backup'), backup, { recursive: true });
    await okapiOutput(['backup', '--server', ensemble.connectString, backup, ...LOGIN]);
    await okapiOutput(['backup', '--verify', backup]);
    const { owners } = JSON.parse(await readFile(`${backup}/okapi-backup.json`, 'utf8'));
    const earlier = JSON.parse(await readFile(stored('owned-backup/okapi-backup.json'), 'utf8'));
    assert.equal(earlier.owners.length, 2);
    assert.deepEqual(owners.slice(0, -1), earlier.owners);
  });
}
