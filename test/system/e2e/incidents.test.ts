/** The entries of docs/troubleshooting.md for a flood and a watch leak, on a real ensemble. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { CreateMode, connect, type OkapiClient } from '../../../client/index.ts';
import { Ensemble } from '../../support/ensemble.ts';
import type { ProgramResult } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { sessionOf } from '../../unit/cli/ensemble/activity/activity-fixtures.ts';

const TOKEN = 'token-of-the-operator';
const OBSERVER = 4;

describe('three voters and an observer, with local sessions and socket threads', () => {
  let ensemble: Ensemble;
  let follower: number;
  before(async () => {
    const tokenFile = path.join(makeFolder('incidents'), 'token');
    await writeFile(tokenFile, TOKEN, { mode: 0o600 });
    const voter = { kind: 'okapi' } as const;
    const config = {
      'http.tokenFile': tokenFile,
      localSessionsEnabled: 'true',
      localSessionsUpgradingEnabled: 'true',
      socketThreads: '1',
      // The end of a session without a connection waits for its lease.
      maxSessionTimeout: '10000',
    };
    const plans = {
      1: voter,
      2: voter,
      3: voter,
      [OBSERVER]: { ...voter, role: 'observer' },
    } as const;
    ensemble = await Ensemble.make(plans, { config });
    await ensemble.startAll();
    follower = (await ensemble.leader()).sid === 1 ? 2 : 1;
  });
  after(() => ensemble.remove());

  const okapi = (line: string, sid: number, token = TOKEN): Promise<ProgramResult> =>
    runOkapi([...line.split(' '), '-s', ensemble.member(sid).address], {
      env: { OKAPI_TOKEN: token },
    });

  async function open(t: TestContext, sid: number, user: string): Promise<OkapiClient> {
    const client = await connect({ servers: ensemble.member(sid).address });
    t.after(() => client.close());
    await client.addAuth('digest', `${user}:secret`);
    return client;
  }

  const untilExpired = (client: OkapiClient): Promise<unknown> =>
    until(
      () => client.state === 'expired',
      () => `the client is ${client.state}`,
    );

  it('top names a flooded subtree and its user, and a read that is never first', async (t) => {
    const writers = await Promise.all([1, 2, 3].map((sid) => open(t, sid, 'billing')));
    const reader = await open(t, OBSERVER, 'search');
    for (const znode of ['/billing', '/billing/jobs']) await writers[0]!.create(znode);
    let k = 0;
    const flood = setInterval(() => {
      const mode = CreateMode.PERSISTENT_SEQUENTIAL;
      for (const it of writers) it.create('/billing/jobs/job-', 'x', { mode }).catch(() => {});
      for (const top of ['/first', '/second', '/third']) {
        for (let n = 0; n < 5; n += 1) reader.exists(`${top}/${k++}`).catch(() => {});
      }
    }, 20);
    t.after(() => clearInterval(flood));
    const { stdout } = await okapi('top --once --interval 2', follower);
    for (const name of ['/billing/jobs', '/first', '/second', '/third', 'digest:billing']) {
      assert.match(stdout, new RegExp(`^ *[1-9][^/]* ${name}$`, 'm'));
    }
    assert.match(stdout, /^ *[1-9].* 127\.0\.0\.1$/m);
    assert.doesNotMatch(stdout, / \/billing$|job-/m);
    const guest = await okapi('top --json', follower, 'wrong');
    assert.doesNotMatch(guest.stdout, /billing/);
  });

  it('clients finds a watch leak, and ends its local session through another member', async (t) => {
    const [leaker, owner] = [await open(t, follower, 'leaker'), await open(t, OBSERVER, 'owner')];
    await owner.create('/owned', null, { mode: CreateMode.EPHEMERAL });
    // The leak begins after more watches than a member lists.
    const watched = (k: number): string => (k < 1200 ? `/config/${k}` : `/app/requests/${k}`);
    await Promise.all(
      Array.from({ length: 5000 }, (_, k) => leaker.exists(watched(k), { watch: () => {} })),
    );
    const id = sessionOf(leaker);
    const { stdout } = await okapi('clients --sort watches --limit 1', OBSERVER);
    assert.match(
      stdout,
      new RegExp(`^session.*\n${id} .* 5,000 .* /app/requests \\(3,[78]\\d\\d\\)\n$`),
    );
    const byEphemerals = await okapi('clients --sort ephemerals --limit 1 --json', follower);
    assert.equal(JSON.parse(byEphemerals.stdout).session, sessionOf(owner));

    const refused = await okapi(`clients end ${id}`, OBSERVER, 'wrong');
    assert.notEqual(refused.exitCode, 0);
    await leaker.sync('/');
    const ended = await okapi(`clients end ${id}`, OBSERVER);
    assert.deepEqual([ended.exitCode, ended.stdout], [0, `The session ${id} has ended.\n`]);
    await untilExpired(leaker);
  });

  it('clients end ends global sessions, connected or not, and names one that is unknown', async (t) => {
    const [connected, cut] = [await open(t, follower, 'ann'), await open(t, OBSERVER, 'bob')];
    await connected.create('/connected', null, { mode: CreateMode.EPHEMERAL });
    await cut.create('/cut', null, { mode: CreateMode.EPHEMERAL });
    const ids = [connected, cut].map(sessionOf);
    await ensemble.member(OBSERVER).stop();
    const { exitCode, stdout, stderr } = await okapi(
      `clients end 0x1f00 ${ids.join(' ')}`,
      follower,
    );
    assert.equal(stdout, ids.map((id) => `The session ${id} has ended.\n`).join(''));
    assert.match(stderr, /cannot end 0x1f00: there is no such session/);
    assert.equal(exitCode, 1);
    const leader = await ensemble.leader();
    const witness = await open(t, leader.sid, 'eve');
    assert.deepEqual(
      [await witness.exists('/connected'), await witness.exists('/cut')],
      [null, null],
    );
    await untilExpired(connected);
    await leader.untilLogged(new RegExp(`${ids[1]}.*an operator ends a session`));
    const invalid = await okapi('clients end 12', follower);
    assert.match(invalid.stderr, /12: expected a session ID/);
    assert.equal(invalid.exitCode, 2);
  });
});
