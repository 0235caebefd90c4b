import { createHmac, timingSafeEqual } from 'node:crypto';
import { type DerElement, DerError, DerReader, Tag, toOctets, toOid } from '../der.ts';
import { damaged, KeyStoreError, unsupported, wrongPassword } from './key-store-error.ts';
import { decryptSequence, readAlgorithm, readIterations } from './password-cipher.ts';
import { derivePkcs12Key } from './pkcs12-crypto.ts';
import { type StoreContent, toPrivateKey } from './store-content.ts';

/**
 * Reads a PKCS12 file.
 *
 * ```
 * file = SEQUENCE { version, data { safes }, SEQUENCE { digest, salt, iterations }? }
 * safes = SEQUENCE OF (data { bags } | encrypted data { bags })
 * bags = SEQUENCE OF SEQUENCE { type, [0] value, SET OF attribute? }
 * ```
 *
 * Java marks trusted certificates with an attribute. Without it, all certificates are trusted if
 * the file has no private key.
 *
 * Source: RFC 7292.
 */
export function readPkcs12(bytes: Buffer, password: string): StoreContent {
  const file = new DerReader(bytes).enter(Tag.SEQUENCE);
  file.next(Tag.INTEGER);
  const { type, value } = readContentInfo(file.next(Tag.SEQUENCE));
  if (type !== DATA) throw unsupported('a signed PKCS12 file');
  const safes = toOctets(new DerReader(value).next());
  const mac = file.nextIf(Tag.SEQUENCE);
  if (mac === null) return readSafes(safes, password);
  // Programs encode an empty password in two ways.
  const forms = password === '' ? ['', '\0'] : [password];
  const correct = forms.find((form) => isMacCorrect(mac, safes, form));
  if (correct === undefined) throw explainMac(safes, password);
  return readSafes(safes, correct);
}

const DATA = '1.2.840.113549.1.7.1';
const ENCRYPTED_DATA = '1.2.840.113549.1.7.6';
const X509_CERTIFICATE = '1.2.840.113549.1.9.22.1';
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1';

const BagType = {
  KEY: '1.2.840.113549.1.12.10.1.1',
  ENCRYPTED_KEY: '1.2.840.113549.1.12.10.1.2',
  CERTIFICATE: '1.2.840.113549.1.12.10.1.3',
} as const;

/** Digests of checksums. */
const DIGESTS: ReadonlyMap<string, string> = new Map([
  ['1.3.14.3.2.26', 'sha1'],
  ['2.16.840.1.101.3.4.2.4', 'sha224'],
  ['2.16.840.1.101.3.4.2.1', 'sha256'],
  ['2.16.840.1.101.3.4.2.2', 'sha384'],
  ['2.16.840.1.101.3.4.2.3', 'sha512'],
]);

type Bag = {
  readonly type: string;
  readonly value: DerElement;
  readonly attributes: readonly string[];
};

function readContentInfo(element: DerElement): { readonly type: string; readonly value: Buffer } {
  const reader = new DerReader(element.content);
  return { type: toOid(reader.next()), value: reader.next(Tag.CONTEXT_0).content };
}

function isMacCorrect(mac: DerElement, data: Buffer, password: string): boolean {
  const reader = new DerReader(mac.content);
  const digestInfo = reader.enter(Tag.SEQUENCE);
  const { oid } = readAlgorithm(digestInfo.next(Tag.SEQUENCE));
  const digest = DIGESTS.get(oid);
  if (digest === undefined) throw unsupported(`checksum ${oid}`);
  const expected = digestInfo.next(Tag.OCTET_STRING).content;
  const salt = reader.next(Tag.OCTET_STRING).content;
  const iterations = reader.isAtEnd ? 1 : readIterations(reader);
  const key = derivePkcs12Key(password, { digest, purpose: 'mac', salt, iterations });
  const actual = createHmac(digest, key).update(data).digest();
  return actual.length === expected.length && timingSafeEqual(actual, expected);
}

/** Finds out whether the checksum differs because of the password. */
function explainMac(safes: Buffer, password: string): KeyStoreError {
  if (!canDecrypt(safes, password)) return wrongPassword();
  // If any password will do, nothing is encrypted.
  return canDecrypt(safes, `${password}?`)
    ? wrongPassword('the password is wrong or the file is damaged')
    : damaged('its content differs from its checksum');
}

function canDecrypt(safes: Buffer, password: string): boolean {
  try {
    readSafes(safes, password).keys[0]?.();
    return true;
  } catch (error) {
    if (error instanceof DerError) return true;
    if (!(error instanceof KeyStoreError) || error.code === 'UNSUPPORTED') throw error;
    return error.code !== 'WRONG_PASSWORD';
  }
}

function readSafes(safes: Buffer, password: string): StoreContent {
  const bags = new DerReader(safes)
    .enter(Tag.SEQUENCE)
    .rest()
    .flatMap((safe) => readBags(openSafe(safe, password)));
  const certificates = bags.filter((bag) => bag.type === BagType.CERTIFICATE);
  const marked = certificates.filter((bag) => bag.attributes.includes(TRUSTED_KEY_USAGE));
  const keys = bags.filter((bag) => bag.type === BagType.KEY || bag.type === BagType.ENCRYPTED_KEY);
  const areAllTrusted = marked.length === 0 && keys.length === 0;
  return {
    keys: keys.map((key) => () => toPrivateKey(openKey(key, password))),
    certificates: certificates.flatMap(toCertificates),
    trusted: (areAllTrusted ? certificates : marked).flatMap(toCertificates),
  };
}

/** Returns the sequence of bags in a safe, after decrypting it if necessary. */
function openSafe(safe: DerElement, password: string): Buffer {
  const { type, value } = readContentInfo(safe);
  const reader = new DerReader(value);
  if (type === DATA) {
    return new DerReader(toOctets(reader.next())).next(Tag.SEQUENCE).content;
  }
  if (type !== ENCRYPTED_DATA) throw unsupported('encryption with a public key');
  const encrypted = reader.enter(Tag.SEQUENCE);
  encrypted.next(Tag.INTEGER);
  const info = encrypted.enter(Tag.SEQUENCE);
  info.next(Tag.OID);
  return openEncrypted(info, password).content;
}

function openEncrypted(reader: DerReader, password: string): DerElement {
  const algorithm = reader.next(Tag.SEQUENCE);
  const plain = decryptSequence(algorithm, toOctets(reader.next()), password);
  if (plain === null) throw wrongPassword();
  return plain;
}

function readBags(sequence: Buffer): Bag[] {
  return new DerReader(sequence).rest().map((element) => {
    const bag = new DerReader(element.content);
    const type = toOid(bag.next());
    const value = bag.enter(Tag.CONTEXT_0).next();
    const attributes = new DerReader(bag.nextIf(Tag.SET)?.content ?? Buffer.alloc(0)).rest();
    return {
      type,
      value,
      attributes: attributes.map((attribute) => toOid(new DerReader(attribute.content).next())),
    };
  });
}

function toCertificates({ value }: Bag): Buffer[] {
  const reader = new DerReader(value.content);
  if (toOid(reader.next()) !== X509_CERTIFICATE) return [];
  return [toOctets(reader.enter(Tag.CONTEXT_0).next())];
}

function openKey({ type, value }: Bag, password: string): Buffer {
  if (type === BagType.KEY) return value.bytes;
  return openEncrypted(new DerReader(value.content), password).bytes;
}
