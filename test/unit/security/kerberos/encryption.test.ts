import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  checksum,
  decrypt,
  decryptCts,
  encrypt,
  encryptCts,
  nFold,
  randomKey,
} from '../../../../security/kerberos/encryption.ts';
import { ENCRYPTION_TYPES } from '../../../../security/kerberos/encryption-types.ts';
import { Random } from '../../../support/random.ts';
import { inRepository } from '../../../support/repository.ts';

type Vector = { readonly type: number; readonly usage: number; readonly key: string };

/** Types 19 and 20: RFC 8009, appendix A. Types 17 and 18: the known answers of MIT Kerberos. */
const VECTORS: {
  readonly encryption: readonly (Vector & { readonly plain: string; readonly cipher: string })[];
  readonly checksums: readonly (Vector & { readonly data: string; readonly checksum: string })[];
} = JSON.parse(readFileSync(inRepository('test/support/vectors/kerberos/ciphers.json'), 'utf8'));

const hex = (text: string): Buffer => Buffer.from(text, 'hex');

test('n-fold gives the values of RFC 3961, appendix A.1', () => {
  for (const [input, folded] of [
    ['012345', 'be072631276b1955'],
    ['password', '78a07b6caf85fa'],
    ['Rough Consensus, and Running Code', 'bb6ed30870b7f0e0'],
    ['password', '59e4a8ca7c0385c3c37b3f6d2000247cb6e6bd5b3e'],
    ['MASSACHVSETTS INSTITVTE OF TECHNOLOGY', 'db3b0d8f0b061e603282b308a50841229ad798fab9540c1b'],
    ['kerberos', '6b65726265726f737b9b5b2b93132b935c9bdcdad95c9899c4cae4dee6d6cae4'],
  ] as const) {
    assert.equal(nFold(Buffer.from(input), folded.length / 2).toString('hex'), folded);
  }
});

test('ciphertext stealing gives the values of RFC 3962, appendix B', () => {
  const key = Buffer.from('chicken teriyaki');
  const text = Buffer.from("I would like the General Gau's Chicken, please, and wonton soup.");
  for (const cipher of [
    'c6353568f2bf8cb4d8a580362da7ff7f97',
    'fc00783e0efdb2c1d445d4c8eff7ed2297687268d6ecccc0c07b25e25ecfe5',
    '39312523a78662d5be7fcbcc98ebf5a897687268d6ecccc0c07b25e25ecfe584',
    '97687268d6ecccc0c07b25e25ecfe584b3fffd940c16a18c1b5549d2f838029e39312523a78662d5be7fcbcc98ebf5',
    '97687268d6ecccc0c07b25e25ecfe5849dad8bbb96c4cdc03bc103e1a194bbd839312523a78662d5be7fcbcc98ebf5a8',
    '97687268d6ecccc0c07b25e25ecfe58439312523a78662d5be7fcbcc98ebf5a84807efe836ee89a526730dbc2f7bc8409dad8bbb96c4cdc03bc103e1a194bbd8',
  ].map(hex)) {
    const plain = text.subarray(0, cipher.length);
    assert.deepEqual(encryptCts(key, plain), cipher);
    assert.deepEqual(decryptCts(key, cipher), plain);
  }
});

for (const { id, name } of ENCRYPTION_TYPES) {
  test(`${name} decrypts the published ciphertexts and gives the published checksum`, () => {
    const ciphertexts = VECTORS.encryption.filter(({ type }) => type === id);
    assert(ciphertexts.length >= 4);
    for (const { key, usage, plain, cipher } of ciphertexts) {
      assert.deepEqual(decrypt({ type: id, bytes: hex(key) }, usage, hex(cipher)), hex(plain));
    }
    const vector = VECTORS.checksums.find(({ type }) => type === id)!;
    const key = { type: id, bytes: hex(vector.key) };
    assert.deepEqual(checksum(key, vector.usage, hex(vector.data)), hex(vector.checksum));
  });

  test(`${name} decrypts its own ciphertexts, unless a bit, the length or the usage differs`, () => {
    const random = new Random(id);
    const randomBytes = (count: number): Buffer => random.bytes(count);
    const key = randomKey(id, randomBytes);
    for (let length = 0; length < 50; length++) {
      const plain = random.bytes(length);
      const cipher = encrypt(key, 2, plain, randomBytes);
      assert.deepEqual(decrypt(key, 2, cipher), plain);
      assert.equal(decrypt(key, 3, cipher), null);
      assert.equal(decrypt(key, 2, cipher.subarray(0, random.below(cipher.length))), null);
      cipher[random.below(cipher.length)]! ^= 1 << random.below(8);
      assert.equal(decrypt(key, 2, cipher), null);
    }
  });
}

test('a key of another type or length is refused by name', () => {
  const data = Buffer.alloc(40);
  assert.throws(() => decrypt({ type: 23, bytes: Buffer.alloc(16) }, 2, data), /RC4/);
  assert.throws(() => checksum({ type: 18, bytes: Buffer.alloc(16) }, 2, data), /has 16 bytes/);
});
