import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decryptRc2 } from '../../../../security/tls/pkcs12-crypto.ts';

// From section 5 of RFC 2268, those that use all bits of the key.
for (const [key, encrypted, plain] of [
  ['ffffffffffffffff', '278b27e42e2f0d49', 'ffffffffffffffff'],
  ['3000000000000000', '30649edf9be7d2c2', '1000000000000001'],
  ['88bca90e90875a7f0f79c384627bafb2', '2269552ab0f85ca6', '0000000000000000'],
] as const) {
  test(`decryptRc2 decrypts the example with key ${key}`, () => {
    const block = Buffer.from(encrypted, 'hex');
    const decrypt = (iv: string, data: Buffer): string =>
      decryptRc2(Buffer.from(key, 'hex'), Buffer.from(iv, 'hex'), data).toString('hex');
    assert.equal(decrypt('0000000000000000', block), plain);
    // The first block is the vector for a second one.
    const second = decrypt('0000000000000000', Buffer.concat([block, block])).slice(16);
    assert.equal(second, decrypt(encrypted, block));
  });
}
