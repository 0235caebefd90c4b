import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { isDistinguishedName, subjectOf } from '../../../../security/tls/distinguished-name.ts';
import { readTlsVector } from '../../../support/vectors/tls/tls-vectors.ts';

/** Names with the answers of Java's class X500Principal. */
const NAMES: {
  readonly subjects: readonly (readonly [name: string, text: string])[];
  readonly syntax: readonly (readonly [text: string, isAccepted: boolean])[];
} = JSON.parse(readTlsVector('names.json').toString());

function sequence(...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const header = Buffer.from([0x30, 0x82, 0, 0]);
  header.writeUInt16BE(content.length, 2);
  return Buffer.concat([header, content]);
}

/** Returns a certificate with all parts up to its subject. */
function withSubject(name: Buffer): Buffer {
  const serialNumber = Buffer.from([0x02, 1, 1]);
  return sequence(sequence(serialNumber, sequence(), sequence(), sequence(), name));
}

test('subjectOf returns the subject of a certificate', () => {
  const certificate = new X509Certificate(readTlsVector('client-chain.pem'));
  assert.equal(subjectOf(certificate.raw), 'CN=client,O=Okapi tests');
});

test('subjectOf returns the same text as Java', () => {
  assert(NAMES.subjects.length > 200);
  for (const [name, text] of NAMES.subjects) {
    assert.equal(subjectOf(withSubject(Buffer.from(name, 'hex'))), text, name);
  }
});

test('isDistinguishedName accepts the same names as Java', () => {
  assert(NAMES.syntax.length > 200);
  for (const [text, isAccepted] of NAMES.syntax) {
    assert.equal(isDistinguishedName(text), isAccepted, JSON.stringify(text));
  }
});

test('isDistinguishedName needs linear time', () => {
  const spaces = ' '.repeat(999_990);
  for (const [text, isAccepted] of [
    [`CN=a${spaces}b`, true],
    [`CN="a${spaces}b`, false],
    [`C${spaces}N=a`, false],
    [`${spaces}CN=a`, true],
    ['CN=a,'.repeat(100_000), false],
    [`CN=#0483${'04'.repeat(499_990)}`, false],
    [`CN=${'a'.repeat(1_000_000)}`, false],
    [`CN=a${'\\\\\\,'.repeat(100_000)}`, true],
    [`1.${'1.'.repeat(499_990)}2=a`, true],
  ] as const) {
    assert.equal(isDistinguishedName(text), isAccepted, text.slice(0, 10));
  }
});
