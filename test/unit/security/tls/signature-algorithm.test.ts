import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { test } from 'node:test';
import { DerReader } from '../../../../security/der.ts';
import {
  isSignedBy,
  readSignatureAlgorithm,
} from '../../../../security/tls/signature-algorithm.ts';

test('the digest of RSA-PSS is in its parameters, and SHA-1 by default', () => {
  const digestOf = (hex: string): string | null =>
    readSignatureAlgorithm(new DerReader(Buffer.from(hex.replaceAll(' ', ''), 'hex')).next())
      .digest;
  const pss = '0609 2a864886f70d01010a';
  assert.equal(digestOf(`300d ${pss} 3000`), 'sha1');
  assert.equal(digestOf(`301c ${pss} 300f a00d 300b 0609 608648016503040202`), 'sha384');
  assert.equal(digestOf(`3015 ${pss} 3008 a006 3004 0602 2a03`), null);
});

test('a signature is not valid with an algorithm that does not fit the key', () => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const data = Buffer.from('data');
  const signed = { data, signature: sign(null, data, privateKey) };
  assert.equal(isSignedBy(publicKey, { oid: '1.3.101.112', digest: null }, signed), true);
  const rsa = { oid: '1.2.840.113549.1.1.11', digest: 'sha256' };
  assert.equal(isSignedBy(publicKey, rsa, signed), false);
});
