/**
 * Runs docs/migration.md: Okapi replaces Apache ZooKeeper in an ensemble, and the reverse, while
 * clients write and hold sessions.
 */
import assert from 'node:assert/strict';
import { appendFile, chmod, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember, type MemberKind } from '../../support/ensemble.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { type ProgramResult, runProgram } from '../../support/program.ts';
import { SessionHolder, SteadyWriter } from '../../support/steady-clients.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { commandsOf } from '../ensemble/guide.ts';
import {
  assertMembersAgree,
  assertNoDigestMismatch,
  COMPARABLE_CONFIG,
  countsFalseAlarms,
} from '../ensemble/members-agree.ts';

const GUIDE = 'migration.md';
const FLAGS = { 'jute.maxbuffer': '4194304' };
const WRITERS = 3;
/** Number of writes between two steps. */
const WRITES_A_STEP = 50;
const COMMAND_TIMEOUT_MS = 60_000;
/** Implements `nc host port` as far as the guide needs it, because some machines do not have it. */
const NETCAT = `
const socket = require('node:net').connect({ host: process.argv[2], port: Number(process.argv[3]) });
process.stdin.pipe(socket, { end: false });
socket.pipe(process.stdout);
`;

describe('the rolling migration', { skip: skipWithoutApache() }, () => {
  let temp: TempDir;
  let ensemble: Ensemble;
  const carriedOver: Record<string, string> = {};
  const writers: SteadyWriter[] = [];
  const holders: SessionHolder[] = [];

  before(async () => {
    temp = await makeTempDir('migration');
    await makePrograms(temp.path);
    const apache = { kind: 'apache' } as const;
    ensemble = await Ensemble.make(
      { 1: apache, 2: apache, 3: apache },
      {
        config: { ...COMPARABLE_CONFIG, apacheSessionPasswords: 'true' },
        properties: FLAGS,
      },
    );
    await ensemble.startAll();
    const servers = ensemble.connectString;
    for (let i = 0; i < WRITERS; i++) {
      writers.push(await SteadyWriter.begin(servers, `/orders-${i}`));
      holders.push(await SessionHolder.begin(servers, `/worker-${i}`));
    }
  });

  after(async () => {
    for (const { client } of [...holders, ...writers]) await client.close();
    await ensemble?.remove();
    await temp?.remove();
  });

  /** Runs a command of the guide for `zk1`, which stands for `member`. */
  async function attempt(command: string, member: EnsembleMember): Promise<ProgramResult> {
    const names = [member, ...ensemble.running.filter((it) => it !== member)];
    const here = command
      .replace('/etc/zookeeper/zoo.cfg', () => member.server.configFile)
      .replace(/zk(\d)([: ])2181/g, (_all, name: string, between: string) => {
        return `127.0.0.1${between}${names[Number(name) - 1]!.ports.client}`;
      });
    return runProgram({
      command: 'bash',
      args: ['-c', here],
      env: { PATH: `${temp.path}/bin:${process.env['PATH']}` },
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
  }

  async function run(command: string, member: EnsembleMember): Promise<void> {
    const [, verb, name] = /^systemctl (\w+) (?:--now )?(zookeeper|okapi)$/.exec(command) ?? [];
    if (verb !== undefined) {
      const kind: MemberKind = name === 'okapi' ? 'okapi' : 'apache';
      if (verb !== 'enable') {
        assert.equal(member.kind, kind);
        await member.end('SIGTERM');
        await untilClientsWork();
      }
      if (verb === 'disable') return;
      // A flag reaches Okapi only through the line that the doctor has asked for.
      member.properties = kind === 'apache' ? FLAGS : {};
      await ensemble.start(member.sid, { kind, config: carriedOver });
      return;
    }
    const { exitCode, stdout, stderr } = await attempt(command, member);
    if (command.includes('digest_mismatches') && (await countsFalseAlarms(ensemble, member)))
      return;
    assert.equal(exitCode, 0, `${command}\n${stdout}${stderr}`);
  }

  async function untilClientsWork(): Promise<void> {
    await Promise.all(writers.map((writer) => writer.untilWritten(WRITES_A_STEP)));
    for (const holder of holders) await holder.check();
  }

  async function replace(heading: string, members: readonly EnsembleMember[]): Promise<void> {
    for (const member of members) {
      for (const command of await commandsOf(GUIDE, heading)) await run(command, member);
      await untilClientsWork();
    }
    await assertNoDigestMismatch(ensemble);
  }

  async function leaderLast(): Promise<readonly [EnsembleMember, EnsembleMember, EnsembleMember]> {
    const leader = await ensemble.leader();
    const [first, second] = ensemble.running.filter((each) => each !== leader);
    return [first!, second!, leader];
  }

  test('before: the check fails on each server until its flag is carried over', async () => {
    const [check] = await commandsOf(GUIDE, 'Checking the servers');
    for (const member of ensemble.running) {
      const { exitCode, stdout } = await attempt(check!, member);
      assert.equal(exitCode, 1, stdout);
      const [, key, value] = /; write (\S+)=(\S+) to/.exec(stdout) ?? assert.fail(stdout);
      carriedOver[key!] = value!;
      await appendFile(member.server.configFile, `\n${key}=${value}\n`);
      await run(check!, member);
    }
    assert.deepEqual(carriedOver, FLAGS);
  });

  test('the first server has no clients until a follower restarts, and then takes large writes', async (t) => {
    const [first, second, leader] = await leaderLast();
    const address = ({ ports }: EnsembleMember): string => `127.0.0.1:${ports.client}`;
    // In the order of this client, as of half of all, the first server comes after the second.
    const holder = await SessionHolder.begin(`${address(first)},${address(second)}`, '/moved');
    holders.push(holder);
    const steps = await commandsOf(GUIDE, 'Migrating a server');
    const isOkapi = steps.find((it) => it.includes('grep okapi'))!;
    assert.equal((await attempt(isOkapi, first)).exitCode, 1);
    await replace('Migrating a server', [first]);

    const [restart, hasClients] = await commandsOf(GUIDE, 'Trying the first server');
    assert.equal((await attempt(hasClients!, first)).exitCode, 1);
    for (const named of [[first], [first, second, leader], [second, first], [leader], [second]]) {
      const options = `-s ${named.map(address)} --token-file ${first.dataDir}/admin.token`;
      const { exitCode, stderr } = await attempt(`okapi rebalance ${options}`, first);
      assert.equal(exitCode, 1);
      assert.match(stderr, /cannot execute rebalance: .* runs Apache ZooKeeper/);
    }
    await run(restart!, second);
    await run(hasClients!, first);
    assert.equal(holder.client.endpoint?.port, first.ports.client);
    const client = await connect({ servers: address(first), maxFrameBytes: 4_000_000 });
    t.after(() => client.close());
    await client.create('/large', Buffer.alloc(2_000_000));
    await client.delete('/large');
  });

  test('there: Okapi replaces the other servers of Apache ZooKeeper, one by one', async () => {
    const rest = (await leaderLast()).filter(({ kind }) => kind === 'apache');
    await replace('Migrating a server', rest);
    assert.deepEqual(
      ensemble.running.map(({ kind }) => kind),
      ['okapi', 'okapi', 'okapi'],
    );
  });

  test('back: Apache ZooKeeper replaces the three servers again', async () => {
    holders.push(await SessionHolder.begin(ensemble.connectString, '/worker-of-okapi'));
    await replace('Rolling back', await leaderLast());
    assert.deepEqual(
      ensemble.running.map(({ kind }) => kind),
      ['apache', 'apache', 'apache'],
    );
  });

  test('no write is lost or executed twice, and no session has ended', async () => {
    const counts = await Promise.all(writers.map((writer) => writer.stop()));
    assert.ok(Math.min(...counts) >= 6 * WRITES_A_STEP, counts.join());
    for (const holder of holders) await holder.check();
    const moves = holders.map(({ moveCount }) => moveCount);
    assert.ok(
      moves.reduce((sum, count) => sum + count) >= 6,
      `each server had clients that went elsewhere: ${moves}`,
    );
    await assertMembersAgree(ensemble);
  });
});

/** Creates `okapi` and `nc` in `bin`. */
async function makePrograms(folder: string): Promise<void> {
  const bin = path.join(folder, 'bin');
  await mkdir(bin);
  await writeFile(path.join(folder, 'nc.cjs'), NETCAT);
  const programs = { okapi: OKAPI_MAIN, nc: path.join(folder, 'nc.cjs') };
  for (const [name, script] of Object.entries(programs)) {
    const file = path.join(bin, name);
    await writeFile(file, `#!/bin/sh\nexec '${process.execPath}' '${script}' "$@"\n`);
    await chmod(file, 0o755);
  }
}
