/**
 * Runs docs/migration.md: Okapi replaces Apache ZooKeeper in an ensemble, and the reverse, while
 * clients write and hold sessions.
 */
import assert from 'node:assert/strict';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember, type MemberKind } from '../../support/ensemble.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { runProgram } from '../../support/program.ts';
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
const SIDS = [1, 2, 3] as const;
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
        properties: { 'jute.maxbuffer': '4194304' },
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

  /** Runs a command of the guide for `zk1`, which stands for `member`. Resolves with its output. */
  async function run(command: string, member: EnsembleMember): Promise<string> {
    const service = /^systemctl (stop|start) (zookeeper|okapi)$/.exec(command);
    if (service !== null) {
      const kind: MemberKind = service[2] === 'okapi' ? 'okapi' : 'apache';
      if (service[1] === 'start') {
        await ensemble.start(member.sid, { kind });
      } else {
        assert.equal(member.kind, kind);
        await member.end('SIGTERM');
      }
      return '';
    }
    const configFile = await writeConfig(ensemble, member, temp.path);
    const here = command
      .replace('/etc/zookeeper/zoo.cfg', configFile)
      .replace('$(systemctl show --property MainPID --value zookeeper)', `${member.server.pid}`)
      .replace(/zk(\d)([: ])2181/, (_all, name: string, between: string) => {
        const { ports } = name === '1' ? member : ensemble.member(Number(name));
        return `127.0.0.1${between}${ports.client}`;
      });
    const result = await runProgram({
      command: 'bash',
      args: ['-o', 'pipefail', '-c', here],
      env: { PATH: `${temp.path}/bin:${process.env['PATH']}` },
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
    const isExcused =
      command.includes('digest_mismatches') && (await countsFalseAlarms(ensemble, member));
    if (isExcused) return '';
    assert.equal(result.exitCode, 0, `${here}\n${result.stdout}${result.stderr}`);
    return result.stdout;
  }

  /** Replaces each server, the leader last. */
  async function replaceAll(heading: string): Promise<void> {
    const leader = await ensemble.leader();
    const others = SIDS.map((sid) => ensemble.member(sid)).filter((each) => each !== leader);
    for (const member of [...others, leader]) {
      for (const command of await commandsOf(GUIDE, heading)) await run(command, member);
      await Promise.all(writers.map((writer) => writer.untilWritten(WRITES_A_STEP)));
      for (const holder of holders) await holder.check();
    }
    await assertNoDigestMismatch(ensemble);
  }

  test('before: okapi doctor finds no error on any running server, and lists their flags', async () => {
    for (const member of ensemble.running) {
      const [withFlags = '', ...others] = await commandsOf(GUIDE, 'Before you begin');
      const found = await run(withFlags, member);
      assert.match(
        found,
        /-Djute\.maxbuffer=4194304 is used, .*; write jute\.maxbuffer=4194304 to/,
      );
      for (const command of others) await run(command, member);
    }
    for (const command of await commandsOf(GUIDE, 'Migration order')) {
      await run(command, ensemble.member(1));
    }
  });

  test('there: Okapi replaces three servers of Apache ZooKeeper, one by one', async () => {
    await replaceAll('Migrating a server');
    assert.deepEqual(
      ensemble.running.map(({ kind }) => kind),
      ['okapi', 'okapi', 'okapi'],
    );
  });

  test('back: Apache ZooKeeper replaces the three servers again', async () => {
    holders.push(await SessionHolder.begin(ensemble.connectString, '/worker-of-okapi'));
    await replaceAll('Rolling back');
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

/** Writes the zoo.cfg of a member to the path that the commands of the guide use. */
async function writeConfig(
  ensemble: Ensemble,
  { sid, dataDir, ports }: EnsembleMember,
  folder: string,
): Promise<string> {
  const lines = { dataDir, clientPort: ports.client, ...ensemble.configOf(sid) };
  const file = path.join(folder, `zoo-${sid}.cfg`);
  const text = Object.entries(lines).map(([key, value]) => `${key}=${value}\n`);
  await writeFile(file, text.join(''));
  return file;
}
