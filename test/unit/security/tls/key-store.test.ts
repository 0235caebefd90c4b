import assert from 'node:assert/strict';
import { createHash, createPrivateKey } from 'node:crypto';
import { test } from 'node:test';
import { der, derInteger, Tag } from '../../../../security/der.ts';
import { readKeyStore, readTrustStore } from '../../../../security/tls/key-store.ts';
import { KeyStoreError, type KeyStoreErrorCode } from '../../../../security/tls/key-store-error.ts';
import { type Holder, issue } from '../../../support/pki.ts';
import { Random } from '../../../support/random.ts';
import { PASSWORD, readTlsVector } from '../../../support/vectors/tls/tls-vectors.ts';

const CLIENT = { key: textOf('client-pkcs8.pem'), cert: textOf('client-chain.pem') };
const SERVER = { key: textOf('server-pkcs8.pem'), cert: textOf('server-chain.pem') };
const [, ISSUER = '', ROOT = ''] = certificatesOf(CLIENT.cert);

function textOf(name: string): string {
  return readTlsVector(name).toString();
}

function certificatesOf(pem: string): string[] {
  return pem.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----\n/g) ?? [];
}

/** Returns a check for `assert.throws`. */
function withCode(code: KeyStoreErrorCode, text: RegExp = /./): (error: unknown) => boolean {
  return (error) => {
    assert(error instanceof KeyStoreError, String(error));
    assert.equal(error.code, code, error.message);
    assert.match(error.message, text);
    assert.match(error.message, /^cannot read .+: .+; .+$/);
    assert(!error.message.includes(PASSWORD));
    return true;
  };
}

for (const [name, password] of [
  ['java.jks', PASSWORD],
  ['java8.p12', PASSWORD],
  ['java17.p12', PASSWORD],
  ['openssl3.p12', PASSWORD],
  ['openssl-legacy.p12', PASSWORD],
  ['openssl-rc2-128.p12', PASSWORD],
  ['openssl-empty-password.p12', ''],
  ['openssl-plain.p12', ''],
  ['openssl-umlaut.p12', 'Schlüssel'],
] as const) {
  test(`readKeyStore returns the key and its certificates from ${name}`, () => {
    assert.deepEqual(readKeyStore(readTlsVector(name), password), [CLIENT]);
  });
}

test('readKeyStore returns each of several keys with its own chain', () => {
  for (const name of ['several.jks', 'several.p12']) {
    const keys = readKeyStore(readTlsVector(name), PASSWORD);
    assert.equal(keys.length, 2);
    assert.equal(keys.find(({ key }) => key === CLIENT.key)?.cert, CLIENT.cert);
  }
});

for (const [name, expected] of [
  ['java-trust.jks', [ROOT, ISSUER]],
  ['java8-trust.p12', [ROOT, ISSUER]],
  ['java17-trust.p12', [ROOT, ISSUER]],
  ['openssl-trust.p12', [ROOT]],
  // As in Java, the certificates of a private key are not trusted.
  ['several.jks', [ROOT]],
  ['several.p12', [ROOT]],
] as const) {
  test(`readTrustStore returns the trusted certificates of ${name}`, () => {
    assert.deepEqual(readTrustStore(readTlsVector(name), PASSWORD).sort(), [...expected].sort());
  });
}

for (const [form, text, password, expected] of [
  ['the key after the certificates', SERVER.cert + SERVER.key, '', SERVER],
  ['the key before the certificates', SERVER.key + SERVER.cert, '', SERVER],
  ['certificates in another order', ROOT + SERVER.key + SERVER.cert, '', SERVER],
  ['carriage returns', (SERVER.key + SERVER.cert).replaceAll('\n', '\r\n'), '', SERVER],
  ['a byte order mark', `\ufeff${SERVER.key}${SERVER.cert}`, '', SERVER],
  ['no newline at the end', (SERVER.key + SERVER.cert).trimEnd(), '', SERVER],
  ['indented lines', (SERVER.key + SERVER.cert).replace(/^/gm, '    '), '', SERVER],
  ['text', `0 s:CN=a\n${SERVER.key}Bag Attributes\n  x: y\n${SERVER.cert}end`, '', SERVER],
  ['an unused password', SERVER.key + SERVER.cert, 'unused', SERVER],
  ['a PKCS1 key', textOf('server-pkcs1.pem') + SERVER.cert, '', SERVER],
  [
    'an indented PKCS1 key',
    `${textOf('server-pkcs1.pem')}`.replace(/^/gm, '  ') + SERVER.cert,
    '',
    SERVER,
  ],
  ['EC parameters', textOf('client-ec-parameters.pem') + CLIENT.cert, '', CLIENT],
  ['a key encrypted by PBES2', textOf('client-pbes2.pem') + CLIENT.cert, PASSWORD, CLIENT],
  ['a key encrypted by PBES1', textOf('client-pbes1.pem') + CLIENT.cert, PASSWORD, CLIENT],
  ['an encrypted EC key', CLIENT.cert + textOf('client-dek.pem'), PASSWORD, CLIENT],
] as const) {
  test(`readKeyStore reads PEM with ${form}`, () => {
    const { key, cert } = readKeyStore(Buffer.from(text), password)[0]!;
    assert.equal(cert, expected.cert);
    assert(createPrivateKey(key).equals(createPrivateKey(expected.key)));
  });
}

test('readTrustStore reads JKS without a password only if none is given', () => {
  const bytes = readTlsVector('java-trust.jks');
  assert.deepEqual(readTrustStore(bytes, null), readTrustStore(bytes, PASSWORD));
  assert.throws(() => readTrustStore(bytes, ''), withCode('WRONG_PASSWORD'));
});

test('readTrustStore returns no authorities that have signed each other', () => {
  const [a, b] = ['a', 'b'].map((name) => issue({ name, isAuthority: true }));
  const signed = ({ name, key }: Holder, by: Holder): string =>
    issue({ name, key, by, isAuthority: true }).pem;
  const [aByB, bByA] = [signed(a!, b!), signed(b!, a!)];
  const read = (...all: string[]): string[] => readTrustStore(Buffer.from(all.join('')), '');
  assert.deepEqual(read(aByB, bByA, a!.pem), [bByA, a!.pem]);
  assert.deepEqual(read(aByB, a!.pem, b!.pem), [aByB, a!.pem, b!.pem]);
  assert.throws(() => read(aByB, bByA), withCode('UNUSABLE', /have signed each other/));
});

test('readKeyStore reads PEM in UTF-16', () => {
  const wide = Buffer.from(`\ufeff${SERVER.key}${SERVER.cert}`, 'utf16le');
  assert.deepEqual(readKeyStore(wide, ''), [SERVER]);
});

test('readTrustStore returns all certificates in PEM', () => {
  const trusted = ISSUER.replaceAll('CERTIFICATE', 'TRUSTED CERTIFICATE');
  assert.deepEqual(readTrustStore(Buffer.from(`${ROOT}\n${trusted}`), ''), [ROOT, ISSUER]);
});

test('readTrustStore reads version 1 of the JKS format', () => {
  const der = Buffer.from(ROOT.replace(/-----.*-----/g, ''), 'base64');
  const int32 = (value: number): Buffer => {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(value);
    return bytes;
  };
  const content = Buffer.concat([
    Buffer.from('feedfeed00000001000000010000000200016100000000000000', 'hex'),
    Buffer.alloc(1),
    int32(der.length),
    der,
  ]);
  const digest = createHash('sha1').update('\0a').update('Mighty Aphrodite').update(content);
  assert.deepEqual(readTrustStore(Buffer.concat([content, digest.digest()]), 'a'), [ROOT]);
});

for (const name of ['java.jks', 'java17.p12', 'openssl-legacy.p12', 'openssl3.p12']) {
  test(`readKeyStore distinguishes a wrong password from damage in ${name}`, () => {
    const bytes = readTlsVector(name);
    for (const password of ['', 'wrong', `${PASSWORD} `]) {
      assert.throws(() => readKeyStore(bytes, password), withCode('WRONG_PASSWORD'));
    }
    // Within the certificates, which nothing else checks.
    bytes[Math.floor(bytes.length * 0.5)]! ^= 1;
    assert.throws(() => readKeyStore(bytes, PASSWORD), withCode('DAMAGED'));
    assert.throws(() => readKeyStore(bytes.subarray(0, -1), PASSWORD), withCode('DAMAGED'));
  });
}

for (const name of ['client-pbes2.pem', 'client-pbes1.pem', 'client-dek.pem']) {
  test(`readKeyStore rejects a wrong password for ${name}`, () => {
    const bytes = Buffer.from(textOf(name) + CLIENT.cert);
    assert.throws(() => readKeyStore(bytes, ''), withCode('WRONG_PASSWORD'));
    assert.throws(() => readKeyStore(bytes, 'wrong'), withCode('WRONG_PASSWORD'));
  });
}

test('readKeyStore reports what is missing or not supported', () => {
  const read = (content: string | Buffer, password = PASSWORD) => {
    return () => readKeyStore(Buffer.from(content as string), password);
  };
  assert.throws(read(''), withCode('DAMAGED', /empty/));
  assert.throws(read('no PEM'), withCode('UNSUPPORTED', /JKS, PKCS12 or PEM/));
  assert.throws(read(SERVER.cert), withCode('INCOMPLETE', /no private key/));
  assert.throws(read(SERVER.key), withCode('INCOMPLETE', /no certificate/));
  assert.throws(read(SERVER.key + CLIENT.cert), withCode('INCOMPLETE', /no certificate/));
  assert.throws(read(SERVER.key + SERVER.cert.slice(0, -9)), withCode('DAMAGED', /no end/));
  assert.throws(read(readTlsVector('java17-trust.p12')), withCode('INCOMPLETE', /no private/));
  assert.throws(read(readTlsVector('java.jceks')), withCode('UNSUPPORTED', /JCEKS.+keytool/));
  assert.throws(read(Buffer.from('30833030303003020101', 'hex')), withCode('DAMAGED'));
  const otherPassword = read(readTlsVector('other-key-password.jks'));
  assert.throws(otherPassword, withCode('WRONG_PASSWORD', /of its own.+keytool -keypasswd/));
  const trustOnly = () => readTrustStore(readTlsVector('java.jks'), PASSWORD);
  assert.throws(trustOnly, withCode('INCOMPLETE', /no trusted certificate/));
});

test('readKeyStore rejects a password that is hashed too many times', () => {
  const bytes = readTlsVector('java8.p12');
  // The last value of the file is this number for its checksum.
  assert.equal(bytes.readUIntBE(bytes.length - 3, 3), 100_000);
  bytes.writeUIntBE(6_000_000, bytes.length - 3, 3);
  assert.throws(() => readKeyStore(bytes, PASSWORD), withCode('UNSUPPORTED', /6000000 times/));
});

test('readKeyStore and readTrustStore throw only KeyStoreError for changed files', () => {
  const random = new Random(20);
  const names = [
    'java.jks',
    'several.jks',
    'openssl3.p12',
    'openssl-legacy.p12',
    'openssl-plain.p12',
  ];
  const files = [
    ...names.map(readTlsVector),
    Buffer.from(CLIENT.cert + textOf('client-pbes2.pem')),
  ];
  for (let i = 0; i < 250; i++) {
    const bytes = Buffer.from(random.pick(files));
    for (let left = random.between(0, 3); left > 0; left--) {
      // Most structure is at the beginning.
      bytes[random.below(random.chance(50) ? 80 : bytes.length)] = random.below(256);
    }
    const end = random.chance(30) ? random.below(bytes.length) : bytes.length;
    for (const read of [readKeyStore, readTrustStore]) {
      try {
        read(bytes.subarray(0, end), PASSWORD);
      } catch (error) {
        assert(error instanceof KeyStoreError, `case ${i}: ${(error as Error).stack}`);
      }
    }
  }
});

function withKey(label: string, bytes: Buffer): Buffer {
  const key = `-----BEGIN ${label}-----\n${bytes.toString('base64')}\n-----END ${label}-----\n`;
  return Buffer.from(key + SERVER.cert);
}

test('readKeyStore names the formats of OpenSSH and Bouncy Castle, and an invalid key', () => {
  const read = (bytes: Buffer) => () => readKeyStore(bytes, PASSWORD);
  const noKey = Buffer.from('no key');
  assert.throws(read(withKey('OPENSSH PRIVATE KEY', noKey)), withCode('UNSUPPORTED', /ssh-keygen/));
  assert.throws(read(withKey('RSA PRIVATE KEY', noKey)), withCode('DAMAGED', /key is invalid/));
  const bcfks = der(Tag.SEQUENCE, der(Tag.SEQUENCE, Buffer.alloc(200)));
  assert.throws(read(bcfks), withCode('UNSUPPORTED', /BCFKS/));
});

test('readKeyStore tells unknown algorithms and impossible lengths from a wrong password', () => {
  const algorithm = (oid: string, parameters: Buffer): Buffer =>
    der(Tag.SEQUENCE, der(Tag.OID, Buffer.from(oid, 'hex')), parameters);
  const octets = (count: number): Buffer => der(Tag.OCTET_STRING, Buffer.alloc(count));
  // PBKDF2, HMAC with SHA-256, and AES-256.
  const usual = {
    derivation: '2a864886f70d01050c',
    hmac: '2a864886f70d0209',
    cipher: '60864801650304012a',
    ivBytes: 16,
    dataBytes: 32,
  };
  for (const [changes, code, text] of [
    [{}, 'WRONG_PASSWORD', /password is wrong/],
    [{ derivation: '2a03' }, 'UNSUPPORTED', /key derivation 1\.2\.3 /],
    [{ hmac: '2a03' }, 'UNSUPPORTED', /key derivation with 1\.2\.3 /],
    [{ cipher: '2a03' }, 'UNSUPPORTED', /cipher 1\.2\.3 /],
    [{ ivBytes: 8 }, 'DAMAGED', /./],
    [{ dataBytes: 31 }, 'DAMAGED', /./],
    [{ dataBytes: 0 }, 'DAMAGED', /./],
  ] as const) {
    const { derivation, hmac, cipher, ivBytes, dataBytes } = { ...usual, ...changes };
    const hashing = der(Tag.SEQUENCE, octets(8), derInteger(1), algorithm(hmac, der(Tag.NULL)));
    const steps = [algorithm(derivation, hashing), algorithm(cipher, octets(ivBytes))];
    const pbes2 = algorithm('2a864886f70d01050d', der(Tag.SEQUENCE, ...steps));
    const bytes = withKey('ENCRYPTED PRIVATE KEY', der(Tag.SEQUENCE, pbes2, octets(dataBytes)));
    assert.throws(() => readKeyStore(bytes, PASSWORD), withCode(code, text));
  }
});

test('a file that is mistaken for a store is named as what it is', () => {
  const holder = issue({ name: 'a' });
  const pkcs8 = { type: 'pkcs8', format: 'der' } as const;
  const labelled = (label: string): Buffer =>
    Buffer.from(holder.pem.replaceAll('CERTIFICATE', label));
  const signedData = der(0x06, Buffer.from('2a864886f70d010702', 'hex'));
  for (const [bytes, message] of [
    [holder.der, /single certificate.* in DER; convert it to PEM with openssl x509/],
    [holder.key.export(pkcs8), /private key in DER/],
    [holder.key.export({ ...pkcs8, cipher: 'aes-128-cbc', passphrase: 'a' }), /private key in DER/],
    [der(0x30, signedData, der(0xa0, holder.der)), /PKCS7; .* -inform DER/],
    [labelled('PKCS7'), /PKCS7; .* -inform PEM/],
    [labelled('CERTIFICATE REQUEST'), /a request for a certificate/],
    [labelled('X509 CRL'), /a revocation list/],
  ] as const) {
    assert.throws(() => readTrustStore(bytes, ''), message);
    assert.throws(() => readKeyStore(bytes, ''), message);
  }
});
