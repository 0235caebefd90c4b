/**
 * Unchanged clients on an ensemble of three Okapi servers whose leader is killed repeatedly. Their
 * recipes must still work correctly.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { type Program, runChecks, skipUnless } from '../../support/program.ts';
import { until } from '../../support/until.ts';
import { typeScript, ZKCLI_PATTERNS } from '../clients/typed-session.ts';
import { javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';

const KILLS = 2;
const ROUNDS_BETWEEN = 20;
const TIMEOUT_MS = 200_000;
const FAILOVER_PY = path.resolve(import.meta.dirname, '../../../../test/compat/python/failover.py');

describe('stock clients continue when the leader is killed', { skip: skipWithoutOkapi() }, () => {
  let ensemble: Ensemble;
  let client: OkapiClient;

  before(async () => {
    const okapi = { kind: 'okapi' } as const;
    ensemble = await Ensemble.make({ 1: okapi, 2: okapi, 3: okapi });
    await ensemble.startAll();
    client = await connect({ servers: ensemble.connectString, sessionTimeoutMs: 40_000 });
  });

  after(async () => {
    await client?.close();
    await ensemble?.remove();
  });

  async function killLeader(): Promise<void> {
    const { sid } = await ensemble.leader();
    await ensemble.member(sid).end('SIGKILL');
    await ensemble.leader();
    await ensemble.start(sid);
  }

  /** Runs a program that writes its progress to the node `plain`, and kills leaders meanwhile. */
  async function runThroughKills(t: TestContext, program: Program, plain: string): Promise<void> {
    const rounds = async (): Promise<number> => {
      await client.whenConnected();
      const data = await client.getData(plain).then(
        (node) => node.data,
        () => null,
      );
      return data === null ? 0 : Number(data.toString());
    };
    const untilFurther = async (): Promise<void> => {
      const goal = (await rounds()) + ROUNDS_BETWEEN;
      await until(
        async () => (await rounds()) >= goal,
        () => `${plain} does not come to ${goal}`,
      );
    };
    const checks = runChecks(t, program);
    const killing = async (): Promise<void> => {
      await untilFurther();
      for (let i = 0; i < KILLS; i++) {
        await killLeader();
        await untilFurther();
      }
      await client.create('/over', null);
    };
    // There is no need to wait for a program that has failed.
    await Promise.race([checks, killing()]);
    await checks;
    await client.delete('/over');
  }

  test('kazoo: lock, election, counter, barrier', {
    skip: skipUnless(
      existsSync('/usr/lib/python3/dist-packages/kazoo'),
      'the Debian package python3-kazoo is not installed',
    ),
  }, async (t) => {
    const args = [FAILOVER_PY, ensemble.connectString];
    const program = { command: '/usr/bin/python3', args, timeoutMs: TIMEOUT_MS };
    await runThroughKills(t, program, '/plain-kazoo');
  });

  test('zkCli: session, ephemeral and watch', {
    skip: skipWithoutJavaSide(),
  }, async () => {
    const classpath = javaClasspath({ without: 'jline' });
    const main = 'org.apache.zookeeper.ZooKeeperMain';
    const zkCli = {
      command: 'java',
      args: [...SMALL_JVM, '-cp', classpath, main, '-timeout', '40000', '-server'],
      ...ZKCLI_PATTERNS,
    };
    const launch = { ...zkCli, args: [...zkCli.args, ensemble.connectString] };
    const { answers, events } = await typeScript(launch, [
      'create -e /mine here',
      'create /watched',
      'get -w /watched',
      {
        happens: async () => {
          await client.sync('/');
          const stat = await client.exists('/mine');
          assert(stat !== null);
          // The first byte of a session's id is the number of the server that has created it.
          const isOnLeader = (await ensemble.leader()).sid === stat.ephemeralOwner.hi >>> 24;
          await killLeader();
          // Only a client of the leader loses its connection, and opens another one.
          return isOnLeader ? 2 : 0;
        },
      },
      'getEphemerals',
      {
        happens: async () => {
          await client.setData('/watched', null);
          return 1;
        },
      },
      'set /mine there',
      'get /mine',
    ]);
    assert.deepEqual(answers.slice(3), [
      '> getEphemerals\n[/mine]',
      '> set /mine there',
      '> get /mine\nthere',
    ]);
    assert.match(events.at(-1) ?? '', /type:NodeDataChanged path:\/watched/);
    await client.sync('/');
    assert.equal(await client.exists('/mine'), null, 'its session is closed');
  });

  test('Curator: mutex, leader selector, atomic long, barrier', {
    skip: skipWithoutJavaSide(),
  }, async (t) => {
    const args = [...SMALL_JVM, '-Dokapi.log.level=OFF', '-cp', javaClasspath()];
    const program = {
      command: 'java',
      args: [...args, 'okapi.FailoverMain', ensemble.connectString],
      timeoutMs: TIMEOUT_MS,
    };
    await runThroughKills(t, program, '/plain-curator');
  });
});
