import { createPrivateKey, type KeyObject } from 'node:crypto';
import { decodeText } from '../../lib/decode-text.ts';
import { DerReader, Tag, toOctets } from '../der.ts';
import { damaged, KeyStoreError, wrongPassword } from './key-store-error.ts';
import { decryptSequence } from './password-cipher.ts';
import { type StoreContent, toPrivateKey } from './store-content.ts';

/**
 * Reads certificates and private keys in PEM, in any order and with any text between them. All
 * certificates are trusted.
 */
export function readPem(bytes: Buffer, password: string): StoreContent {
  const blocks = findBlocks(decodeText(bytes));
  const certificates = blocks
    .filter((block) => /^(X509 |TRUSTED )?CERTIFICATE$/.test(block.label))
    // OpenSSL adds its own data to trusted certificates.
    .map((block) => new DerReader(decodeBase64(block)).next(Tag.SEQUENCE).bytes);
  const keys = blocks.filter((block) => block.label.endsWith('PRIVATE KEY'));
  return {
    keys: keys.map((key) => () => readKey(key, password)),
    certificates,
    trusted: certificates,
  };
}

/** Returns the certificates of a text that has no other encoding than that of `toPem`, in DER. */
export function fromPem(text: string): Buffer[] {
  return findBlocks(text).map(decodeBase64);
}

/** Encodes a certificate in DER as PEM. */
export function toPem(certificate: Buffer): string {
  const lines = certificate.toString('base64').match(/.{1,64}/g) ?? [];
  return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n');
}

type Block = { readonly label: string; readonly body: string };

/** It also matches a block that is cut off, so that the search never backtracks. */
const BLOCK = /-----BEGIN (.*?)(?:-----|$)(.*?)(?:-----END (.*?)(-----|$)|$)/gs;

function findBlocks(text: string): Block[] {
  return [...text.matchAll(BLOCK)].map(([, label = '', body = '', endLabel, dashes]) => {
    if (endLabel !== label || dashes === '') throw damaged('a block in PEM has no end');
    return { label, body };
  });
}

function decodeBase64({ label, body }: Block): Buffer {
  if (!/^[A-Za-z0-9+/=\s]+$/.test(body)) throw damaged(`the block ${label} is not in Base64`);
  return Buffer.from(body, 'base64');
}

function readKey(block: Block, password: string): KeyObject {
  if (block.label === 'PRIVATE KEY') return toPrivateKey(decodeBase64(block));
  if (block.label === 'ENCRYPTED PRIVATE KEY') {
    const reader = new DerReader(decodeBase64(block)).enter(Tag.SEQUENCE);
    const algorithm = reader.next(Tag.SEQUENCE);
    const pkcs8 = decryptSequence(algorithm, toOctets(reader.next()), password);
    if (pkcs8 === null) throw wrongPassword();
    return toPrivateKey(pkcs8.bytes);
  }
  return readTraditionalKey(block, password);
}

/** Reads a key in a format of its algorithm, which OpenSSL wrote before version 3. */
function readTraditionalKey({ label, body }: Block, password: string): KeyObject {
  const isEncrypted = body.includes('ENCRYPTED');
  // Each line without the spaces that an editor or a YAML file may have added.
  const lines = body.split('\n').map((line) => line.trim());
  const key = `-----BEGIN ${label}-----\n${lines.slice(1, -1).join('\n')}\n-----END ${label}-----\n`;
  try {
    return createPrivateKey({ key, passphrase: password });
  } catch {
    if (label === 'OPENSSH PRIVATE KEY') {
      throw new KeyStoreError(
        'UNSUPPORTED',
        'a private key in the format of OpenSSH is not supported',
        'convert it with ssh-keygen -p -m PKCS8',
      );
    }
    if (isEncrypted) throw wrongPassword();
    throw damaged('the private key is invalid');
  }
}
