/** The network source against the members of a simulated ensemble, without HTTP. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isBackupError } from '../../../../backup/backup-error.ts';
import {
  type BackupRequest,
  MAX_READ_BYTES,
  SILENCE_MS,
} from '../../../../backup/network/messages.ts';
import { NetworkServer } from '../../../../backup/network/network-server.ts';
import type { ServerFiles } from '../../../../backup/ports.ts';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { dataDirectories } from '../../../../storage/files/data-directories.ts';
import { Scenario } from '../../../sim/ensemble/scenario.ts';
import type { SimMember } from '../../../sim/ensemble/sim-member.ts';
import { mutateBytes } from '../../../support/mutate-bytes.ts';
import { Random } from '../../../support/random.ts';

const answer = (member: SimMember, request: BackupRequest) =>
  member.ops!.backups.answer(request, { user: 'token', ip: '10.0.0.1' });
const unavailable = (message: RegExp) => ({ code: 'UNAVAILABLE', message });
const pathOf = (member: SimMember, name: string): string =>
  `${dataDirectories(member.config).logDir}/${name}`;

async function run<T>(scenario: Scenario, work: Promise<T>): Promise<T> {
  let isDone = false;
  void Promise.allSettled([work]).then(() => {
    isDone = true;
  });
  await scenario.until('a reply', () => isDone);
  return work;
}

/** Also checks that each reply comes before a job would give up. */
function open(scenario: Scenario, member: () => SimMember): Promise<ServerFiles> {
  const server = new NetworkServer('zk', async (request) => {
    const startMs = scenario.world.nowMs;
    const reply = await answer(member(), request);
    assert(scenario.world.nowMs - startMs < SILENCE_MS, 'the reply is late');
    return reply;
  });
  return run(scenario, server.open());
}

async function write(scenario: Scenario, path: string): Promise<void> {
  const client = await scenario.client([scenario.leader]);
  await scenario.ask(client, { kind: 'create', path, data: '', mode: CreateMode.PERSISTENT });
}

test('a survey of a lagging follower has each acknowledged write on its disk, and causes none', async () => {
  const scenario = await Scenario.start();
  const { leader, ensemble } = scenario;
  const follower = scenario.followers[0]!;
  const files = await open(scenario, () => follower);
  assert.deepEqual((await run(scenario, files.survey())).committed, {
    zxid: INT64_ZERO,
    digest: null,
  });
  follower.diskMs = [100, 100];
  ensemble.network.block(leader.name, follower.name);
  await write(scenario, '/acknowledged');
  const { replica } = leader.peer!;
  const committed = { zxid: replica.lastZxid, digest: replica.database.tree.digest };
  const surveyed = files.survey();
  ensemble.network.unblock(leader.name, follower.name);
  const survey = await run(scenario, surveyed);
  assert.deepEqual(survey.committed, committed);
  assert(
    follower.disk.contentOf(pathOf(follower, survey.logs[0]!.name))!.includes('/acknowledged'),
  );
  assert.deepEqual(
    [survey.epochs, [...survey.epochIds.keys()]],
    [{ accepted: 1, current: 1 }, [1]],
  );
  assert.deepEqual(await files.confirm(survey.logs[0]!, { hi: 1, lo: 99 }), committed.zxid);
  assert.deepEqual(replica.lastZxid, committed.zxid);
});

for (const role of ['leader', 'follower']) {
  test(`a ${role} that is cut off does not look current, and is another source afterwards`, async () => {
    const scenario = await Scenario.start({ settings: { 'readonlymode.enabled': true } });
    const member = role === 'leader' ? scenario.leader : scenario.followers[0]!;
    const files = await open(scenario, () => member);
    const { network, members } = scenario.ensemble;
    const cut = (how: 'block' | 'unblock'): void => {
      for (const other of members.filter((it) => it !== member)) {
        network[how](member.name, other.name);
        network[how](other.name, member.name);
      }
    };
    cut('block');
    await assert.rejects(run(scenario, files.survey()), unavailable(/no quorum/));
    await scenario.until('it is read-only', () => member.peer?.mode === 'read-only');
    await assert.rejects(
      open(scenario, () => member),
      unavailable(/it has no quorum/),
    );
    cut('unblock');
    await scenario.until('it is back', () => /leader|follower/.test(`${member.peer?.mode}`));
    await assert.rejects(files.openForReading('snapshot.0'), unavailable(/changed its role/));
    await open(scenario, () => member);
  });
}

test('no request succeeds on another member, or after a restart', async () => {
  const scenario = await Scenario.start();
  const follower = scenario.followers[0]!;
  let member = follower;
  const files = await open(scenario, () => member);
  follower.stop('kill');
  follower.start();
  await scenario.until('it serves', () => scenario.serves(follower));
  for (member of [follower, scenario.leader]) {
    const requests = [
      files.survey(),
      files.openForReading('snapshot.0'),
      files.takeSnapshot(INT64_ZERO),
      files.report({ destination: '/b', ageMs: 0, maxAgeMs: 1 }),
    ];
    await Promise.all(requests.map((it) => assert.rejects(it, unavailable(/has restarted/))));
  }
});

test('a witness, an observer without a log, and admin.snapshot.enabled=false refuse', async () => {
  for (const [options, reason] of [
    [{ settings: { witness: 3 } }, /it has no log/],
    [{ observerCount: 1, settings: { syncEnabled: false } }, /it has no log/],
    [{ settings: { 'admin.snapshot.enabled': false } }, /admin.snapshot.enabled=false/],
  ] as const) {
    const scenario = new Scenario(options);
    scenario.ensemble.start();
    const member = scenario.ensemble.members.at(-1)!;
    await scenario.until('it has a role', () => member.peer?.mode != null);
    await assert.rejects(
      open(scenario, () => member),
      unavailable(reason),
    );
  }
});

test('a slow snapshot is awaited, and one that has begun too early is not taken', async () => {
  const scenario = await Scenario.start({ syncLimitTicks: 60 });
  const follower = scenario.followers[0]!;
  const files = await open(scenario, () => follower);
  await write(scenario, '/a');
  const earlier = (await run(scenario, files.survey())).committed!.zxid;
  follower.diskMs = [600, 600];
  const first = files.takeSnapshot(earlier);
  await write(scenario, '/b');
  const later = scenario.leader.peer!.replica.lastZxid;
  const taken = await run(scenario, Promise.all([first, files.takeSnapshot(later)]));
  assert.deepEqual(
    taken.map((it) => it?.zxid),
    [earlier, later],
  );
  follower.diskMs = [0, 0];
  assert.equal(await run(scenario, files.takeSnapshot({ hi: 9, lo: 1 })), null);
});

test('any range of a log or snapshot can be read until it is purged, and nothing else', async () => {
  const scenario = await Scenario.start();
  const { leader } = scenario;
  const files = await open(scenario, () => leader);
  const content = Buffer.alloc(2 * MAX_READ_BYTES + 5, new Random(1).bytes(251));
  leader.disk.putFile(pathOf(leader, 'log.ff'), content);
  const file = await files.openForReading('zk/log.ff');
  assert.equal(file.bytes, content.length);
  for (const [position, length] of [
    [0, 1],
    [3, 3 * MAX_READ_BYTES],
    [content.length, 9],
  ] as const) {
    const target = Buffer.alloc(2 + length);
    const count = await file.read(target, 2, length, position);
    assert(target.subarray(2, 2 + count).equals(content.subarray(position, position + length)));
  }
  for (const wrong of [
    ...['currentEpoch', '../myid', 'log.ff/../epochIds', 'log.ff\n', ''].map((file) => ({ file })),
    ...['-1', '1e3', ''].map((offset) => ({ offset })),
    { length: `${MAX_READ_BYTES + 1}` },
  ]) {
    const query = { file: 'log.ff', offset: '0', length: '1', ...wrong };
    assert.equal(
      (await answer(leader, { action: 'read', query })).status,
      400,
      JSON.stringify(wrong),
    );
  }
  await leader.disk.run(leader.disk.remove(pathOf(leader, 'log.ff')));
  await assert.rejects(file.read(Buffer.alloc(1), 0, 1, 0), { code: 'ENOENT' });
});

test('a damaged survey fails as unavailable, or names only logs and snapshots', async () => {
  const scenario = await Scenario.start();
  await write(scenario, '/a');
  const { body } = await run(scenario, answer(scenario.leader, { action: 'survey', query: {} }));
  for (let seed = 1; seed <= 1000; seed++) {
    const reply = { status: 200, body: mutateBytes(body, new Random(seed)) };
    try {
      const { logs, snapshots } = await (
        await new NetworkServer('zk', async () => reply).open()
      ).survey();
      for (const { name } of [...logs, ...snapshots]) assert.match(name, /^(log|snapshot)\.\w+$/);
    } catch (error) {
      assert(isBackupError(error, 'UNAVAILABLE'), `seed ${seed}: ${error}`);
    }
  }
});

test('a server without the routes is explained', async () => {
  const server = new NetworkServer('zk', async () => ({ status: 404, body: Buffer.alloc(0) }));
  await assert.rejects(
    server.open(),
    unavailable(/^cannot back up zk: this is not the client port/),
  );
});
