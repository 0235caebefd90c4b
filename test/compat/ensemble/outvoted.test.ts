/** Real members that start with different trees at the same zxid. */
import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember, type MemberKind } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { until } from '../../support/until.ts';
import { newDatabase, snapshotOf, writeSnapshot } from '../../unit/storage/snapshot-fixtures.ts';

function snapshotWith(value: string): Buffer {
  const empty = snapshotOf(newDatabase());
  const node = { ...empty.nodes[0]!, path: '/app', data: Buffer.from(value) };
  const trailer = { digest: null, lastProcessedZxid: null };
  return writeSnapshot({ ...empty, nodes: [...empty.nodes, node], trailer });
}

/** Starts three members, of which `odd` has another value. Server 3 leads. */
async function started(t: TestContext, odd: number, second: MemberKind): Promise<Ensemble> {
  const okapi = { kind: 'okapi' } as const;
  const ensemble = await Ensemble.make({ 1: okapi, 2: { kind: second }, 3: okapi });
  t.after(() => ensemble.remove());
  for (const { sid, dataDir } of ensemble.members.values()) {
    const dir = path.join(dataDir, 'version-2');
    await mkdir(dir, { recursive: true });
    await writeFile(`${dir}/snapshot.20`, snapshotWith(sid === odd ? 'wrong' : 'right'));
    for (const name of ['acceptedEpoch', 'currentEpoch']) await writeFile(`${dir}/${name}`, '1');
  }
  await Promise.all([ensemble.start(3), ensemble.start(1)]);
  await ensemble.start(2);
  return ensemble;
}

/** Opens a session, which is a txn with a digest. Resolves with the value on that member. */
async function valueOn({ server }: EnsembleMember): Promise<string> {
  const client = await connect({ servers: `127.0.0.1:${server.port}` });
  const { data } = await client.getData('/app').finally(() => client.close());
  return `${data}`;
}

async function replacedOn({ dataDir }: EnsembleMember): Promise<string[]> {
  const dir = path.join(dataDir, 'version-2');
  return (await readdir(dir)).flatMap((it) => (/^replaced-\d/.test(it) ? `${dir}/${it}` : []));
}

describe('a member with another tree', { skip: skipWithoutOkapi() }, () => {
  for (const [role, sid] of [
    ['follower', 1],
    ['leader', 3],
  ] as const) {
    test(`repairs itself as a ${role}, and its old files can be read`, async (t) => {
      const ensemble = await started(t, sid, 'okapi');
      const odd = ensemble.member(sid);
      // The session can end with its leader.
      await valueOn(ensemble.member(2)).catch(() => {});
      await until(() => odd.server.log().includes('repaired the data'), odd.server.log);
      for (const member of ensemble.members.values()) assert.equal(await valueOn(member), 'right');
      const [folder, ...more] = await replacedOn(odd);
      assert.deepEqual(more, []);
      assert.match(await okapiOutput(['get', '/app', '--from', folder!]), /^wrong/);
    });
  }

  test('replaces nothing if the quorum needs Apache ZooKeeper', {
    skip: skipWithoutApache(),
  }, async (t) => {
    const odd = (await started(t, 1, 'apache')).member(1);
    assert.equal(await valueOn(odd), 'wrong');
    await until(() => odd.server.log().includes('nothing is replaced'), odd.server.log);
    assert.deepEqual([await valueOn(odd), await replacedOn(odd)], ['wrong', []]);
  });
});
