import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigError, parseConfig } from '../../../../config/config.ts';
import type { PeerSaslConfig, SaslConfig } from '../../../../config/config-type.ts';
import { reloadPasswords } from '../../../../config/sasl/reload-passwords.ts';
import { withSaslUsers } from '../../../../config/sasl/sasl-users.ts';
import { filesOf } from '../sasl-files.ts';

const PROVIDER = 'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
const REQUIRED = 'sessionRequireClientSASLAuth=true';
const IGNORE = 'sasl.ignoreUnusableConfig=true';
const DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const KERBEROS = 'com.sun.security.auth.module.Krb5LoginModule required keyTab="/k"';

/** Reads a configuration whose JAAS file is `/jaas.conf`; `jaas` is null if there is none. */
async function load(
  jaas: string | Buffer | null,
  { lines = [PROVIDER], file = '/jaas.conf' } = {},
): Promise<{
  readonly sasl: SaslConfig;
  readonly peers: PeerSaslConfig | null;
  readonly warnings: readonly string[];
}> {
  const parsed = parseConfig(['dataDir=/data', 'clientPort=2181', ...lines].join('\n'), {
    file: 'zoo.cfg',
    systemProperties: new Map([['java.security.auth.login.config', file]]),
  });
  const { config, warnings } = await withSaslUsers(
    parsed,
    filesOf(jaas === null ? {} : { '/jaas.conf': jaas }),
  );
  const peers = config.ensemble?.sasl ?? null;
  return { sasl: config.sasl, peers, warnings: warnings.map(({ message }) => message) };
}

test('withSaslUsers returns the users of the section', async () => {
  const jaas = `Client { ${KERBEROS}; };\r\nServer { ${DIGEST} user_super="1" user_bob="é"; };`;
  const users = { super: '1', bob: 'é' };
  for (const text of [jaas, `\ufeff${jaas}`, Buffer.from(`\ufeff${jaas}`, 'utf16le')]) {
    const { sasl, warnings } = await load(text);
    assert.deepEqual([Object.fromEntries(sasl.users!), warnings], [users, []]);
  }
  for (const file of ['=/jaas.conf', 'file:/jaas.conf', 'file:///jaas.conf']) {
    assert.deepEqual(Object.fromEntries((await load(jaas, { file })).sasl.users!), users);
  }
  const lines = [PROVIDER, 'sasl.serverconfig=Zoo', 'SASLAuthenticationProvider.superPassword=2'];
  const other = `Zoo { ${DIGEST} user_super="1"; ${DIGEST} user_bob="3"; };`;
  const { users: others } = (await load(other, { lines })).sasl;
  assert.deepEqual(Object.fromEntries(others!), { super: '2', bob: '3' });
});

test('withSaslUsers returns no users when the section is missing and clients need none', async () => {
  assert.deepEqual(
    await load(`QuorumServer { ${DIGEST} user_a="1"; };`).then((it) => it.sasl.users),
    null,
  );
});

test('withSaslUsers warns of users that are of no use', async () => {
  const { warnings } = await load(`Server { ${DIGEST}; };`, { lines: [] });
  assert.deepEqual(warnings, [
    '-Djava.security.auth.login.config: ACLs with the scheme sasl are invalid, as in Apache ' +
      `ZooKeeper; add ${PROVIDER}`,
    '/jaas.conf: the section Server has no users, so that nobody can authenticate; add ' +
      'user_bob="password"',
  ]);
});

test('withSaslUsers returns the users of the servers', async () => {
  const lines = [
    'server.1=a:2888:3888',
    'server.2=b:2888:3888',
    'initLimit=5',
    'syncLimit=2',
  ].concat(
    ['enableSasl', 'serverRequireSasl', 'learnerRequireSasl'].map((it) => `quorum.auth.${it}=true`),
  );
  const server = `QuorumServer { ${DIGEST} user_zk="1"; };`;
  const learner = `QuorumLearner { ${DIGEST} username="zk" password="1"; };`;
  const { peers } = await load(server + learner, { lines });
  assert.deepEqual(
    [Object.fromEntries(peers!.users), peers!.own],
    [{ zk: '1' }, { user: 'zk', password: '1' }],
  );
  for (const [jaas, message] of [
    [server, /^\/jaas.conf: there is no section QuorumLearner, and servers could not auth/],
    [learner, /^\/jaas.conf: there is no section QuorumServer, and servers could not authen/],
    [
      `${server}QuorumLearner { ${KERBEROS}; };`,
      /Kerberos in the section QuorumLearner: it has no principal/,
    ],
  ] as const) {
    await assert.rejects(load(jaas, { lines }), { name: 'ConfigError', message });
  }
});

test('withSaslUsers disables SASL if the file is not usable and a setting permits that', async () => {
  const cases: readonly [jaas: string | null, warning: RegExp][] = [
    [
      null,
      /^-Djava\S+: cannot read \/jaas.conf: .* Until then, no client can authenticate by SASL$/,
    ],
    [`Server {\n ${DIGEST} user_a="secret" };`, /^\/jaas.conf:2: an option or ; is expected here;/],
    ['Server { org.example.Ldap required; };', /cannot run the Java class org.example.Ldap; add/],
    [
      `Server { ${KERBEROS}; };`,
      /^\/jaas.conf:1: cannot use Kerberos in the section Server: .* Until then/,
    ],
    [`Server { ${DIGEST} user_a="\${secret}"; };`, /^\/jaas.conf:1: the value of user_a has a pro/],
  ];
  for (const [jaas, expected] of cases) {
    await assert.rejects(load(jaas), ConfigError);
    const { sasl, warnings } = await load(jaas, { lines: [PROVIDER, IGNORE] });
    assert.deepEqual([sasl.users, sasl.kerberos], [null, null]);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, expected);
  }
});

test('withSaslUsers disables SASL between servers that need none', async () => {
  const lines = ['server.1=a:2888:3888', 'server.2=b:2888:3888', 'initLimit=5', 'syncLimit=2'];
  const jaas = `Server { ${DIGEST} user_a="1"; };`;
  const { sasl, peers, warnings } = await load(jaas, {
    lines: [PROVIDER, ...lines, 'quorum.auth.enableSasl=true'],
  });
  assert.deepEqual([sasl.users!.size, peers!.users.size, warnings.length], [1, 0, 1]);
  assert.match(warnings[0]!, /no section QuorumServer, .* servers cannot authenticate by SASL$/);
});

test('withSaslUsers reports why a file is not usable, without its passwords', async () => {
  const cases: readonly [jaas: string | null, message: RegExp][] = [
    [null, /^-Djava\S+: cannot read \/jaas.conf: it does not exist; java\S+ must name the file/],
    [`Server {\n ${DIGEST} user_a="secret" };`, /^\/jaas.conf:2: an option or ; is expected here;/],
    [
      `\nServer { ${KERBEROS}; };`,
      /^\/jaas.conf:2: cannot use Kerberos in the section Server: it has no principal; add/,
    ],
    [`Server { ${DIGEST} user_a="\${secret}"; };`, /^\/jaas.conf:1: the value of user_a has a pro/],
    [`Client { ${DIGEST} user_a="secret"; };`, /^\/jaas.conf: there is no section Server, and no/],
  ];
  for (const [jaas, expected] of cases) {
    await assert.rejects(load(jaas, { lines: [PROVIDER, REQUIRED, IGNORE] }), (error: Error) => {
      assert(error instanceof ConfigError);
      assert.match(error.message, expected);
      assert.doesNotMatch(error.message, /secret/);
      return true;
    });
  }
});

test('withSaslUsers reports a missing section if a setting asks for it', async () => {
  const jaas = `server { ${DIGEST} user_a="1"; };`;
  assert.deepEqual((await load(jaas, { lines: [] })).warnings, []);
  assert.match((await load(jaas)).warnings.join(), /there is no section Server/);
  await assert.rejects(load(jaas, { lines: ['sasl.serverconfig=Zoo'] }), /there is no section Zoo/);
  await assert.rejects(load(null), /To start without SASL, set sasl.ignoreUnusableConfig=true$/);
});

test('reloadPasswords accepts no part of a file that lacks the whole section', async () => {
  const jaas = `Client { ${DIGEST}; };\nServer { ${DIGEST} user_super="secret" user_b="2"; };`;
  const lines = [PROVIDER, 'SASLAuthenticationProvider.superPassword=3'];
  const { sasl } = await load(jaas, { lines });
  const usersIn = (text: string) => reloadPasswords(text, { sasl, ensemble: null }).clients!;
  assert.deepEqual(Object.fromEntries(usersIn(jaas)), { super: '3', b: '2' });
  for (let length = 0; length < jaas.length; length++) {
    const reload = () => usersIn(jaas.slice(0, length));
    assert.throws(reload, (error: Error) => !error.message.includes('secret'));
  }
  assert.throws(() => usersIn(`Server { ${KERBEROS}; };`), /needs a restart/);
  assert.equal(usersIn(`Server { ${DIGEST}; };`).size, 0);
});
