/**
 * Unchanged Java clients and kazoo with tickets of MIT's KDC. Apache ZooKeeper and Okapi have the
 * same JAAS file, keytab and krb5.conf, and give the clients the same ids.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFile, mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { parseKeytab } from '../../../security/kerberos/keytab.ts';
import { KERBEROS_MODULE } from '../../../security/kerberos/login-options.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { freePort } from '../../support/free-port.ts';
import { AES_TYPES, Kdc, skipWithoutKdc } from '../../support/kdc.ts';
import { encodeKeytab, keytabEntry } from '../../support/kerberos-tickets.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { runProgram, skipUnless } from '../../support/program.ts';
import { SASL_TARGETS, saslProperties } from '../../support/sasl-servers.ts';
import { APACHE, OKAPI, type Target } from '../../support/targets.ts';
import type { TestServer } from '../../support/test-server.ts';
import { NAME_RULE_CASES } from '../../support/vectors/kerberos/name-rule-cases.ts';
import { JAVA_FOLDER, javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';
import { writeLargeTicketCache } from './large-ticket.ts';
import { javaProgram } from './secure-servers.ts';

/** Debian's Python, which has the package python3-kerberos. */
const PYTHON = '/usr/bin/python3';
const skip =
  skipWithoutKdc() ||
  skipWithoutApache() ||
  skipWithoutJavaSide() ||
  skipUnless(
    spawnSync(PYTHON, ['-c', 'import kazoo, puresasl, kerberos']).status === 0,
    'the Debian packages python3-kazoo, python3-pure-sasl and python3-kerberos are not installed',
  );

const SERVICE = 'zookeeper/127.0.0.1';
const SHORT_NAMES = {
  'kerberos.removeHostFromPrincipal': 'true',
  'kerberos.removeRealmFromPrincipal': 'true',
};

/** A Java client: its section of the JAAS file, and the service that it asks for. */
type JavaLogin = { readonly server: TestServer; readonly user: string; readonly service?: string };

describe('clients with Kerberos', { skip, concurrency: 1 }, () => {
  let kdc: Kdc;
  let other: Kdc;
  let serviceKeytab: string;
  /** Ticket caches by user. */
  const caches = new Map<string, string>();

  before(async () => {
    [kdc, other] = await Promise.all([Kdc.create(), Kdc.create('OTHER.TEST')]);
    await kdc.trust(other);
    serviceKeytab = await kdc.addPrincipal(SERVICE);
    await kdc.addPrincipal('HTTP/127.0.0.1', { keytab: serviceKeytab });
    const sections: string[] = [];
    for (const [user, name, realm] of [
      ['alice', 'alice', kdc],
      ['hbase', 'hbase/h1', kdc],
      ['carol', 'carol', other],
    ] as const) {
      const keytab = await realm.addPrincipal(name);
      caches.set(user, await realm.kinit(name, keytab, realm.file(`${user}.cache`)));
      sections.push(keytabSection(user, `${name}@${realm.realm}`, keytab));
    }
    await kdc.addPrincipal('large');
    caches.set('large', await writeLargeTicketCache(kdc, 'large'));
    const cache = `useTicketCache=true ticketCache="${caches.get('large')}" doNotPrompt=true`;
    sections.push(`large { ${KERBEROS_MODULE} ${cache}; };`);
    await writeFile(kdc.file('clients.jaas'), sections.join('\n'));
  });

  after(() => Promise.all([kdc.close(), other.close()]));

  let jaasCount = 0;
  async function start(
    t: TestContext,
    target: Target,
    { principal = SERVICE, keytab = serviceKeytab, properties = {} } = {},
  ): Promise<TestServer> {
    const jaasFile = kdc.file(`server-${jaasCount++}.jaas`);
    await writeFile(jaasFile, keytabSection('Server', principal, keytab));
    const krb5 = { 'java.security.krb5.conf': kdc.krb5Conf };
    return target.start(t, { properties: { ...saslProperties(jaasFile, properties), ...krb5 } });
  }

  /** Returns the ids of Java clients, without those of the scheme ip. */
  async function javaIds(logins: readonly JavaLogin[]): Promise<readonly string[]> {
    const program = javaProgram('SecureClientsMain', []);
    const lines = logins.map(({ server, user, service = SERVICE }) =>
      [
        `127.0.0.1:${server.port}`,
        `sasl.clientconfig=${user}`,
        `server.principal=${service}`,
        `server.realm=${kdc.realm}`,
      ].join('\t'),
    );
    const { stdout, stderr } = await runProgram({
      ...program,
      args: [
        `-Djava.security.auth.login.config=${kdc.file('clients.jaas')}`,
        `-Djava.security.krb5.conf=${kdc.krb5Conf}`,
        ...program.args,
      ],
      input: lines.join('\n'),
    });
    const ids = stdout.trimEnd().split('\n');
    assert.equal(ids.length, logins.length, stderr);
    return ids.map((line) => line.replace('ip:127.0.0.1 ', ''));
  }

  async function kazooId(server: TestServer, user: string, ...authzid: string[]): Promise<string> {
    const { stdout, stderr, exitCode } = await runProgram({
      command: PYTHON,
      args: [
        path.join(JAVA_FOLDER, '../python/kerberos_login.py'),
        `127.0.0.1:${server.port}`,
        ...authzid,
      ],
      env: { ...kdc.env, KRB5CCNAME: caches.get(user)! },
      timeoutMs: 90_000,
    });
    assert.equal(exitCode, 0, `${stderr}\n${server.log()}`);
    return stdout.trim();
  }

  for (const target of SASL_TARGETS) {
    test(`${target.name} gives Java clients and kazoo their ids (CVE-2026-100252)`, {
      skip: target.skip,
    }, async (t) => {
      const rules = 'RULE:[1:$1@$0](.*@\\QOTHER.TEST\\E)s/@.*/_other/ DEFAULT';
      const [whole, short] = await Promise.all([
        start(t, target),
        start(t, target, {
          properties: { ...SHORT_NAMES, 'security.auth_to_local': rules, superUser: 'hbase' },
        }),
      ]);
      const users = ['alice', 'hbase', 'carol', 'large'];
      const logins = [whole, short].flatMap((server) => users.map((user) => ({ server, user })));
      const foreign = { server: whole, user: 'alice', service: 'HTTP/127.0.0.1' };
      assert.deepEqual(await javaIds([...logins, foreign]), [
        ...['sasl:alice@OKAPI.TEST', 'sasl:hbase/h1@OKAPI.TEST', 'sasl:carol@OTHER.TEST'],
        'sasl:large@OKAPI.TEST',
        ...['sasl:alice', 'sasl:hbase super:', 'sasl:carol_other', 'sasl:large'],
        'AUTHFAILED',
      ]);
      assert.equal(await kazooId(whole, 'hbase'), 'sasl:hbase/h1@OKAPI.TEST');
      assert.equal(await kazooId(short, 'carol'), 'sasl:carol_other');
      assert.equal(await kazooId(short, 'large'), 'sasl:large');
      assert((await stat(caches.get('large')!)).size > 128_000, 'the service ticket is large, too');

      // No rule applies to carol, who asks to be alice.
      const asked = await kazooId(whole, 'carol', 'alice@OKAPI.TEST');
      assert.equal(asked, 'AUTHFAILED');
      if (target === APACHE) return;
      assert.match(whole.log(), /is for HTTP\/127.0.0.1@OKAPI.TEST, but this server is zookeeper/);
      assert.equal(whole.log().match(/no rule gives a client a short name/g)?.length, 1);
    });
  }

  test("Apache's KerberosName gives the short names of the unit tests", async () => {
    const { stdout, stderr } = await runProgram({
      command: 'java',
      args: [
        ...[...SMALL_JVM, `-Djava.security.krb5.conf=${kdc.krb5Conf}`, '-cp', javaClasspath()],
        path.join(JAVA_FOLDER, 'ShortNames.java'),
      ],
      input: NAME_RULE_CASES.map(([rules, principal]) => `${rules}\t${principal}`).join('\n'),
      timeoutMs: 90_000,
    });
    const names = stdout.split('\n');
    const found = NAME_RULE_CASES.map(([rules, name], index) => [
      rules,
      name,
      names[index] || null,
    ]);
    assert.deepEqual(found, NAME_RULE_CASES, stderr);
  });

  test('Okapi starts without the KDC, and follows a keytab through all four types', async (t) => {
    const keytab = kdc.file('rotated.keytab');
    await copyFile(serviceKeytab, keytab);
    await kdc.stop();
    const server = await start(t, OKAPI, { keytab, properties: SHORT_NAMES });
    await kdc.start();
    const logInAgain = (): Promise<string> =>
      kdc.kinit('alice', kdc.file('alice.keytab'), caches.get('alice'));
    for (const type of AES_TYPES) {
      await kdc.rotate(SERVICE, { keytab, enctypes: [type] });
      await kdc.admin(`setstr ${SERVICE} session_enctypes ${type}`);
      // The ticket in the cache has the previous key.
      assert.equal(await kazooId(server, 'hbase'), 'sasl:hbase');
      await logInAgain();
      assert.equal(await kazooId(server, 'alice'), 'sasl:alice');
      const tickets = await kdc.run('klist', ['-e', '-c', caches.get('alice')!]);
      assert.match(tickets, new RegExp(`${SERVICE}.*\\n.*${type}, ${type}`));
      assert.deepEqual(await javaIds([{ server, user: 'alice' }]), ['sasl:alice']);
    }
    const next = await kdc.rotate(SERVICE, { keytab: kdc.file('next.keytab') });
    assert.deepEqual(await javaIds([{ server, user: 'alice' }]), ['AUTHFAILED']);
    assert.match(server.log(), /needs key version 7 .* has version 3, 2; export the present keys/);
    await rename(next, keytab);
    await logInAgain();
    assert.equal(await kazooId(server, 'alice'), 'sasl:alice');
  });

  test('the doctor tells principal, key version, type, clock and a missing KDC apart', async () => {
    const principal = 'zookeeper/doctor';
    const keytab = await kdc.addPrincipal(principal);
    await mkdir(kdc.file('data'));
    const doctor = async ({ name = principal, file = keytab, prefix = [] as string[] } = {}) => {
      await writeFile(kdc.file('doctor.jaas'), keytabSection('Server', name, file));
      const lines = [
        ...[`dataDir=${kdc.file('data')}`, `clientPort=${await freePort()}`],
        ...['clientPortAddress=127.0.0.1', `java.security.krb5.conf=${kdc.krb5Conf}`],
        `java.security.auth.login.config=${kdc.file('doctor.jaas')}`,
      ];
      await writeFile(kdc.file('zoo.cfg'), lines.join('\n'));
      const [command, ...args] = [...prefix, process.execPath, OKAPI_MAIN, 'doctor', '--json'];
      const program = {
        command: command!,
        args: [...args, kdc.file('zoo.cfg')],
        timeoutMs: 90_000,
      };
      const { stdout, exitCode } = await runProgram(program);
      const findings = stdout.split('\n').filter((line) => line.includes('"topic":"Kerberos"'));
      return `${exitCode} ${findings.map((line) => JSON.parse(line).what).join('\n')}`;
    };
    const keytabOf = async (entries: Parameters<typeof encodeKeytab>[0]): Promise<string> => {
      await writeFile(kdc.file('made.keytab'), encodeKeytab(entries));
      return kdc.file('made.keytab');
    };
    assert.equal(await doctor(), '0 ');
    const unknown = {
      name: 'zookeeper/none',
      file: await keytabOf([keytabEntry('zookeeper/none')]),
    };
    assert.match(await doctor(unknown), /^0 cannot compare .* does not know the principal/);
    const file = await keytabOf(parseKeytab(await readFile(keytab)).slice(1));
    assert.match(await doctor({ file }), /^1 .* is encrypted with aes256-cts-hmac-sha1-96, but/);
    assert.match(await doctor({ prefix: ['faketime', '-f', '+1h'] }), /^1 .* s ahead of the KDC/);
    await kdc.rotate(principal, { keytab: kdc.file('elsewhere.keytab') });
    assert.match(await doctor(), /^1 .* \(version 2\) is not the KDC's key; export/);
    await kdc.stop();
    assert.match(
      await doctor(),
      /^0 cannot compare .* no KDC of the realm OKAPI.TEST is reachable/,
    );
  });
});

function keytabSection(section: string, principal: string, keytab: string): string {
  const options = `useKeyTab=true storeKey=true keyTab="${keytab}" principal="${principal}"`;
  return `${section} { ${KERBEROS_MODULE} useTicketCache=false ${options}; };`;
}
