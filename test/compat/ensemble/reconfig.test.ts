/** Changes of the members of an ensemble (`reconfig`), compared with Apache ZooKeeper's. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { JuteReader } from 'jute-ts';
import { connect } from '../../../client/io/connect.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { errorCodeName } from '../../../protocol/error-code.ts';
import {
  type ReconfigRequest,
  readGetDataResponse,
  writeReconfigRequest,
} from '../../../protocol/generated/proto.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberKind } from '../../support/ensemble.ts';
import { runChecks, skipUnless } from '../../support/program.ts';
import { until } from '../../support/until.ts';
import { read } from '../../support/vectors/requests.ts';
import { ConnectionLostError, LONG_SESSION, WireSession } from '../../support/wire-client.ts';
import { typeScript, ZKCLI_PATTERNS } from '../clients/typed-session.ts';
import { javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';
import { REJECTED, requestOf } from './reconfig-cases.ts';

const RECONFIG_PY = path.resolve(import.meta.dirname, '../../../../test/compat/python/reconfig.py');

const skipWithoutKazoo = skipUnless(
  existsSync('/usr/lib/python3/dist-packages/kazoo'),
  'the Debian package python3-kazoo is not installed',
);

const CONFIG = { reconfigEnabled: 'true' };

/** Returns the error code of each case, as `case: code`. */
async function rejections(kind: MemberKind, standaloneEnabled: string): Promise<string[]> {
  const plans = { 1: { kind }, 2: { kind }, 3: { kind } };
  const ensemble = await Ensemble.make(plans, { config: { ...CONFIG, standaloneEnabled } });
  try {
    await ensemble.startAll();
    const lines = new Map(
      [...ensemble.members.values()].map(({ sid, line }) => [sid, `server.${sid}=${line}`]),
    );
    const { client: port } = (await ensemble.leader()).ports;
    const session = await WireSession.open({ host: '127.0.0.1', port }, LONG_SESSION);
    const codes: string[] = [];
    for (const [what, , request] of REJECTED) {
      const { err } = await session.ask({
        op: OpCode.reconfig,
        write: (w) => writeReconfigRequest(w, requestOf(request, lines)),
      });
      codes.push(`${what}: ${errorCodeName(err)}`);
    }
    session.disconnect();
    return codes;
  } finally {
    await ensemble.remove();
  }
}

/** Returns what zkCli prints for changes, with `client1` instead of the client port of server 1. */
async function zkCliAnswers(kind: MemberKind): Promise<readonly string[]> {
  const plans = { 1: { kind }, 2: { kind }, 3: { kind } };
  const ensemble = await Ensemble.make(plans, { config: { ...CONFIG, skipACL: 'yes' } });
  try {
    await ensemble.startAll();
    const classpath = javaClasspath({ without: 'jline' });
    const main = 'org.apache.zookeeper.ZooKeeperMain';
    const { leader, follower } = await sidsByRole(ensemble);
    const { address } = ensemble.member(leader);
    const { line, ports } = ensemble.member(follower);
    const launch = {
      command: 'java',
      args: [...SMALL_JVM, '-cp', classpath, main, '-timeout', '40000', '-server', address],
      ...ZKCLI_PATTERNS,
    };
    const { answers, events } = await typeScript(launch, [
      'config -w',
      [`reconfig -remove ${follower}`, 1],
      'config',
      `reconfig -add server.${follower}=${line}`,
      `reconfig -add server.${follower}=${line};127.0.0.1:${ports.client}`,
      'reconfig -add server.4=127.0.0.1:1:2:observer;127.0.0.1:3',
      'reconfig -v 1 -remove 4',
      'reconfig -remove 4',
      'reconfig -members server.4=127.0.0.1:1:2;3',
      'reconfig -add nonsense',
      'reconfig -remove nonsense',
      'config -c',
    ]);
    const names = [...ensemble.members.values()].flatMap((member) =>
      Object.entries(member.ports).map(
        ([use, port]) => [`${port}`, `${use}${member.sid}`] as const,
      ),
    );
    return [...answers, ...events].map((text) =>
      names
        .reduce((result, [port, name]) => result.replaceAll(`:${port}`, `:${name}`), text)
        .replaceAll(/version=\w+/g, 'version=…'),
    );
  } finally {
    await ensemble.remove();
  }
}

async function sidsByRole(ensemble: Ensemble): Promise<{ leader: number; follower: number }> {
  const { sid: leader } = await ensemble.leader();
  return { leader, follower: leader === 1 ? 2 : 1 };
}

const FIRST = [1, 2, 3] as const;
const JOINING = [4, 5] as const;
const SILENCE_MS = 20_000;

/** Changes of a running ensemble, requested by a client of one member. */
class Changes {
  readonly #ensemble: Ensemble;

  constructor(ensemble: Ensemble) {
    this.#ensemble = ensemble;
  }

  /** Requests a change. A member can disconnect the client before it replies, as Apache's do. */
  async request(by: number, change: Partial<ReconfigRequest>): Promise<void> {
    const session = await this.#sessionOn(by);
    const request = requestOf(change, new Map());
    try {
      const { err } = await session.ask({
        op: OpCode.reconfig,
        write: (w) => writeReconfigRequest(w, request),
      });
      assert.equal(errorCodeName(err), 'OK');
    } catch (error) {
      if (!(error instanceof ConnectionLostError)) throw error;
    } finally {
      session.disconnect();
    }
  }

  /** Resolves when these members serve clients, and know these voters and no others. */
  async untilKnown(by: readonly number[], voters: readonly number[]): Promise<void> {
    let seen: readonly string[] = [];
    await until(
      async () => {
        seen = await Promise.all(by.map((sid) => this.#votersOf(sid)));
        return seen.every((each) => each === `${voters}`);
      },
      () => `servers ${by} know the voters ${seen.join(' and ')}, not ${voters}`,
    );
  }

  /** Writes by way of one member, and reads from the others. */
  async check(sids: readonly number[]): Promise<void> {
    const path = `/check-${this.#checkCount++}`;
    const writer = await connect(this.#ensemble.member(sids[0]!).address);
    await writer.create(path, Buffer.from('data'));
    await writer.close();
    for (const sid of sids) {
      const reader = await connect(this.#ensemble.member(sid).address);
      await reader.sync(path);
      assert.equal(String((await reader.getData(path)).data), 'data');
      await reader.close();
    }
  }

  #checkCount = 0;

  /** Gives up on a silent server, as a client does. If that is Okapi, the test fails. */
  async #votersOf(sid: number): Promise<string> {
    const silence = delay(SILENCE_MS, 'no reply', { ref: false });
    const voters = await Promise.race([this.#readVoters(sid), silence]);
    const { kind, server } = this.#ensemble.member(sid);
    if (voters === 'no reply' && kind === 'okapi')
      assert.fail(`server ${sid} neither replies nor closes the connection:\n${server.log()}`);
    return voters;
  }

  async #readVoters(sid: number): Promise<string> {
    const session = await this.#sessionOn(sid).catch(() => null);
    if (session === null) return 'nobody';
    try {
      const body = await session.get(read(OpCode.getData, CONFIG_PATH));
      const text = String(readGetDataResponse(new JuteReader().reset(body)).data);
      const { voters } = QuorumConfig.parse(text);
      return `${[...voters]}`;
    } catch {
      return 'nobody';
    } finally {
      session.disconnect();
    }
  }

  #sessionOn(sid: number): Promise<WireSession> {
    const { client: port } = this.#ensemble.member(sid).ports;
    return WireSession.open({ host: '127.0.0.1', port }, LONG_SESSION);
  }
}

describe('reconfig', { skip: skipWithoutApache() }, () => {
  for (const standaloneEnabled of ['true', 'false']) {
    test(`has the errors of Apache ZooKeeper with standaloneEnabled=${standaloneEnabled}`, async () => {
      const expected = await rejections('apache', standaloneEnabled);
      assert.deepEqual(await rejections('okapi', standaloneEnabled), expected);
    });
  }

  test('zkCli prints the same as with Apache ZooKeeper', {
    skip: skipWithoutJavaSide(),
  }, async () => {
    const expected = await zkCliAnswers('apache');
    assert.deepEqual(await zkCliAnswers('okapi'), expected);
  });

  for (const kind of ['okapi', 'apache'] as const) {
    test(`kazoo changes the members of an ensemble of kind ${kind}`, {
      skip: skipWithoutKazoo,
    }, async (t) => {
      const config = { ...CONFIG, skipACL: 'yes' };
      const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } }, { config });
      t.after(() => ensemble.remove());
      await ensemble.startAll();
      await runChecks(t, {
        command: '/usr/bin/python3',
        args: [
          RECONFIG_PY,
          ensemble.member(1).address,
          'server.4=127.0.0.1:1:2:observer;127.0.0.1:3',
          'server.9=127.0.0.1:4:5:participant;127.0.0.1:6',
        ],
        timeoutMs: 120_000,
      });
    });
  }

  for (const [leader, follower] of [
    ['apache', 'okapi'],
    ['okapi', 'apache'],
  ] as const) {
    test(`a mixed ensemble that ${leader} leads grows to five, and shrinks without its leader`, async () => {
      const ensemble = await Ensemble.make(
        {
          1: { kind: 'okapi' },
          2: { kind: 'apache' },
          3: { kind: leader },
          4: { kind: 'okapi' },
          5: { kind: follower },
        },
        { config: { ...CONFIG, skipACL: 'yes' } },
      );
      const changes = new Changes(ensemble);
      const lineOf = (sid: number, role = 'participant'): string => {
        const { client, quorum, election } = ensemble.member(sid).ports;
        return `server.${sid}=127.0.0.1:${quorum}:${election}:${role};127.0.0.1:${client}`;
      };
      try {
        await Promise.all([2, 3].map((sid) => ensemble.start(sid, { servers: FIRST })));
        await ensemble.start(1, { servers: FIRST });
        assert.equal((await ensemble.leader()).sid, 3);
        await changes.untilKnown(FIRST, FIRST);
        await Promise.all(JOINING.map((sid) => ensemble.start(sid, { servers: [...FIRST, sid] })));
        await changes.request(3, { joiningServers: JOINING.map((sid) => lineOf(sid)).join() });
        await changes.untilKnown([1, 2, 3, 4, 5], [1, 2, 3, 4, 5]);
        await changes.check([1, 2, 3, 4, 5]);
        await changes.request(1, { leavingServers: '3' });
        await changes.untilKnown([1, 2, 4, 5], [1, 2, 4, 5]);
        await ensemble.member(3).end('SIGKILL');
        await changes.check([4, 5, 1, 2]);
        await changes.request(4, { joiningServers: lineOf(1, 'observer') });
        await changes.untilKnown([1, 2, 4, 5], [2, 4, 5]);
        await changes.check([1, 2, 4, 5]);
        await ensemble.member((await ensemble.leader()).sid).end('SIGKILL');
        await changes.check(ensemble.running.map(({ sid }) => sid));
      } finally {
        await ensemble.remove();
      }
    });
  }
});
