/** Ensembles of Apache ZooKeeper and Okapi whose servers authenticate by Kerberos. */
import assert from 'node:assert/strict';
import { appendFile, readFile, rm, writeFile } from 'node:fs/promises';
import { createConnection } from 'node:net';
import { describe, type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { AuthStatus, encodeAuthMessage } from '../../../protocol/quorum-auth.ts';
import { parseKeytab } from '../../../security/kerberos/keytab.ts';
import { KERBEROS_MODULE } from '../../../security/kerberos/login-options.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberPlan } from '../../support/ensemble.ts';
import { handshakeFrame, requestFrame } from '../../support/frames.ts';
import { Kdc, skipWithoutKdc } from '../../support/kdc.ts';
import { makeLogin } from '../../support/kerberos-tickets.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { runProgram } from '../../support/program.ts';
import { Random } from '../../support/random.ts';
import { until } from '../../support/until.ts';
import { WireClient } from '../../support/wire-client.ts';

const REQUIRED = {
  'quorum.auth.enableSasl': 'true',
  'quorum.auth.learnerRequireSasl': 'true',
  'quorum.auth.serverRequireSasl': 'true',
  'quorum.auth.kerberos.servicePrincipal': 'zkquorum/_HOST',
};
const OKAPI = { kind: 'okapi' } as const;
const APACHE = { kind: 'apache' } as const;
const skip = skipWithoutKdc() || (process.platform !== 'linux' && 'it needs 127.0.0.2');

const principalOf = (sid: number): string => `zkquorum/127.0.0.${sid}`;

/** Returns an ensemble in which server N has the host 127.0.0.N, and a principal for it. */
async function makeEnsemble(
  t: TestContext,
  plans: Readonly<Record<number, MemberPlan>>,
  { config = {}, flags = '' }: { config?: Record<string, string>; flags?: string } = {},
) {
  const kdc = await Kdc.create();
  const ensemble = await Ensemble.make(plans, { config: { ...REQUIRED, ...config } });
  t.after(async () => {
    await ensemble.remove();
    await kdc.close();
  });
  const keytab = (sid: number): string => kdc.file(`${sid}.keytab`);
  /** Writes the JAAS file of a server that connects with this principal of its keytab. */
  const logInAs = (sid: number, learner: string): Promise<void> => {
    const section = (name: string, principal: string): string =>
      `${name} { ${KERBEROS_MODULE} useKeyTab=true storeKey=true keyTab="${keytab(sid)}" principal="${principal}"; };\n`;
    const text = section('QuorumServer', principalOf(sid)) + section('QuorumLearner', learner);
    return writeFile(kdc.file(`${sid}.jaas`), text);
  };
  for (const [sid, member] of ensemble.members) {
    await kdc.addPrincipal(principalOf(sid), { keytab: keytab(sid), flags });
    await logInAs(sid, principalOf(sid));
    member.hosts = [`127.0.0.${sid}`];
    member.properties = {
      'java.security.auth.login.config': kdc.file(`${sid}.jaas`),
      'java.security.krb5.conf': kdc.krb5Conf,
    };
  }
  return { kdc, ensemble, keytab, logInAs };
}

/** Writes at each running server, and reads the last write everywhere. */
async function checkWrites(ensemble: Ensemble): Promise<void> {
  const clients = await Promise.all(ensemble.running.map(({ address }) => connect(address)));
  let path = '';
  for (const client of clients) {
    path = await client.create('/write-', null, { mode: CreateMode.PERSISTENT_SEQUENTIAL });
  }
  for (const client of clients) {
    await client.sync('/');
    assert.notEqual(await client.exists(path), null);
    await client.close();
  }
}

describe('Kerberos between servers', { concurrency: 1, skip }, () => {
  // Apache's server asks the KDC when it first dials a server, so it leads or has dialled all.
  for (const plans of [
    { 1: OKAPI, 2: OKAPI, 3: APACHE },
    { 1: OKAPI, 2: APACHE, 3: OKAPI },
  ]) {
    const title = `${plans[3].kind} leads a mixed ensemble, which elects while the KDC is away`;
    test(title, { skip: skipWithoutApache() }, async (t) => {
      const { kdc, ensemble } = await makeEnsemble(t, plans);
      await ensemble.startAll([2, 3]);
      await ensemble.start(1);
      assert.equal((await ensemble.leader()).sid, 3);
      await checkWrites(ensemble);
      await kdc.stop();
      await checkWrites(ensemble);
      await ensemble.member(3).end('SIGKILL');
      await ensemble.leader();
      await checkWrites(ensemble);
      if (plans[3] === APACHE) return;
      // A server that starts without a KDC joins when the KDC is back.
      await ensemble.start(3, { ready: 'answering' });
      await ensemble.member(3).untilLogged(/no KDC of the realm OKAPI.TEST is reachable/);
      await kdc.start();
      await checkWrites(ensemble);
    });
  }

  test('tickets are renewed, also after a change of keys, and the log warns of their end', async (t) => {
    const plans = { 1: OKAPI, 2: OKAPI, 3: OKAPI };
    const { kdc, ensemble, keytab } = await makeEnsemble(t, plans, { flags: '-maxlife 4s' });
    await ensemble.startAll();
    const countOf = (sid: number): number =>
      kdc.log
        .split('\n')
        .filter((line) => line.includes('ISSUE') && line.includes(`for ${principalOf(sid)}@`))
        .length;
    for (const sid of [1, 2, 3]) {
      await kdc.rotate(principalOf(sid), { keytab: keytab(sid) });
      await kdc.removeOldKeys(principalOf(sid), keytab(sid));
    }
    const before = countOf(1);
    await until(
      async () => countOf(1) >= before + 2,
      () => kdc.log,
    );
    await (await ensemble.leader()).end('SIGKILL');
    const leader = await ensemble.leader();
    await checkWrites(ensemble);
    const metrics = await (await fetch(`http://${leader.address}/metrics`)).text();
    assert.match(metrics, /^okapi_kerberos_ticket_remaining_seconds [0-4]/m);
    await kdc.stop();
    await leader.untilLogged(/no Kerberos ticket for a server/);
    await checkWrites(ensemble);
  });

  test('CVE-2023-44981: a user of the realm cannot join', async (t) => {
    const { kdc, ensemble, keytab, logInAs } = await makeEnsemble(t, {
      1: OKAPI,
      2: OKAPI,
      3: OKAPI,
    });
    await kdc.addPrincipal('mallory', { keytab: keytab(3) });
    await logInAs(3, 'mallory');
    await ensemble.startAll([1, 2]);
    const third = await ensemble.start(3, { ready: 'answering' });
    await ensemble.member(1).untilLogged(/mallory@OKAPI.TEST is not of the form service\/host/);
    await third.untilLogged(/members with this configuration will refuse this server/);
    await third.untilLogged(/the server rejected the ticket of mallory/);
    assert.equal(await third.figure('zk_server_state'), undefined);
  });

  test('a login on the client port cannot be repeated on the quorum port', async (t) => {
    const { kdc, ensemble, keytab } = await makeEnsemble(t, { 1: OKAPI, 2: OKAPI });
    const options = `useKeyTab=true keyTab="${keytab(2)}" principal="${principalOf(2)}"`;
    await appendFile(kdc.file('2.jaas'), `Server { ${KERBEROS_MODULE} ${options}; };`);
    await ensemble.startAll();
    const leader = await ensemble.leader();
    assert.equal(leader.sid, 2);
    const entry = parseKeytab(await readFile(keytab(2)))[0]!;
    const client = principalOf(1);
    const token = makeLogin({ entry, client, nowMs: Date.now(), random: new Random(1) }).request;
    const session = await WireClient.open(leader.server);
    const login = requestFrame({ op: OpCode.sasl, write: (w) => w.writeBuffer(token) }, 1);
    for (const frame of [handshakeFrame(), login]) {
      await session.write(frame);
      await session.until(() => session.peek().length > 0);
      assert.equal(session.take().closed, false);
    }
    const socket = createConnection(leader.ports.quorum, '127.0.0.2').on('error', () => {});
    t.after(() => socket.destroy());
    socket.write(encodeAuthMessage({ status: AuthStatus.IN_PROGRESS, token }));
    await leader.untilLogged(/the authenticator of zkquorum\/127.0.0.1@OKAPI.TEST was used before/);
  });

  test('an election ends its pause when the KDC is back', async (t) => {
    const config = {
      initLimit: '20',
      'fastleader.minNotificationInterval': '600000',
      'fastleader.maxNotificationInterval': '600000',
    };
    const { kdc, ensemble } = await makeEnsemble(t, { 1: OKAPI, 2: OKAPI }, { config });
    await kdc.stop();
    for (const sid of [1, 2]) {
      const member = await ensemble.start(sid, { ready: 'answering' });
      await member.untilLogged(/no Kerberos ticket for a server/);
    }
    await kdc.start();
    await ensemble.leader();
  });

  test('a reconfig admits an added server, and refuses a replaced one', async (t) => {
    const joining = { ...OKAPI, role: 'observer' as const };
    const plans = { 1: OKAPI, 2: OKAPI, 3: joining, 4: joining };
    const config = { reconfigEnabled: 'true', skipACL: 'yes' };
    const { ensemble } = await makeEnsemble(t, plans, { config });
    await Promise.all([1, 2].map((sid) => ensemble.start(sid, { servers: [1, 2] })));
    const first = ensemble.member(1);
    const refusalOf = (sid: number): RegExp =>
      new RegExp(`the host of ${principalOf(sid)}@OKAPI.TEST is in no server line`);
    const join = async (sid: number, ...command: readonly string[]): Promise<void> => {
      const member = await ensemble.start(sid, { ready: 'answering', servers: [1, 2, sid] });
      await first.untilLogged(refusalOf(sid));
      const { quorum, election, client } = member.ports;
      const address = `127.0.0.${sid}:${quorum}:${election};127.0.0.1:${client}`;
      const args = [
        OKAPI_MAIN,
        'member',
        ...command,
        address,
        '--admit',
        '--server',
        first.address,
      ];
      const result = await runProgram({ command: process.execPath, args, timeoutMs: 60_000 });
      assert.equal(result.stderr, '');
      assert.equal(await member.figure('zk_server_state'), 'follower');
    };
    await join(3, 'add');
    await join(4, 'replace', '3');
    await ensemble.member(3).end('SIGKILL');
    await checkWrites(ensemble);
    // With its data, it would know of its removal, and not start.
    await rm(`${ensemble.member(3).dataDir}/version-2`, { recursive: true });
    const removed = await ensemble.start(3, { ready: 'answering', servers: [1, 2, 3] });
    await removed.untilLogged(/the server rejected the ticket of zkquorum\/127.0.0.3/);
    assert.equal(await removed.figure('zk_server_state'), undefined);
  });
});
