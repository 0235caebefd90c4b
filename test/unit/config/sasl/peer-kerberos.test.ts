import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../../config/config.ts';
import { warningsOfMember } from '../../../../config/myid.ts';
import { withSaslUsers } from '../../../../config/sasl/sasl-users.ts';
import { KERBEROS_MODULE } from '../../../../security/kerberos/login-options.ts';
import { encodeKeytab, keytabEntry, principalOf } from '../../../support/kerberos-tickets.ts';
import { filesOf } from '../sasl-files.ts';

const PER_HOST = 'quorum.auth.kerberos.servicePrincipal=zk/_HOST';
const withKeytab = (name: string): string => `useKeyTab=true keyTab="/k" principal="${name}"`;

async function load({
  server = withKeytab('zk/one'),
  learner = withKeytab('zk/one'),
  lines = [PER_HOST],
  myid = '1',
}) {
  const text = [
    ...['dataDir=/d', 'clientPort=2181', 'initLimit=5', 'syncLimit=5'],
    ...['one', 'two', 'three'].map((host, at) => `server.${at + 1}=${host}:2888:3888`),
    ...['enable', 'learnerRequire', 'serverRequire'].map((it) => `quorum.auth.${it}Sasl=true`),
    ...lines,
  ].join('\n');
  const systemProperties = new Map([['java.security.auth.login.config', '/jaas']]);
  const parsed = parseConfig(text, { file: 'zoo.cfg', systemProperties });
  const files = filesOf({
    '/jaas': `QuorumServer { ${KERBEROS_MODULE} ${server}; };
      QuorumLearner { ${KERBEROS_MODULE} ${learner}; };`,
    '/k': encodeKeytab(['zk/one', 'learner/one', 'zk'].map((name) => keytabEntry(name))),
    '/etc/krb5.conf': '[libdefaults]\ndefault_realm = OKAPI.TEST',
  });
  const { config, warnings } = await withSaslUsers(parsed, files);
  const all = [...warnings, ...warningsOfMember(withMyid(config, myid), myid)];
  return { ...config.ensemble!.sasl!.kerberos!, warnings: all.map((it) => it.message).join() };
}

test("a member admits the services and the realm of its own principals, and the settings'", async () => {
  const { admission, warnings } = await load({
    learner: withKeytab('learner/one'),
    lines: [
      PER_HOST,
      'quorum.auth.kerberos.trustedRealms=A, B',
      'quorum.auth.kerberos.trustedPrincipals=zk,x/y@C',
    ],
  });
  assert.equal(warnings, '');
  assert.deepEqual(admission, {
    serviceNames: ['zk', 'learner'],
    realms: ['OKAPI.TEST', 'A', 'B'],
    own: principalOf('learner/one'),
    trusted: ['zk', 'x/y@C'].map(principalOf),
  });
});

test('a member can log in by a ticket cache', async () => {
  const { learner } = await load({ learner: 'useTicketCache=true ticketCache="/c"' });
  assert.deepEqual([learner?.usesKeytab, learner?.ticketCache], [false, '/c']);
});

test('a member warns of what the others will refuse', async () => {
  assert.match(
    (await load({ lines: [] })).warnings,
    /ask for zkquorum\/localhost, but this server is zk\/one@/,
  );
  const learner = withKeytab('zk');
  assert.match((await load({ learner })).warnings, /will refuse this server: .*trustedPrincipals/);
  const lines = [PER_HOST, 'quorum.auth.kerberos.trustedPrincipals=zk'];
  assert.equal((await load({ learner, lines })).warnings, '');
});

test('a member warns of the principal of another one, unless all share it', async () => {
  const { warnings } = await load({ myid: '3' });
  assert.match(warnings, /^\/jaas: zk\/one is the principal of server 1, but this is server 3/);
  const lines = ['quorum.auth.kerberos.servicePrincipal=zk/one'];
  assert.equal((await load({ myid: '3', lines })).warnings, '');
});

test('a member does not start with sections or principals that it cannot use', async () => {
  for (const [setup, message] of [
    [{ server: withKeytab('zk/_HOST') }, /section QuorumServer: .*_HOST is not replaced/],
    [{ learner: withKeytab('zk/two') }, /section QuorumLearner: the keytab \/k has no key of/],
    [{ learner: withKeytab('*') }, /name one principal/],
    [{ learner: 'principal="zk/one"' }, /section QuorumLearner: a server needs a keytab/],
    [{ lines: ['quorum.auth.kerberos.trustedPrincipals=a@'] }, /trustedPrincipals: .*empty part/],
  ] as [Parameters<typeof load>[0], RegExp][]) {
    await assert.rejects(load(setup), { name: 'ConfigError', message });
  }
});
