/**
 * Ensembles of real Okapi and Apache ZooKeeper servers, with each kind as leader, follower,
 * observer and restarted member.
 */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { findApache39 } from '../../support/apache-releases.ts';
import { findDebianApache, skipWithout, skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember, type MemberPlan } from '../../support/ensemble.ts';
import { EventQueue } from '../../support/event-queue.ts';
import { ConnectionLostError, LONG_SESSION, WireSession } from '../../support/wire-client.ts';
import { assertContinues, assertFeatures, writeRaised } from '../clients/raised-numbers.ts';
import { create } from '../takeover/requests.ts';
import { writeAllKinds } from '../takeover/write-all-kinds.ts';
import {
  addressOf,
  assertMembersAgree,
  assertNoDigestMismatch,
  COMPARABLE_CONFIG,
} from './members-agree.ts';
import { addStrayTxn } from './stray-txn.ts';
import { Writers } from './writers.ts';
import { lastZxidOf, untilCaughtUp } from './zxids.ts';

type Mix = {
  readonly name: string;
  /** Server 3 leads, because it has the larger sid of the two that start first. */
  readonly plans: Readonly<Record<number, MemberPlan>>;
  /** Members that are stopped for a while, and restarted with a leader of the other kind. */
  readonly absent: readonly number[];
};

const LEADER = 3;
const OBSERVER = { role: 'observer' } as const;

const MIXES: readonly Mix[] = [
  {
    name: 'Apache ZooKeeper leads Okapi',
    plans: {
      1: { kind: 'okapi' },
      2: { kind: 'apache 3.8' },
      3: { kind: 'apache' },
      4: { kind: 'okapi', ...OBSERVER },
    },
    absent: [1, 4],
  },
  {
    name: 'Okapi leads Apache ZooKeeper',
    plans: {
      1: { kind: 'okapi' },
      2: { kind: 'apache' },
      3: { kind: 'okapi' },
      4: { kind: 'apache 3.8', ...OBSERVER },
    },
    absent: [2, 4],
  },
  {
    name: 'Apache ZooKeeper 3.8 leads Okapi',
    plans: { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'apache 3.8' } },
    absent: [1],
  },
  {
    name: 'Apache ZooKeeper 3.9 leads Okapi',
    plans: { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'apache 3.9' } },
    absent: [1],
  },
  {
    name: 'Okapi leads Apache ZooKeeper 3.9',
    plans: { 1: { kind: 'okapi' }, 2: { kind: 'apache 3.9' }, 3: { kind: 'okapi' } },
    absent: [2],
  },
];

/** More txns than a leader keeps in memory (`commitLogCount`). */
const MORE_THAN_THE_WINDOW = 600;
/** A snapshot of this size takes some time, during which clients write. */
const LARGE_NODES = 6;
const LARGE_BYTES = 900_000;

for (const { name, plans, absent } of MIXES) {
  describe(name, {
    skip: skipWithoutApache() || skipWithout(findApache39()) || skipWithout(findDebianApache()),
  }, () => {
    let ensemble: Ensemble;
    /** A client of the leader. */
    let client: OkapiClient;

    before(async () => {
      ensemble = await Ensemble.make(plans, {
        // The log is always preferred to a snapshot, whatever its length.
        config: { ...COMPARABLE_CONFIG, snapshotSizeFactor: '0' },
      });
      await ensemble.startAll([2, LEADER]);
      const others = Object.keys(plans).map(Number);
      await ensemble.startAll(others.filter((sid) => sid !== 2 && sid !== LEADER));
      assert.equal((await ensemble.leader()).sid, LEADER);
      client = await connect(ensemble.member(LEADER).address);
    });

    after(async () => {
      await client?.close();
      await ensemble?.remove();
    });

    /** On Apache's leader, a sync can overtake a commit that a follower has already applied. */
    const catchUp = (): Promise<unknown> =>
      ensemble.member(LEADER).kind === 'okapi' ? client.sync('/') : client.confirmSession();

    test('all members have the same data after all kinds of writes by clients of every member', async () => {
      for (const member of ensemble.running) {
        const here = await connect(member.address);
        const root = `/by-${member.sid}`;
        await writeAllKinds(here, root);
        const ttl = { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 3_600_000 };
        await here.create(`${root}/ttl`, null, ttl);
        assert.equal((await here.getData(root)).data?.toString(), 'changed');
        await here.close();
        const canRaise = member.kind === 'okapi' && plans[LEADER]!.kind === 'okapi';
        await assertFeatures(member, `${root}/raised`, canRaise);
      }
      const { nodes } = await assertMembersAgree(ensemble);
      assert.ok(nodes.size > 15 * ensemble.running.length, `${nodes.size} nodes`);
      await assertNoDigestMismatch(ensemble);
    });

    test('a watch on one member is triggered by writes on another, and a sync shows them', async () => {
      await client.create('/watched', null);
      for (const [i, member] of ensemble.running.entries()) {
        const here = await connect(member.address);
        await here.sync('/watched');
        const events = new EventQueue<string>();
        const watch = { watch: ({ type }: { readonly type: string }) => events.push(type) };
        await here.getData('/watched', watch);
        await here.getChildren('/watched', watch);
        await client.setData('/watched', Buffer.from(`${i}`));
        assert.equal(await events.next(), 'NodeDataChanged');
        await client.create(`/watched/${i}`, null);
        assert.equal(await events.next(), 'NodeChildrenChanged');
        await client.setData('/watched', Buffer.from(`${i} again`));
        await here.sync('/watched');
        assert.equal((await here.getData('/watched')).data?.toString(), `${i} again`);
        await here.close();
      }
    });

    test('a session keeps its ephemerals when it moves from member to member', async () => {
      const [first = assert.fail(), ...others] = ensemble.running;
      let session = await WireSession.open(addressOf(first), LONG_SESSION);
      const { identity } = session;
      const ephemeral = (sid: number) =>
        create({ path: `/moving-${sid}`, data: null, mode: CreateMode.EPHEMERAL });
      await session.get(ephemeral(first.sid));
      for (const member of [...others, first]) {
        const moved = await WireSession.open(addressOf(member), identity);
        assert.deepEqual(moved.identity, identity);
        await moved.get(create({ path: `/moved-to-${member.sid}`, data: null }));
        // Pending requests on the old connection must no longer be executed.
        await assert.rejects(session.get(ephemeral(0)), ConnectionLostError);
        session = moved;
      }
      const moving = async (): Promise<readonly string[]> =>
        (await client.getChildren('/')).filter((node) => node.startsWith('moving-'));
      assert.deepEqual(await moving(), [`moving-${first.sid}`]);
      await session.close();
      await catchUp();
      assert.deepEqual(await moving(), []);
    });

    test('a session expires when its client has disconnected from any member', async () => {
      const expire = async (member: EnsembleMember): Promise<void> => {
        const mine = `/expires-${member.sid}`;
        const identity = { id: { hi: 0, lo: 0 }, password: Buffer.alloc(16), timeoutMs: 6000 };
        const session = await WireSession.open(addressOf(member), identity);
        await session.get(create({ path: mine, data: null, mode: CreateMode.EPHEMERAL }));
        const events = new EventQueue<string>();
        await catchUp();
        assert.notEqual(
          await client.exists(mine, { watch: ({ type }) => events.push(type) }),
          null,
        );
        session.disconnect();
        assert.equal(await events.next(), 'NodeDeleted');
      };
      await Promise.all(ensemble.running.map(expire));
    });

    for (const sid of absent) {
      const { kind, role = 'participant' } = plans[sid] ?? assert.fail();

      test(`server ${sid} (${kind}, ${role}) is synchronized by DIFF, TRUNC and SNAP after a restart`, async () => {
        const member = ensemble.member(sid);
        const leader = ensemble.member(LEADER);
        const root = `/while-${sid}-is-away`;

        await member.end('SIGKILL');
        await writeAllKinds(client, root);
        let mark = leader.server.log().length;
        await ensemble.start(sid);
        await untilSynchronized({ leader, member, mark, by: 'DIFF from the window' });

        await untilCaughtUp(leader, member);
        const last = await lastZxidOf(leader);
        await member.end('SIGTERM');
        await addStrayTxn(member, last, '/stray');
        mark = leader.server.log().length;
        await ensemble.start(sid);
        await untilSynchronized({ leader, member, mark, by: 'TRUNC' });
        assert.equal(await client.exists('/stray'), null);
        await assertMembersAgree(ensemble);

        for (let i = 0; i < LARGE_NODES; i++) {
          await client.create(`${root}/large-${i}`, Buffer.alloc(LARGE_BYTES, i));
        }
        for (const by of ['DIFF from the log', 'SNAP'] as const) {
          await member.end('SIGKILL');
          if (by === 'SNAP') await rm(path.join(member.dataDir, 'version-2'), { recursive: true });
          const writers = await Writers.begin(ensemble, `busy-${by.slice(0, 4)}-${sid}`, sid);
          await writers.untilWritten(MORE_THAN_THE_WINDOW);
          mark = leader.server.log().length;
          await ensemble.start(sid);
          await untilSynchronized({ leader, member, mark, by });
          await writers.untilWritten(MORE_THAN_THE_WINDOW);
          await writers.stop();
        }
        await assertMembersAgree(ensemble);
        await assertNoDigestMismatch(ensemble);
        for (let i = 0; i < LARGE_NODES; i++) await client.delete(`${root}/large-${i}`);
      });
    }

    if (plans[LEADER]!.kind !== 'okapi') return;
    test('Apache ZooKeeper takes the lead, and continues with the raised numbers', async (t) => {
      await writeRaised(client, '/raised');
      await client.close();
      // With equal histories, the larger sid wins.
      await untilCaughtUp(ensemble.member(LEADER), ensemble.member(2));
      await ensemble.member(1).end('SIGKILL');
      await ensemble.member(LEADER).end('SIGKILL');
      await ensemble.start(1);
      assert.equal((await ensemble.leader()).kind, plans[2]!.kind);
      const here = await connect(ensemble.member(2).address);
      t.after(() => here.close());
      await assertContinues(here, '/raised');
      await assertFeatures(ensemble.member(1), '/refused', false);
    });
  });
}

type Synchronization = {
  readonly leader: EnsembleMember;
  readonly member: EnsembleMember;
  /** Position in the leader's log from which to search. */
  readonly mark: number;
  readonly by: 'DIFF from the window' | 'DIFF from the log' | 'TRUNC' | 'SNAP';
};

/** Resolves when a log shows that the member was synchronized in this way. */
function untilSynchronized({ leader, member, mark, by }: Synchronization): Promise<void> {
  const { sid } = member;
  if (leader.kind === 'okapi') {
    const gets = by.split(' ')[0];
    const source = by === 'SNAP' ? '' : `.*"fromLog":${by === 'DIFF from the log'}`;
    return leader.untilLogged(
      new RegExp(`"learner":"\\w+ ${sid}",.*"gets":"${gets}"${source}`),
      mark,
    );
  }
  switch (by) {
    case 'DIFF from the window':
      return leader.untilLogged(new RegExp(`Using committedLog for peer sid: ${sid}`), mark);
    case 'DIFF from the log':
      return leader.untilLogged(
        new RegExp(`Use txnlog and committedLog for peer sid: ${sid}`),
        mark,
      );
    // Apache's leader does not log it by default. The log of the member begins with this start.
    case 'TRUNC':
      return member.untilLogged(/truncating them/);
    case 'SNAP':
      return member.untilLogged(/receiving a snapshot from the leader/);
  }
}
