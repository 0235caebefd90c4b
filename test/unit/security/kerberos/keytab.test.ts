import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KerberosError } from '../../../../security/kerberos/kerberos-error.ts';
import { MAX_KEYTAB_BYTES, parseKeytab, usableKeys } from '../../../../security/kerberos/keytab.ts';
import { formatPrincipal, parsePrincipal } from '../../../../security/kerberos/principal.ts';
import { encodeKeytab, keytabEntry, principalOf } from '../../../support/kerberos-tickets.ts';
import { mutateBytes } from '../../../support/mutate-bytes.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';

const ENTRIES = [
  keytabEntry('zk/a', { kvno: 2 }),
  keytabEntry('zk/a', { kvno: 300, type: 23 }),
  keytabEntry('zk/a', { kvno: 300, type: 19 }),
  keytabEntry('zk/a@OTHER.TEST'),
];

test('a keytab may have holes, entries without the long version, and zeros at its end', () => {
  const parts = [
    '0502',
    'fffffffd 000000',
    '00000019 0001 0001 52 0001 61 00000001 00000000 07 0011 0004 01020304',
    '0000001d 0001 0001 52 0001 61 00000001 00000000 08 0011 0004 01020304 00000000',
    '00000000 ffff',
  ];
  const entry = { principal: principalOf('a@R'), key: { type: 17, bytes: Buffer.of(1, 2, 3, 4) } };
  assert.deepEqual(parseKeytab(Buffer.from(parts.join('').replaceAll(' ', ''), 'hex')), [
    { ...entry, kvno: 7 },
    { ...entry, kvno: 8 },
  ]);
});

test('the usable keys of a principal are those of AES, the newest first', () => {
  const keys = usableKeys(parseKeytab(encodeKeytab(ENTRIES)), principalOf('zk/a'));
  assert.deepEqual(keys, [ENTRIES[2], ENTRIES[0]]);
});

test('keys in another letter case count only if the principal has none of its own', () => {
  const principal = principalOf('zk/a');
  const other = keytabEntry('ZK/A@okapi.test', { kvno: 9 });
  assert.deepEqual(usableKeys([other, ENTRIES[1]!], principal), [{ ...other, principal }]);
  assert.deepEqual(usableKeys([other, ENTRIES[0]!], principal), [ENTRIES[0]]);
});

test('a file that is no complete keytab is refused', () => {
  for (const [bytes, message] of [
    [Buffer.alloc(0), /is empty/],
    [Buffer.from(encodeKeytab(ENTRIES).toString('base64')), /does not begin with/],
    [encodeKeytab(ENTRIES).subarray(0, -1), /ends within an entry/],
    [Buffer.concat([Buffer.of(5, 2)], MAX_KEYTAB_BYTES + 1), /more than 1048576 bytes/],
  ] as const) {
    assert.throws(() => parseKeytab(bytes), { name: 'KerberosError', message });
  }
});

test('an altered keytab is read, or refused with a KerberosError', () => {
  const valid = encodeKeytab(ENTRIES);
  for (let seed = 0; seed < seedCount(2000, 20_000); seed++) {
    try {
      parseKeytab(mutateBytes(valid, new Random(seed)));
    } catch (error) {
      assert(error instanceof KerberosError, `seed ${seed}: ${error}`);
    }
  }
});

test('a principal is read from its text, whatever separators its parts have', () => {
  for (let seed = 0; seed < seedCount(500, 5000); seed++) {
    const random = new Random(seed);
    const part = (): string =>
      Array.from({ length: random.between(1, 3) }, () => random.pick([...'a/@\\é'])).join('');
    const principal = {
      components: Array.from({ length: random.between(1, 3) }, part),
      realm: part(),
    };
    assert.deepEqual(parsePrincipal(formatPrincipal(principal), null), principal, `seed ${seed}`);
  }
  for (const text of ['', 'a', 'a/@R', '/a@R', 'a@', 'a@R@S']) {
    assert.throws(() => parsePrincipal(text, null), KerberosError, text);
  }
});
