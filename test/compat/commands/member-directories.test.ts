/**
 * Data directories of Okapi and Apache members of an ensemble, after each kind of synchronization
 * and each kind of end. A standalone server of either kind opens a copy, and must have the same
 * data.
 */

import assert from 'node:assert/strict';
import { cp, rm } from 'node:fs/promises';
import path from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../client/io/connect.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import { findApache39 } from '../../support/apache-releases.ts';
import {
  findDebianApache,
  skipWithout,
  skipWithoutApache,
  startApache,
} from '../../support/apache-server.ts';
import {
  APACHE_KINDS,
  Ensemble,
  type EnsembleMember,
  type MemberKind,
} from '../../support/ensemble.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { Random } from '../../support/random.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { COMPARABLE_CONFIG } from '../ensemble/members-agree.ts';
import { addStrayTxn } from '../ensemble/stray-txn.ts';
import { Writers } from '../ensemble/writers.ts';
import { lastZxidOf, untilCaughtUp } from '../ensemble/zxids.ts';
import { differencesOf, readServerState, type ServerState } from '../takeover/server-state.ts';
import { writeAllKinds } from '../takeover/write-all-kinds.ts';

type Settings = {
  readonly digestEnabled: boolean;
  readonly compression: '' | 'gz' | 'snappy';
};

type Sync = 'DIFF' | 'TRUNC' | 'SNAP';

/** After SNAP there is a snapshot file immediately, after the others at some later time. */
const CASES: readonly (Settings & { readonly syncs: readonly Sync[] })[] = [
  { digestEnabled: true, compression: '', syncs: ['DIFF', 'TRUNC', 'SNAP'] },
  { digestEnabled: true, compression: 'gz', syncs: ['SNAP'] },
  { digestEnabled: false, compression: 'snappy', syncs: ['SNAP'] },
  { digestEnabled: false, compression: '', syncs: ['TRUNC', 'SNAP'] },
];

/** This member leads. The other two are stopped one at a time. */
const LEADER = 3;
const SUBJECTS = [1, 2] as const;
const KILLS = 4;
const LATEST_KILL_MS = 800;

/** Settings that Apache's server accepts only as `-D`. Okapi accepts them there too. */
function propertiesOf({ digestEnabled, compression }: Settings): Readonly<Record<string, string>> {
  return {
    'zookeeper.digest.enabled': String(digestEnabled),
    ...(compression === '' ? {} : { 'zookeeper.snapshot.compression.method': compression }),
  };
}

/** Returns the state of a standalone server on a copy of a member's directory. */
async function openedBy(
  kind: MemberKind,
  { dataDir }: EnsembleMember,
  settings: Settings,
): Promise<ServerState> {
  const temp = await makeTempDir('copy');
  const copy = path.join(temp.path, 'data');
  await cp(dataDir, copy, { recursive: true });
  const options = { dataDir: copy, config: COMPARABLE_CONFIG };
  const properties = propertiesOf(settings);
  let server: TestServer;
  if (kind === 'okapi') {
    server = await startOkapi({ ...options, properties });
  } else {
    const installation = APACHE_KINDS[kind]();
    server = await startApache({ ...options, installation, javaProperties: properties });
  }
  try {
    const state = await readServerState({ host: '127.0.0.1', port: server.port });
    assert.doesNotMatch(server.log(), /digest.*(mismatch|different)/i);
    // Each server writes this node itself, and counts the size of the tree differently.
    const nodes = new Map([...state.nodes].filter(([node]) => node !== CONFIG_PATH));
    const { zk_znode_count, zk_ephemerals_count } = state.numbers;
    return { ...state, nodes, numbers: { zk_znode_count, zk_ephemerals_count } };
  } finally {
    await server.kill('SIGKILL');
    await server.stop();
    await temp.remove();
  }
}

/** Checks that servers of both kinds have the same data on a copy of the member's directory. */
async function assertBothOpen(
  member: EnsembleMember,
  settings: Settings,
  apache: MemberKind = 'apache',
): Promise<ServerState> {
  const apaches = await openedBy(apache, member, settings);
  const ours = await openedBy('okapi', member, settings);
  assert.deepEqual(differencesOf(apaches, ours), [], `server ${member.sid} (${member.kind})`);
  return ours;
}

async function write(ensemble: Ensemble, root: string): Promise<void> {
  const client = await connect(ensemble.member(LEADER).address);
  await writeAllKinds(client, root);
  await client.close();
}

async function makeEnsemble(settings: Settings): Promise<Ensemble> {
  const plans = { 1: { kind: 'okapi' }, 2: { kind: 'apache' }, 3: { kind: 'okapi' } } as const;
  const ensemble = await Ensemble.make(plans, {
    config: COMPARABLE_CONFIG,
    properties: propertiesOf(settings),
  });
  await ensemble.startAll([2, LEADER]);
  await write(ensemble, '/first');
  await ensemble.start(1);
  return ensemble;
}

/** Restarts a member so that it is synchronized in this way. */
async function comeBackBy(sync: Sync, ensemble: Ensemble, member: EnsembleMember): Promise<void> {
  const leader = ensemble.member(LEADER);
  await member.end('SIGKILL');
  await write(ensemble, `/${sync}-${member.sid}`);
  if (sync !== 'DIFF') {
    await ensemble.start(member.sid);
    await untilCaughtUp(leader, member);
    const last = await lastZxidOf(leader);
    await member.end('SIGTERM');
    if (sync === 'TRUNC') await addStrayTxn(member, last, '/lost');
    else await rm(path.join(member.dataDir, 'version-2'), { recursive: true });
  }
  const mark = leader.server.log().length;
  await ensemble.start(member.sid);
  await leader.untilLogged(new RegExp(`"learner":"\\w+ ${member.sid}",.*"gets":"${sync}"`), mark);
  await untilCaughtUp(leader, member);
}

for (const { syncs, ...settings } of CASES) {
  const what = `digests ${settings.digestEnabled ? 'on' : 'off'}, snapshots ${settings.compression || 'plain'}`;

  describe(`The directories of members (${what})`, { skip: skipWithoutApache() }, () => {
    test(`can be opened by servers of both kinds after ${syncs.join(', ')}`, async (t) => {
      const ensemble = await makeEnsemble(settings);
      t.after(() => ensemble.remove());
      for (const [i, sync] of syncs.entries()) {
        for (const sid of SUBJECTS) {
          const member = ensemble.member(sid);
          await comeBackBy(sync, ensemble, member);
          await member.end((i + sid) % 2 === 0 ? 'SIGTERM' : 'SIGKILL');
          const { nodes } = await assertBothOpen(member, settings);
          assert.ok(nodes.has(`/${sync}-${sid}/in-multi`));
          assert.ok(!nodes.has('/lost'));
          await ensemble.start(sid);
        }
      }
    });
  });
}

describe('The directory of a member that is killed', {
  skip: skipWithout(findApache39()) || skipWithout(findDebianApache()),
}, () => {
  const settings: Settings = { digestEnabled: true, compression: '' };

  test('can be opened by servers of both kinds after a kill at any moment', async (t) => {
    const random = new Random(1);
    const ensemble = await makeEnsemble(settings);
    t.after(() => ensemble.remove());
    for (let kill = 0; kill < KILLS; kill++) {
      for (const sid of SUBJECTS) {
        const member = ensemble.member(sid);
        await member.end('SIGKILL');
        // Every second time it receives a snapshot.
        if (kill % 2 === 0) await rm(path.join(member.dataDir, 'version-2'), { recursive: true });
        const writers = await Writers.begin(ensemble, `kill-${kill}-${sid}`, sid);
        await ensemble.start(sid, { ready: 'answering' });
        await delay(random.below(LATEST_KILL_MS));
        await member.end('SIGKILL');
        await writers.stop();
        await assertBothOpen(member, settings);
        await assertBothOpen(member, settings, 'apache 3.8');
        await assertBothOpen(member, settings, 'apache 3.9');
        await ensemble.start(sid);
      }
    }
  });
});
