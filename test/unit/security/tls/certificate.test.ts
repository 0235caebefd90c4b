import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DerError, DerReader, der } from '../../../../security/der.ts';
import {
  checkNamesReadable,
  MAX_CERTIFICATE_BYTES,
  readCertificate,
  toTimeMs,
} from '../../../../security/tls/certificate.ts';
import { whyPathInvalid } from '../../../../security/tls/certificate-rules.ts';
import { chooseKey } from '../../../../security/tls/choose-key.ts';
import { subjectOf } from '../../../../security/tls/distinguished-name.ts';
import {
  MAX_LIST_BYTES,
  RevocationList,
  splitLists,
} from '../../../../security/tls/revocation-list.ts';
import { extensions, type IssueOptions, issue, listOf } from '../../../support/pki.ts';
import { Random } from '../../../support/random.ts';

const URL = 'http://ca.example/a.crl';
const root = issue({ name: 'root', isAuthority: true, pathLength: 1 });
const client = issue({
  name: 'client',
  by: root,
  listUrl: URL,
  extensions: [extensions.keyUsage(0x80), extensions.purpose('client')],
});
const list = listOf(root, { revoked: [client], extensions: [extensions.listScope(URL)] });

/** Calls `use` with changed copies of `bytes`; it may throw a DerError, but nothing else. */
function withChanges(bytes: Buffer, use: (changed: Buffer) => void): void {
  for (let seed = 1; seed <= 600; seed++) {
    const random = new Random(seed);
    const changed = Buffer.from(bytes);
    for (let left = random.between(1, 3); left > 0; left--) {
      changed[random.below(bytes.length)] = random.below(256);
    }
    try {
      use(random.chance(10) ? changed.subarray(0, random.below(bytes.length)) : changed);
    } catch (error) {
      if (!(error instanceof DerError)) throw new Error(`seed ${seed}`, { cause: error });
    }
  }
}

test('readCertificate reads what OpenSSL reads', () => {
  const { x509, serial, notBeforeMs, notAfterMs, distributionPoints } = readCertificate(client.der);
  assert.equal(serial, x509.serialNumber.toLowerCase());
  assert.deepEqual([notBeforeMs, notAfterMs], [x509.validFrom, x509.validTo].map(Date.parse));
  assert.deepEqual(distributionPoints, [URL]);
  const timeOf = (tag: number, text: string): number =>
    toTimeMs(new DerReader(der(tag, Buffer.from(text))).next());
  assert.equal(timeOf(0x17, '500101000000Z'), Date.parse('1950-01-01T00:00:00Z'));
  assert.equal(timeOf(0x18, '99991231235959Z'), Date.parse('9999-12-31T23:59:59Z'));
  assert.equal(readCertificate(root.der).maxPathLength, 1);
});

test('a changed certificate causes no other error than a DerError', () => {
  const use = { side: 'client', nowMs: Date.now() } as const;
  withChanges(client.der, (changed) => {
    const certificate = readCertificate(changed);
    whyPathInvalid([certificate, certificate], use);
    subjectOf(changed);
  });
});

test('a changed revocation list is malformed, has a wrong signature, or says the same', () => {
  const [authority, holder] = [readCertificate(root.der), readCertificate(client.der)];
  withChanges(list, (changed) => {
    const read = new RevocationList(splitLists(changed)[0]!);
    if (read.isSignedBy(authority)) assert(read.covers(holder) && read.revokes(holder));
  });
});

test('certificates and lists have a limit of size', () => {
  const long = 'a'.repeat(MAX_CERTIFICATE_BYTES);
  assert.throws(() => new RevocationList(listOf({ ...root, name: long })), /a name is too long/);
  const scoped = listOf(root, { extensions: [extensions.listScope(long)] });
  assert.throws(() => new RevocationList(scoped), /the extensions are too long/);
  assert.throws(() => readCertificate(Buffer.alloc(MAX_CERTIFICATE_BYTES + 1)), /more than/);
  assert.throws(() => new RevocationList(Buffer.alloc(MAX_LIST_BYTES + 1)), /more than/);
});

test('splitLists reads several lists in DER or in PEM, as editors save it', () => {
  const lists = [list, listOf(root)];
  const pem = lists
    .map(
      (der) =>
        `-----BEGIN X509 CRL-----\r\n${der.toString('base64')} \r\n-----END X509 CRL-----\r\n`,
    )
    .join('Issuer: root\r\n');
  const forms = [
    Buffer.concat(lists),
    Buffer.from(`\ufeff${pem}`),
    Buffer.from(`\ufeff${pem}`, 'utf16le'),
  ];
  for (const bytes of forms) assert.deepEqual(splitLists(bytes), lists);
  for (const text of ['', root.pem, pem.slice(0, -30)]) {
    assert.throws(() => splitLists(Buffer.from(text)), DerError);
  }
});

test('chooseKey prefers a key that is usable, for this side, and valid', () => {
  const choose = (side: 'server' | 'client', ...all: Partial<IssueOptions>[]): number => {
    const keys = all.map((options, at) => ({
      key: '',
      cert: issue({ name: `key ${at}`, by: root, ...options }).pem,
    }));
    return keys.indexOf(chooseKey(keys, { side, nowMs: Date.now(), minVersion: 'TLSv1.3' }));
  };
  const forClients = { extensions: [extensions.purpose('client')] };
  const forServers = { extensions: [extensions.purpose('server')] };
  assert.equal(choose('server', { days: [-9, -1] }, { days: [1, 900] }, {}), 2);
  assert.equal(choose('server', forClients, forServers), 1);
  assert.equal(choose('client', forServers, forClients), 1);
  assert.equal(choose('server', { digest: 'sha1' }, {}), 1);
  assert.equal(choose('server', {}, { days: [-1, 900] }), 0);
  assert.equal(choose('server', { name: 'zk1' }, { name: 'zk1', days: [-1, 900] }), 1);
});

test('a certificate whose key is the point at infinity is malformed', () => {
  const partsOf = (bytes: Buffer) =>
    new DerReader(bytes)
      .enter(0x30)
      .rest()
      .map((it) => it.bytes);
  const [content, ...signature] = partsOf(client.der);
  const fields = partsOf(content!);
  const key = der(0x30, partsOf(fields[6]!)[0]!, der(0x03, Buffer.of(0, 0)));
  const changed = der(0x30, der(0x30, ...fields.with(6, key)), ...signature);
  assert.throws(() => readCertificate(changed), /OpenSSL cannot read it/);
});

test('a malformed alternative name is refused, or counts as absent in an older Node.js', () => {
  const changed = Buffer.from(client.der);
  changed[changed.indexOf('localhost') - 1] = 0x7f;
  const certificate = readCertificate(changed);
  try {
    checkNamesReadable(certificate);
  } catch (error) {
    return assert(error instanceof DerError);
  }
  assert(!certificate.x509.subjectAltName);
});
