import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../../config/config.ts';
import { withSaslUsers } from '../../../../config/sasl/sasl-users.ts';
import { compareSettings, sharedSettingsOf } from '../../../../config/shared-settings.ts';
import { KERBEROS_MODULE } from '../../../../security/kerberos/login-options.ts';
import { SaslPrincipals } from '../../../../server/clients/auth/sasl-principals.ts';
import { encodeKeytab, keytabEntry, principalOf } from '../../../support/kerberos-tickets.ts';
import { filesOf } from '../sasl-files.ts';

const PRINCIPAL = 'principal="zookeeper/zk1@OKAPI.TEST"';
const KEYTAB = 'useKeyTab=true storeKey=true useTicketCache=false keyTab="/zk.keytab"';
const ENTRIES = [keytabEntry('zookeeper/zk1'), keytabEntry('zk')];
const NO_HOST = 'kerberos.removeHostFromPrincipal=true';
const NO_REALM = 'kerberos.removeRealmFromPrincipal=true';

type Setup = {
  /** Class, flag and options of the section Server. */
  readonly module?: string;
  readonly lines?: readonly string[];
  readonly properties?: Readonly<Record<string, string>>;
  readonly files?: Parameters<typeof filesOf>[0];
};

async function load(setup: Setup = {}) {
  const { module = `${KERBEROS_MODULE} ${KEYTAB} ${PRINCIPAL}`, lines = [] } = setup;
  const provider = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
  const properties = { 'java.security.auth.login.config': '/jaas.conf', ...setup.properties };
  const parsed = parseConfig(['dataDir=/d', 'clientPort=2181', provider, ...lines].join('\n'), {
    file: 'zoo.cfg',
    systemProperties: new Map(Object.entries(properties)),
  });
  const files = filesOf({
    '/jaas.conf': `Server { ${module}; };`,
    '/zk.keytab': encodeKeytab(ENTRIES),
    '/etc/krb5.conf': 'includedir /etc/krb5.d\n[libdefaults]\nclockskew = 60',
    '/etc/krb5.d/realm': '[libdefaults]\ndefault_realm = OKAPI.TEST',
    ...setup.files,
  });
  const { config, warnings } = await withSaslUsers(parsed, files);
  return { ...config.sasl, warnings: warnings.map(({ message }) => message) };
}

const withOptions = (options: string): Setup => ({ module: `${KERBEROS_MODULE} ${options}` });

test('the files of a Hadoop installation are accepted without a warning', async () => {
  const dead = ['jaasLoginRenew=3600000', 'requireClientAuthScheme=sasl', 'kinit=/bin/kinit'];
  const ibm = 'com.ibm.security.auth.module.Krb5LoginModule required credsType=both';
  for (const setup of [
    { lines: [NO_HOST, NO_REALM, ...dead, 'quorum.auth.server.loginContext=QuorumServer'] },
    withOptions(`${KEYTAB} principal="zookeeper/zk1"`),
    { module: `${ibm} useKeytab="file:///zk.keytab" ${PRINCIPAL}` },
  ]) {
    const { kerberos, users, warnings } = await load(setup);
    assert.deepEqual([users, warnings], [null, []]);
    const { conf, ...login } = kerberos!;
    assert.deepEqual(login, {
      principal: principalOf('zookeeper/zk1'),
      path: '/zk.keytab',
      entries: ENTRIES,
    });
    assert.deepEqual([conf.defaultRealm, conf.clockSkewMs], ['OKAPI.TEST', 60_000]);
  }
  assert.equal((await load(withOptions(`${KEYTAB} principal="*"`))).kerberos!.principal, null);
});

test("Java's properties name another krb5.conf, realm and KDCs", async () => {
  const files = { '/k': '[libdefaults]\ndefault_realm = A' };
  const named = { 'java.security.krb5.conf': '/k' };
  assert.equal((await load({ files, properties: named })).kerberos!.conf.defaultRealm, 'A');
  const realm = {
    'java.security.krb5.realm': 'B',
    'java.security.krb5.kdc': 'a:88:10.0.0.1:[::1]:9',
  };
  const { kerberos, krb5 } = await load({ files, properties: { ...named, ...realm } });
  assert.deepEqual(
    [kerberos!.conf.defaultRealm, krb5.kdcs],
    ['B', ['a:88', '10.0.0.1', '[::1]:9']],
  );
});

test('a section that cannot be honoured prevents the start, with cause and remedy', async () => {
  const keytab = (content: Buffer | Error): Setup => ({ files: { '/zk.keytab': content } });
  const noRealm = { '/etc/krb5.conf': '' };
  const cases: readonly (readonly [Setup, RegExp])[] = [
    [
      withOptions(`useKeyTab=true keyTab="/no" ${PRINCIPAL}`),
      /keytab \/no: it does not exist; put/,
    ],
    [keytab(new Error('EACCES')), /EACCES; make the file readable for the user of the server/],
    [keytab(Buffer.from('text')), /does not begin with .*; export the keys again/],
    [
      keytab(encodeKeytab([keytabEntry('zookeeper/zk2')])),
      /no key of zookeeper\/zk1@OKAPI.TEST, only keys of zookeeper\/zk2@OKAPI.TEST; correct/,
    ],
    [keytab(encodeKeytab([keytabEntry('zookeeper/zk1', { type: 23 })])), /RC4.*; enable AES/],
    [withOptions(`${KEYTAB} principal="zookeeper/_HOST"`), /_HOST is not replaced/],
    [withOptions(`${KEYTAB} principal="zk"`), /no single host; use a principal of the form/],
    [withOptions(`useTicketCache=true ${PRINCIPAL}`), /needs a keytab; write useKeyTab=true/],
    [withOptions(`${KEYTAB} principal="\${zk}"`), /property of Java/],
    [{ ...withOptions(`${KEYTAB} principal="a/b"`), files: noRealm }, /no default realm is known/],
    [{ lines: ['requireKerberosConfig=true'], files: noRealm }, /no default realm is known; name/],
    [{ properties: { 'java.security.krb5.conf': '/no' } }, /cannot read \/no: it does not exist/],
    [{ files: { '/etc/krb5.conf': '[libdefaults]\nx' } }, /^\/etc\/krb5.conf:2: the line has no =/],
    [
      { files: { '/etc/krb5.conf': '[libdefaults]\npermitted_enctypes = aes128-cts' } },
      /aes256-cts-hmac-sha1-96; add an AES type of them to permitted_enctypes/,
    ],
    [{ lines: ['security.auth_to_local=RULE:[1:$1]/L'] }, /^zoo.cfg:4: .* unusable rule: "\/L"/],
  ];
  for (const [setup, message] of cases) {
    await assert.rejects(load(setup), { name: 'ConfigError', message });
    const lines = [...(setup.lines ?? []), 'sasl.ignoreUnusableConfig=true'];
    const { kerberos, warnings } = await load({ ...setup, lines });
    assert.equal(kerberos, null);
    assert.match(warnings.join(), /Until then, no client can authenticate by SASL/);
  }
});

test('settings that do not give the short names that they ask for get a warning', async () => {
  const properties = { 'java.security.krb5.realm': 'B' };
  const { warnings } = await load({ lines: [NO_REALM], properties });
  assert.match(warnings.join(), /no rule .* user@OKAPI.TEST \(the default realm is B\)/);
  const upper = await load({ lines: ['kerberos.removeHostFromPrincipal=True'] });
  assert.equal(upper.names.removesHost, false);
  assert.match(upper.warnings.join(), /=True counts as false, as in Apache ZooKeeper/);
});

test('members report rules that differ in more than the blanks between them', () => {
  const settingsOf = (rules: string) => {
    const text = `dataDir=/d\nclientPort=2181\nsecurity.auth_to_local=${rules}`;
    return sharedSettingsOf(parseConfig(text, { file: 'f', systemProperties: new Map() }).config);
  };
  const differences = (rules: string): readonly string[] =>
    compareSettings(settingsOf(rules), settingsOf('RULE:[1:$1] DEFAULT')).map(({ key }) => key);
  assert.deepEqual(differences('RULE:[1:$1]DEFAULT'), []);
  assert.deepEqual(differences('RULE:[1:$0] DEFAULT'), ['security.auth_to_local']);
});

test('the id of a principal has host and realm unless the settings remove them', async () => {
  for (const [lines, id] of [
    [[], 'hbase/h1@OKAPI.TEST'],
    [[NO_HOST], 'hbase@OKAPI.TEST'],
    [[NO_REALM], 'hbase/h1'],
    [[NO_HOST, NO_REALM], 'hbase'],
  ] as const) {
    const { names, kerberos } = await load({ lines });
    const logged: object[] = [];
    const principals = new SaslPrincipals(names, kerberos!.conf.defaultRealm, {
      warn: (it) => logged.push(it),
    });
    const idOf = (name: string): string => principals.idOf(principalOf(name), 0);
    assert.equal(idOf('hbase/h1'), id);
    // Without a rule, nothing is removed.
    for (const _ of [1, 2]) assert.equal(idOf('super/h1@B'), 'super/h1@B');
    assert.deepEqual(logged, [
      { cause: 'rule', principal: 'super/h1@B', defaultRealm: 'OKAPI.TEST' },
    ]);
    for (const name of ['a/b/c', 'hbase\\/h1', 'a\\@B', 'a\n']) {
      assert.throws(() => idOf(name), { refusal: 'principal' }, name);
    }
  }
});
