/** The checkers of `Site` judge each step, so a scenario that converges has lost nothing. */
import { deepEqual, equal, match, ok, rejects, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { usualOrFull } from '../../support/full-run.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { checkReasons } from './checkers/reasons.ts';
import { dirsOf } from './damage.ts';
import { Site } from './site.ts';
import {
  damageLog,
  damageUntil,
  hideLastWrites,
  started,
  stopAfterPromise,
  toNewest,
} from './steps.ts';

const STOPS = usualOrFull<readonly ('crash' | 'kill')[]>(['crash'], ['crash', 'kill']);

for (const kind of ['static', 'declared'] as const) {
  for (const loss of ['unreadable', 'incomplete', 'new disk'] as const) {
    test(`a ${kind} member (${loss}) waits for the last writes, also after a restart`, async () => {
      const site = await started({ layout: { kind } });
      await hideLastWrites(site, loss);
      for (const how of ['kill', 'crash'] as const) {
        await checkReasons(site);
        equal(site.leader?.name, undefined);
        site.ensemble.member(2).stop(how);
        site.ensemble.member(2).start();
      }
      site.ensemble.start();
      await site.converge();
    });
  }
}

test('with db.autocreate=false, an emptied witness waits for the last writes, and says so', async () => {
  const site = await started({ layout: { kind: 'with a witness', refusesEmpty: true } });
  const [lagging, intact, witness] = site.voters as [SimMember, SimMember, SimMember];
  lagging.stop('kill');
  await site.write();
  intact.stop('kill');
  witness.stop('kill');
  equal(
    await site.damage(witness, { kind: 'emptied', dirs: dirsOf(witness.config) }),
    'incomplete',
  );
  lagging.start();
  for (const how of ['kill', 'crash'] as const) {
    witness.start();
    await checkReasons(site);
    equal(site.leader?.name, undefined);
    match(site.describe(), /zk3 .*no reply from server 2.*db\.autocreate is false/);
    witness.stop(how);
  }
  site.ensemble.start();
  await site.converge();

  // It has its vote back, also after a restart.
  await site.until('the record', () => site.damaged.all.length === 0);
  intact.stop('kill');
  witness.stop('kill');
  witness.start();
  await site.write();
});

for (const refusesEmpty of [false, true]) {
  test(`an emptied witness does not keep the data servers from electing the longest history (refusesEmpty=${refusesEmpty})`, async () => {
    const site = await started({ layout: { kind: 'with a witness', refusesEmpty } });
    const [incomplete, , witness] = site.voters as [SimMember, SimMember, SimMember];
    for (const member of site.voters) member.stop('kill');
    await damageLog(site, incomplete, 'incomplete');
    equal(await site.damage(witness, { kind: 'new disk' }), 'incomplete');
    site.ensemble.start();
    await site.converge();
  });
}

test('a new witness that has started without the file initialize votes once it has it', async () => {
  const site = new Site({ layout: { kind: 'with a witness', refusesEmpty: true } });
  const [first, , witness] = site.voters as [SimMember, SimMember, SimMember];
  // It cannot know that its empty directory has lost nothing.
  site.damaged.onDamaged(witness, { loss: 'harmless', loads: true, path: null });
  witness.start();
  await site.until('the advice', () => site.describe().includes('/initialize'));
  witness.stop('kill');
  for (const member of [first, witness]) {
    const { disk, config } = member;
    await disk.run(disk.makeDirectory(config.dataLogDir));
    disk.putFile(`${config.dataLogDir}/initialize`, Buffer.alloc(0));
    member.start();
  }
  site.writer.start();
  await site.write();
});

for (const loss of ['unreadable', 'incomplete'] as const) {
  test(`the repair of a member that is ${loss} survives a stop at each disk operation`, async () => {
    let stepCount = 0;
    for (let isWithin = true; isWithin; stepCount++) {
      for (const how of STOPS) {
        const site = await started({ layout: { hasLogDir: true } });
        const member = site.voters.find((it) => it !== site.leader)!;
        member.stop('kill');
        await damageLog(site, member, loss);
        let hasSprung = false;
        site.trap(member, stepCount, () => {
          isWithin = !site.serves(member);
          hasSprung = true;
          member.stop(how);
          member.start();
        });
        member.start();
        await site.until('the stop', () => hasSprung);
        await site.converge();
      }
    }
    ok(stepCount > 10, `only ${stepCount} operations`);
  });
}

test('a member without epoch ids follows a leader that was elected before the first znode', async () => {
  const site = await started();
  const member = site.voters.find((it) => it !== site.leader)!;
  member.stop('kill');
  equal(await site.damage(member, toNewest(member, 'epochIds', 'lost')), 'harmless');
  member.start();
  await site.converge();
});

for (const [kind, file, harm, loss] of [
  ['static', 'log', 'read error', 'unreadable'],
  ['static', 'acceptedEpoch', 'read error', 'unreadable'],
  ['static', 'epochIds', 'read error', 'incomplete'],
  ['static', 'epochIds', 'flipped bit', 'incomplete'],
  ['declared', 'members', 'read error', 'incomplete'],
  ['declared', 'members', 'flipped bit', 'incomplete'],
] as const) {
  test(`a member with a ${harm} in ${file} has no vote until it has repaired itself`, async () => {
    const site = await started({ layout: { kind } });
    await hideLastWrites(site, loss, [file, harm]);
    await checkReasons(site);
    equal(site.leader?.name, undefined);
    site.ensemble.start();
    await site.converge();
    await site.until('the record', () => site.damaged.all.length === 0);
    const member = site.ensemble.member(2);
    member.stop('kill');
    member.start();
    await site.converge();
    equal(member.peer!.member!.repair.recent.length, file === 'members' ? 0 : 1);
  });
}

for (const file of ['acceptedEpoch', 'currentEpoch']) {
  test(`a member notices another plausible epoch in ${file}, and keeps its promise`, async () => {
    const site = await started();
    const member = await stopAfterPromise(site);
    // Both files then have the same epoch.
    const path = `/data/version-2/${file}`;
    member.disk.putFile(path, Buffer.from(file === 'acceptedEpoch' ? '1' : '3'));
    site.damaged.onDamaged(member, { loss: 'incomplete', loads: true, path });
    member.start();
    await site.until('the start', () => member.peer !== null);
    const { repair, epochs } = member.peer!.member!;
    match(repair.damage?.text ?? '', new RegExp(`^${file} is `));
    deepEqual([epochs.accepted, epochs.current], [3, 1]);
  });
}

for (const role of ['follower', 'observer'] as const) {
  test(`a member whose acceptedEpoch has risen rejoins as ${role}`, async () => {
    const site = await started({ layout: { kind: 'with an observer' } });
    const member = site.ensemble.members.find((it) => it.peer?.mode === role)!;
    member.stop('kill');
    await damageUntil(site, member, toNewest(member, 'acceptedEpoch', 'flipped bit'), 'harmless');
    member.start();
    await site.converge();
  });
}

test('a damaged standaloneEpoch is repaired once', async () => {
  const site = await started();
  const member = site.voters.find((it) => it !== site.leader)!;
  member.stop('kill');
  const path = '/data/version-2/standaloneEpoch';
  member.disk.putFile(path, Buffer.from('damaged'));
  site.damaged.onDamaged(member, { loss: 'incomplete', loads: true, path });
  member.start();
  await site.until('the repair', () => site.damaged.all.length === 0);
  equal(member.peer!.member!.repair.recent[0]?.problem, 'the file standaloneEpoch is damaged');
  equal(member.disk.contentOf(path), undefined);
});

for (const harm of ['flipped bit', 'truncated'] as const) {
  test(`a member with a ${harm} log waits on a full disk, and then repairs itself`, async () => {
    const site = await started();
    const member = site.voters.find((it) => it !== site.leader)!;
    member.stop('kill');
    const loss = harm === 'truncated' ? 'incomplete' : 'unreadable';
    await damageUntil(site, member, toNewest(member, 'log', harm), loss);
    member.disk.alienBytes = member.disk.freeBytes;
    member.start();
    await site.world.run(3000);
    deepEqual([member.isUp, site.serves(member)], [true, false]);
    site.damaged.checkFiles(member);
    member.disk.alienBytes = 0;
    await site.converge();
  });
}

/** Returns stopped declared members. The first has had no write since a snapshot from the leader. */
async function afterSnapshot(): Promise<[Site, SimMember, SimMember]> {
  const site = await started({ layout: { kind: 'declared', hasLogDir: true } });
  const [first, second] = site.voters.filter((it) => it !== site.leader) as [SimMember, SimMember];
  first.stop('kill');
  await damageLog(site, first, 'unreadable');
  site.writer.client.die();
  await site.world.run(10_000);
  first.start();
  await site.until('the repair', () => site.damaged.all.length === 0);
  for (const member of site.voters) member.stop('kill');
  throws(() => toNewest(first, 'log', 'lost'), /there is no log/);
  return [site, first, second];
}

test('a declared member that has no log after a snapshot votes beside an unreadable one', async () => {
  const [site, first, second] = await afterSnapshot();
  await damageLog(site, second, 'unreadable');
  site.ensemble.start();
  await site.until('that all serve', () => site.voters.every(site.serves));
  equal(first.peer!.member!.repair.recent.length, 1);
});

test('a declared member remembers that the volume of its log was empty', async () => {
  const [site, first, second] = await afterSnapshot();
  const dirs = [dataDirectories(first.config).logDir];
  equal(await site.damage(first, { kind: 'emptied', dirs }), 'incomplete');
  second.start();
  for (const _ of ['the start that finds it', 'the next one']) {
    first.stop('crash');
    first.start();
    await checkReasons(site);
    match(first.peer!.member!.repair.damage!.text, /dataLogDir is empty/);
    equal(site.leader?.name, undefined);
  }
  site.ensemble.start();
  await site.until('that all serve', () => site.voters.every(site.serves));
});

test('a declared member of an earlier release, which has logs and no mark, is intact', async () => {
  const site = await started({ layout: { kind: 'declared', hasLogDir: true } });
  const member = site.voters[0]!;
  member.stop('kill');
  const mark = toNewest(member, 'txnlog-volume', 'lost');
  equal(await site.damage(member, mark), 'harmless');
  member.start();
  await site.converge();
  deepEqual(member.peer!.member!.repair.recent, []);
  ok(member.disk.contentOf(mark.path));
});

test('an unreadable majority waits, and keeps its files', async () => {
  const site = await started();
  const damaged = site.voters.slice(1);
  for (const member of damaged) member.stop('kill');
  for (const member of damaged) await damageLog(site, member, 'unreadable');
  site.ensemble.start();
  await checkReasons(site);
  equal(site.leader?.name, undefined);
  for (const member of damaged) site.damaged.checkFiles(member);
});

test('the fourth damage within a day stops a member', async () => {
  const site = await started();
  const member = site.voters.find((it) => it !== site.leader)!;
  const repair = async (): Promise<void> => {
    await site.write();
    member.stop('kill');
    await damageLog(site, member, 'unreadable');
    member.start();
    await site.converge();
  };
  for (let count = 0; count < 3; count++) await repair();
  await rejects(repair(), /the server can’t start/);
});
