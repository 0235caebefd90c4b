/** Okapi's client and commands log in by Kerberos, with MIT's KDC. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { after, before, describe, type TestContext, test } from 'node:test';
import {
  connect,
  ErrorCode,
  type OkapiClient,
  Permission,
  type SaslKerberos,
} from '../../../client/index.ts';
import { KERBEROS_MODULE } from '../../../security/kerberos/login-options.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { AES_TYPES, Kdc, skipWithoutKdc } from '../../support/kdc.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { saslProperties } from '../../support/sasl-servers.ts';
import { APACHE, OKAPI, type Target } from '../../support/targets.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';

const SERVICE = 'zookeeper/localhost';

describe('logging in by Kerberos', { concurrency: 1, skip: skipWithoutKdc() }, () => {
  let kdc: Kdc;
  let other: Kdc;
  let alice: string;
  let serverKeytab: string;

  before(async () => {
    [kdc, other] = await Promise.all([Kdc.create(), Kdc.create('OTHER.TEST')]);
    await kdc.trust(other);
    alice = await kdc.addPrincipal('alice');
    serverKeytab = await kdc.addPrincipal(SERVICE);
    await kdc.addPrincipal('other/localhost');
    const section = (name: string, principal: string, keytab: string): string =>
      `${name} { ${KERBEROS_MODULE} useKeyTab=true storeKey=true keyTab="${keytab}" principal="${principal}"; };\n`;
    await writeFile(
      kdc.file('jaas'),
      section('Server', SERVICE, serverKeytab) + section('Client', 'alice', alice),
    );
  });
  after(() => Promise.all([kdc?.close(), other?.close()]));

  /** Starts a server, and returns its port. */
  async function start(t: TestContext, target: Target): Promise<number> {
    const properties = {
      ...saslProperties(kdc.file('jaas'), {}),
      'java.security.krb5.conf': kdc.krb5Conf,
    };
    return (await target.start(t, { properties })).port;
  }

  function open(
    servers: string,
    options: Partial<SaslKerberos>,
    connectTimeoutMs = 30_000,
  ): Promise<OkapiClient> {
    const sasl = { mechanism: 'GSSAPI', krb5Conf: kdc.krb5Conf, ...options } as const;
    return connect({ servers, sasl, retry: false, connectTimeoutMs });
  }

  async function userOf(client: OkapiClient): Promise<string | null | undefined> {
    return (await client.whoAmI()).find(({ authScheme }) => authScheme === 'sasl')?.user;
  }

  async function loggedIn(servers: string, options: Partial<SaslKerberos>) {
    const client = await open(servers, options);
    return userOf(client).finally(() => client.close());
  }

  for (const target of [OKAPI, APACHE]) {
    const skip = target === APACHE && skipWithoutApache();
    test(`the client and the commands log in at ${target.name}`, { skip }, async (t) => {
      const port = await start(t, target);
      const servers = `localhost:${port}`;
      for (const [at, type] of AES_TYPES.entries()) {
        const name = `user${at}-${port}`;
        const keytab = await kdc.addPrincipal(name, { enctypes: [type] });
        assert.equal(await loggedIn(servers, { keytab }), `${name}@OKAPI.TEST`);
      }
      await mkdir(kdc.file('caches'), { recursive: true });
      const ticketCache = await kdc.kinit('alice', alice, `DIR:${kdc.file('caches')}`);
      assert.equal(await loggedIn(servers, { ticketCache }), 'alice@OKAPI.TEST');
      // The KDC knows this address by its canonical name.
      assert.equal(await loggedIn(`127.0.0.1:${port}`, { keytab: alice }), 'alice@OKAPI.TEST');
      const keytab = await other.addPrincipal(`carol${port}`);
      assert.equal(await loggedIn(servers, { keytab }), `carol${port}@OTHER.TEST`);

      const client = await open(servers, { keytab: alice });
      const acl = [{ perms: Permission.ALL, id: { scheme: 'sasl', id: 'alice@OKAPI.TEST' } }];
      await client.create('/alice', 'private', { acl });
      await client.close();
      await kdc.kinit('alice', alice);
      const get = (args: readonly string[], env = {}) =>
        runOkapi(['get', '/alice', '--server', servers, ...args], { env: { ...kdc.env, ...env } });
      const jaas = `-Djava.security.auth.login.config=${kdc.file('jaas')}`;
      for (const args of [['--auth', 'kerberos'], ['--keytab', alice], [jaas]]) {
        const { stdout, stderr } = await get(args);
        assert.deepEqual([stdout, stderr], ['private', '']);
      }
      assert.match((await get([])).stderr, /not permitted/);
      const refused = await get([jaas, '-Dzookeeper.sasl.client.username=other']);
      assert.match(refused.stderr, /rejected the ticket of alice@OKAPI.TEST for other\/localhost/);
      const keyring = await get(['--auth', 'kerberos'], { KRB5CCNAME: 'KEYRING:persistent:1' });
      assert.match(keyring.stderr, /cannot log in at .*export KRB5CCNAME=FILE:/);
    });
  }

  test('the error has the cause of a failed login', async (t) => {
    const servers = `localhost:${await start(t, OKAPI)}`;
    const stale = await kdc.addPrincipal('stale');
    await kdc.rotate('stale', { keytab: kdc.file('new.keytab') });
    const gone = await kdc.addPrincipal('gone');
    await kdc.admin('delprinc -force gone');
    const camellia = await kdc.addPrincipal('camellia', { enctypes: ['camellia128-cts-cmac'] });
    const cases: readonly (readonly [Partial<SaslKerberos>, RegExp])[] = [
      [{ keytab: stale }, /\(version 2\) is not the KDC's key/],
      [{ keytab: gone }, /does not know the principal gone@OKAPI.TEST/],
      [{ keytab: camellia }, /camellia128-cts-cmac, and only AES is supported/],
      [{ keytab: alice, principal: 'bob' }, /no key of bob@OKAPI.TEST, only of alice@/],
      [{ keytab: alice, serverPrincipal: 'zk/_HOST' }, /does not know the service zk\/localhost@/],
      [{ keytab: alice, serverPrincipal: 'zk/a@NONE' }, /knows no way to the realm of zk\/a@NONE/],
      [{ keytab: alice, krb5Conf: kdc.file('none') }, /none: it does not exist/],
      [{ keytab: kdc.krb5Conf }, /does not begin with the bytes 05 02/],
      [{ ticketCache: kdc.file('none') }, /it does not exist; run kinit/],
      [{ ticketCache: await kdc.kinit('alice', alice), principal: 'bob' }, /run kinit bob@/],
    ];
    for (const [options, cause] of cases) {
      const error = await open(servers, options).then(
        (client) => client.close(),
        (it) => it,
      );
      assert.equal(error?.code, ErrorCode.AUTHFAILED, `${cause}`);
      assert.match(error.cause, cause);
    }
  });

  test('a KDC that does not reply is named in the error', async (t) => {
    const silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
    t.after(() => silent.close());
    await once(silent, 'listening');
    const krb5Conf = kdc.file('silent.conf');
    const { port } = silent.address() as AddressInfo;
    await writeFile(krb5Conf, `[realms]\nOKAPI.TEST = {\nkdc = 127.0.0.1:${port}\n}\n`);
    const error = await open(`localhost:${port}`, { keytab: alice, krb5Conf }, 1000).catch(
      (it) => it,
    );
    assert.equal(error.code, ErrorCode.CONNECTIONLOSS);
    assert.match(error.cause, /the KDC has not replied within 500 ms/);
  });

  test('a session survives an outage of the KDC, and a new key of the server', async (t) => {
    const proxy = await TcpProxy.start({ port: await start(t, OKAPI) });
    t.after(() => proxy.stop());
    const client = await open(`localhost:${proxy.port}`, { keytab: alice });
    t.after(() => client.close());
    const reconnect = async (): Promise<void> => {
      const lost = new Promise((resolve) => client.onState(resolve));
      proxy.cut();
      await lost;
      await client.whenConnected();
      assert.equal(await userOf(client), 'alice@OKAPI.TEST');
    };
    await kdc.stop();
    await reconnect();
    await kdc.start();
    await kdc.rotate(SERVICE);
    await kdc.removeOldKeys(SERVICE, serverKeytab);
    // The server reads the keytab for this ticket.
    await loggedIn(`localhost:${proxy.port}`, { keytab: alice });
    const failures: string[] = [];
    client.onConnectFailure((reason) => failures.push(reason));
    await reconnect();
    assert.match(failures[0]!, /rejected the ticket/);
  });
});
