import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ACL, Id } from '../../../../../protocol/generated/data.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import { AccessControl } from '../../../../../server/clients/auth/access-control.ts';
import { DigestProvider } from '../../../../../server/clients/auth/digest-provider.ts';
import { explainAccess, explainCheck } from '../../../../../server/clients/auth/explain-access.ts';
import { IpProvider } from '../../../../../server/clients/auth/ip-provider.ts';
import { SaslProvider } from '../../../../../server/clients/auth/sasl-provider.ts';
import { X509Provider } from '../../../../../server/clients/auth/x509-provider.ts';
import { onPath } from '../../../../support/vectors/requests.ts';
import { ReadFixture } from '../request/read/read-fixture.ts';

function accessControl(skipAcl = false): AccessControl {
  return new AccessControl({ skipAcl }, [
    new IpProvider(),
    new DigestProvider({ superDigest: 'root:hash', algorithm: 'SHA1' }),
    new SaslProvider('anybody'),
    new X509Provider('CN=admin'),
  ]);
}

function id(text: string): Id {
  const [scheme = '', ...rest] = text.split(':');
  return { scheme, id: rest.join(':') };
}

const readers = (texts: readonly string[]): ACL[] =>
  texts.map((text) => ({ perms: Permission.READ, id: id(text) }));

const networks = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => `ip:10.9.${index >> 8}.${index & 255}`);

const CASES: readonly (readonly [acl: string[], ids: string[], expected: string])[] = [
  [['ip:10.0.0.0/8'], ['ip:10.1.2.3'], 'true entry 10.0.0.0/8'],
  [['ip:10.0.0.0/8'], ['ip:11.1.2.3'], 'false noEntry'],
  [[...networks(1000), 'sasl:bob', 'sasl:eve'], ['sasl:bob'], 'true entry bob'],
  [[...networks(3000), 'sasl:bob'], ['sasl:bob'], 'true laterEntry'],
  [['sasl:anybody'], ['sasl:bob'], 'true entry anybody letAnySaslUserDoX'],
  [['sasl:bob'], ['sasl:super'], 'true saslSuper bob'],
  [['ip:1.1.1.1'], ['sasl:super'], 'false noEntry'],
  [['digest:al:a'], ['digest:al:b'], 'false otherPassword al'],
  // No operation would confirm the password.
  [['digest:al:a', 'world:anyone'], ['digest:al:a'], 'true entry anyone'],
  [[], [], 'true emptyAcl'],
  [['sasl:x'], ['sasl:bob', 'super:', 'digest:al:a'], 'true setting superUser'],
  [
    ['sasl:x'],
    ['sasl:bob', 'super:', 'digest:root:hash'],
    'true setting DigestAuthenticationProvider.superDigest',
  ],
  [
    ['sasl:x'],
    ['super:CN=admin', 'x509:CN=admin'],
    'true setting X509AuthenticationProvider.superUser',
  ],
];

for (const [acl, ids, expected] of CASES) {
  test(`an ACL that ends with [${acl.slice(-2)}] gives [${ids}]: ${expected}`, () => {
    const verdict = explainCheck(accessControl(), readers(acl), Permission.READ, ids.map(id));
    const { granted, cause, entry, setting } = verdict;
    assert.equal([`${granted}`, cause, entry?.id, setting].filter(Boolean).join(' '), expected);
  });
}

test('skipACL is named as the setting that grants', () => {
  const verdict = explainCheck(accessControl(true), readers(['sasl:x']), Permission.WRITE, []);
  assert.deepEqual(verdict, { granted: true, cause: 'setting', setting: 'skipACL' });
});

test('the report on an unreadable ACL is the same whether or not the ACL names the user', () => {
  const reportOn = (acl: string[]) =>
    explainAccess(
      accessControl(),
      { find: () => 0, acl: () => readers(acl) },
      { path: '/a', ids: [id('digest:al:wrong')], showsAllAcls: false },
    );
  assert.deepEqual(reportOn(['digest:al:right']), reportOn(['sasl:bob', 'ip:10.0.0.1']));
});

test('the report on a very long ACL with long ids is small', () => {
  const acl = readers(['world:anyone', ...networks(5000).map((text) => text.repeat(100))]);
  const question = { path: '/a/b', ids: [], showsAllAcls: false };
  const report = explainAccess(accessControl(), { find: () => 0, acl: () => acl }, question);
  assert.equal(report.acls[0]?.entryCount, 5001);
  assert.ok(JSON.stringify(report).length < 100_000);
});

test('the operation refuses invalid paths', () => {
  for (const path of ['', 'a', '/a/', '/a/../b', '/a\0', `/${'a'.repeat(9000)}`]) {
    const { verdict } = new ReadFixture().answer(onPath(OpCode.explainAccess, path));
    assert.equal(verdict, 'BADARGUMENTS', path);
  }
});
