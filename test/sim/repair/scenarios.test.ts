/** The checkers of `Site` judge each step, so a scenario that converges has lost nothing. */
import { equal, match, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { checkReasons } from './checkers/reasons.ts';
import { dirsOf } from './damage.ts';
import { Site } from './site.ts';
import { damageLog, hideLastWrites, started, toNewest } from './steps.ts';

const STOPS = usualOrFull<readonly ('crash' | 'kill')[]>(['crash'], ['crash', 'kill']);

for (const kind of ['static', 'declared'] as const) {
  for (const loss of ['unreadable', 'incomplete'] as const) {
    test(`a ${kind} member that is ${loss} waits for the last writes, also after a restart`, async () => {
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
