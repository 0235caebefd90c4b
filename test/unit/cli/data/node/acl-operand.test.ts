import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAcl } from '../../../../../cli/data/node/acl-operand.ts';
import { digestIds } from '../../../../../cli/ensemble/auth/infer-access.ts';
import { aclText } from '../../../../../cli/output/value-text.ts';
import { digestId } from '../../../../../client/digest-id.ts';
import { Random } from '../../../../support/random.ts';

test('an ACL is read as it is printed, also with commas and colons in ids', () => {
  const random = new Random(1);
  const ids = [
    { scheme: 'world', id: 'anyone' },
    { scheme: 'x509', id: 'CN=a:r,O=b' },
    { scheme: 'digest', id: digestId('bob', 'pw') },
    { scheme: 'ip', id: 'fd00::a/64' },
  ];
  for (let round = 0; round < 200; round++) {
    const entry = (_: unknown, at: number) => ({
      perms: 1 + ((round + at) % 31),
      id: random.pick(ids),
    });
    const acl = Array.from({ length: 1 + (round % 4) }, entry);
    assert.deepEqual(parseAcl(aclText(acl)), acl);
  }
  assert.deepEqual(parseAcl('auth'), [{ perms: 31, id: { scheme: 'auth', id: '' } }]);
});

test('an entry without valid permissions is refused', () => {
  for (const text of ['world:anyone', 'world:anyone:x', 'auth,', 'sasl:bob,sasl:ann:r', 'a:r']) {
    assert.throws(() => parseAcl(text), /is not scheme:id:permissions/, text);
  }
});

test('a digest id needs a hash, of any algorithm, and the error does not repeat a password', () => {
  const logins = Array.from({ length: 20 }, (_, at) => `bob:${at}`);
  for (const id of digestIds(logins)) assert.deepEqual(parseAcl(`digest:${id.id}:r`)[0]!.id, id);
  const cut = digestId('bob', 'pw').slice(0, -1);
  for (const id of ['bob:hush', 'bob', 'bob:x', `bob:${'hush'.repeat(8)}`, cut]) {
    assert.throws(
      () => parseAcl(`auth,digest:${id}:r`),
      /^(?!.*hush).*entry 2 .* no login.*openssl/,
    );
  }
});
