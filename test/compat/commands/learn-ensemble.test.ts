/** The commands that find members, with real servers whose server lines name no client ports. */
import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import type { ProgramResult } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const OKAPI = { kind: 'okapi' } as const;
const SUPER_DIGEST = 'DigestAuthenticationProvider.superDigest';
const ONLY_SRVR = { '4lw.commands.whitelist': 'srvr' };

/** Resolves with the output of a command when it matches. */
async function untilShown(what: RegExp, ...args: readonly string[]): Promise<ProgramResult> {
  let result = await runOkapi(args);
  await until(
    async () => {
      if (!what.test(result.stdout)) result = await runOkapi(args);
      return what.test(result.stdout);
    },
    () => `${what} is not in:\n${result.stdout}${result.stderr}`,
  );
  return result;
}

test('one address shows dead, foreign, emptied and differing members as what they are', async (t) => {
  const temp = await makeTempDir('learn');
  t.after(() => temp.remove());
  const token = path.join(temp.path, 'token');
  await writeFile(token, 'secret');
  const config = { 'http.tokenFile': token, [SUPER_DIGEST]: digestId('super', 'one') };
  const ensemble = await Ensemble.make({ 1: OKAPI, 2: OKAPI, 3: OKAPI }, { config });
  t.after(() => ensemble.remove());
  await Promise.all([
    ensemble.start(1, { config: ONLY_SRVR }),
    ensemble.start(2),
    ensemble.start(3),
  ]);
  const [one, two, three] = [ensemble.member(1), ensemble.member(2), ensemble.member(3)];
  const status = ['status', one.address, '--all'];
  const whole = new RegExp(
    `^${two.address} .*^${three.address} .*tolerates 1 more failure; no member`,
    'ms',
  );
  assert.equal((await untilShown(whole, ...status)).exitCode, 0);

  // At least one of these is sent to a follower, which has to find its leader.
  for (const to of ['2', '3']) {
    const { stdout, stderr } = await runOkapi([
      'handover',
      '--server',
      one.address,
      '--token-file',
      token,
      '--to',
      to,
    ]);
    if (to === '3') assert.match(stdout, /^Server 3 leads/, stderr);
    await untilShown(whole, ...status);
  }

  await three.end('SIGKILL');
  const dead = new RegExp(`^${three.address} .* nothing listens.*tolerates no more failures`, 'ms');
  assert.equal((await untilShown(dead, ...status)).exitCode, 3);

  // The same id and the same ports, but an ensemble of its own.
  const data = path.join(three.dataDir, 'version-2');
  await rm(data, { recursive: true });
  await ensemble.start(3, { servers: [3] });
  const foreign = await untilShown(/another ensemble|does not follow the leader/, ...status);
  assert.match(foreign.stdout, /tolerates no more failures/);
  const rolling = await runOkapi([
    'restart',
    '--rolling',
    ensemble.connectString,
    '--with',
    'echo restarted',
  ]);
  assert.deepEqual([rolling.exitCode, rolling.stdout], [1, '']);

  await three.end('SIGKILL');
  await rm(data, { recursive: true });
  await ensemble.start(3, {
    config: { extendedTypesEnabled: 'true', superUser: 'super:two' },
  });
  const differing = await untilShown(
    /^warning: superUser is set on server 3, but not set on/m,
    ...status,
  );
  assert.match(differing.stdout, /^warning: extendedTypesEnabled /m);
  assert.equal(differing.exitCode, 0);
  await three.untilLogged(/"key":"extendedTypesEnabled".*must be equal on all members/);
  await until(
    () => /superUser.*must be equal/.test(one.server.log() + two.server.log()),
    () => 'the leader has not logged the difference',
  );
  assert.doesNotMatch(one.server.log() + two.server.log() + three.server.log(), /super:/);

  const settings = {
    ...ensemble.configOf(2),
    dataDir: two.dataDir,
    clientPort: two.ports.client,
    skipACL: 'yes',
  };
  const file = path.join(temp.path, 'zoo.cfg');
  await writeFile(
    file,
    Object.entries(settings).map(([key, value]) => `${key}=${value}\n`),
  );
  assert.match(
    (await runOkapi(['doctor', file])).stdout,
    /^warning +members: skipACL is yes here, but no on/m,
  );
  const found = await runOkapi(['doctor'], { env: { ZOOCFGDIR: temp.path } });
  assert.equal(found.stderr, `Using config: ${file}\n`);
  assert.match(found.stdout, /^myid +2$/m);
  const own = await runOkapi(['status'], { env: { ZOOCFGDIR: temp.path } });
  assert.deepEqual([own.exitCode, own.stderr], [0, '']);
  assert.match(own.stdout, /^Mode: (leader|follower)\n$/);
});

test("Apache's servers that permit only srvr prove their ids by sessions", {
  skip: skipWithoutApache(),
}, async (t) => {
  const ensemble = await Ensemble.make(
    { 1: OKAPI, 2: { kind: 'apache' }, 4: { kind: 'apache' } },
    { config: ONLY_SRVR },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const named = [4, 2, 1].map((sid) => ensemble.member(sid).address);
  const { stdout } = await untilShown(
    /tolerates 1 more failure; no member/,
    'status',
    named.join(),
    '--json',
  );
  assert.deepEqual(
    stdout
      .trim()
      .split('\n')
      .slice(0, 3)
      .map((line) => JSON.parse(line).id),
    [4, 2, 1],
  );
  const twice = await runOkapi([
    'status',
    `${named[0]},${named[0]?.replace('127.0.0.1', 'localhost')}`,
  ]);
  assert.equal(twice.exitCode, 3, twice.stdout);
  assert.match(twice.stdout, /^server\.2 +unknown .* name its address/m);
});
