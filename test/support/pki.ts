/** Certificates and revocation lists with any mistake, made in the process within milliseconds. */
import {
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
} from 'node:crypto';
import { der } from '../../security/der.ts';
import { toPem } from '../../security/tls/pem.ts';

export type Holder = {
  readonly name: string;
  readonly serial: Buffer;
  readonly key: KeyObject;
  readonly der: Buffer;
  readonly pem: string;
  /** Null if the certificate is self-signed. */
  readonly by: Holder | null;
};

type Digest = 'md5' | 'sha1' | 'sha256';
/** Begin and end of a validity, in days from now. */
type Days = readonly [from: number, to: number];

export type IssueOptions = {
  readonly name: string;
  /** Type of the name, as an encoded object identifier in hexadecimal digits. Default: CN. */
  readonly nameType?: string;
  /** Default: the holder itself. */
  readonly by?: Holder;
  readonly isAuthority?: boolean;
  readonly pathLength?: number;
  readonly days?: Days;
  /** Default: a new key on P-256. */
  readonly key?: KeyObject;
  readonly digest?: Digest;
  /** Host names and IPv4 addresses in the certificate. Default `localhost`. */
  readonly host?: string | readonly string[];
  /** URL of the revocation list, or several. */
  readonly listUrl?: string | readonly string[];
  readonly extensions?: readonly Buffer[];
};

const SIGNATURES: Readonly<Record<string, string>> = {
  'rsa md5': '2a864886f70d010104',
  'rsa sha1': '2a864886f70d010105',
  'rsa sha256': '2a864886f70d01010b',
  'ec sha1': '2a8648ce3d0401',
  'ec sha256': '2a8648ce3d040302',
};
const TRUE = Buffer.from('0101ff', 'hex');

/** Extensions for `IssueOptions` and `ListOptions`. */
export const extensions = {
  /** @param bits the first byte; 0x80 is digitalSignature */
  keyUsage: (bits: number): Buffer => extension('551d0f', der(0x03, Buffer.of(0, bits)), true),
  purpose: (side: 'server' | 'client' | 'any'): Buffer => {
    const id = { server: '2b06010505070301', client: '2b06010505070302', any: '551d2500' }[side];
    return extension('551d25', sequence(oid(id)));
  },
  longPurpose: (bytes: number): Buffer => extension('551d25', sequence(oid('2a'.repeat(bytes)))),
  permittedHost: (host: string): Buffer =>
    extension('551d1e', sequence(der(0xa0, sequence(der(0x82, Buffer.from(host))))), true),
  /** @param last the last number of the identifier 1.2.3.x */
  policy: (last: number): Buffer =>
    extension('551d20', sequence(sequence(der(0x06, Buffer.of(0x2a, 3, last))))),
  requireExplicitPolicy: (): Buffer => extension('551d24', sequence(der(0x80, Buffer.of(0))), true),
  unknownCritical: (): Buffer => extension('2a0304', der(0x05), true),
  /** Limits a list to the certificates that name this URL. */
  listScope: (url: string): Buffer => extension('551d1c', pointOf(url), true),
  delta: (): Buffer => extension('551d1b', der(0x02, Buffer.of(1)), true),
};

/** Makes a certificate. */
export function issue(options: IssueOptions): Holder {
  const { name, by = null, isAuthority = false, pathLength, listUrl, host = 'localhost' } = options;
  const key = options.key ?? generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
  const serial = Buffer.concat([Buffer.of(1), randomBytes(7)]);
  const limit = pathLength === undefined ? [] : [der(0x02, Buffer.of(pathLength))];
  const all = [
    isAuthority
      ? extension('551d13', sequence(TRUE, ...limit), true)
      : extension('551d11', sequence(...[host].flat().map(alternativeName))),
    ...(listUrl === undefined
      ? []
      : [extension('551d1f', sequence(...[listUrl].flat().map(pointOf)))]),
    ...(options.extensions ?? []),
  ];
  const bytes = signed(by?.key ?? key, options.digest, (algorithm) => [
    der(0xa0, der(0x02, Buffer.of(2))),
    der(0x02, serial),
    algorithm,
    nameOf(by?.name ?? name),
    sequence(...(options.days ?? [-1, 100]).map(timeOf)),
    nameOf(name, options.nameType),
    createPublicKey(key).export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(...all)),
  ]);
  return { name, serial, key, der: bytes, pem: toPem(bytes), by };
}

export function rsaKey(modulusLength: number): KeyObject {
  return generateKeyPairSync('rsa', { modulusLength }).privateKey;
}

/** Returns a key with its certificate and those of the authorities below the root, in PEM. */
export function keyStoreOf(holder: Holder): string {
  let text = `${holder.key.export({ type: 'pkcs8', format: 'pem' })}${holder.pem}`;
  for (let next = holder.by; next?.by; next = next.by) text += next.pem;
  return text;
}

export type ListOptions = {
  readonly revoked?: readonly Holder[];
  readonly days?: Days;
  readonly digest?: Digest;
  readonly extensions?: readonly Buffer[];
};

/** Makes a revocation list in DER. */
export function listOf(authority: Holder, options: ListOptions = {}): Buffer {
  const { revoked = [], days = [-1, 7], extensions: all = [] } = options;
  const entries = revoked.map(({ serial }) => sequence(der(0x02, serial), timeOf(-1)));
  return signed(authority.key, options.digest, (algorithm) => [
    der(0x02, Buffer.of(1)),
    algorithm,
    nameOf(authority.name),
    ...days.map(timeOf),
    ...(entries.length === 0 ? [] : [sequence(...entries)]),
    ...(all.length === 0 ? [] : [der(0xa0, sequence(...all))]),
  ]);
}

function signed(
  key: KeyObject,
  digest: Digest | undefined,
  fields: (algorithm: Buffer) => readonly Buffer[],
): Buffer {
  const type = key.asymmetricKeyType;
  const id = oid(SIGNATURES[`${type} ${digest ?? 'sha256'}`]!);
  const algorithm = type === 'rsa' ? sequence(id, der(0x05)) : sequence(id);
  const data = sequence(...fields(algorithm));
  return sequence(data, algorithm, der(0x03, Buffer.of(0), sign(digest ?? 'sha256', data, key)));
}

function alternativeName(host: string): Buffer {
  if (host === '::1') return der(0x87, Buffer.alloc(16).fill(1, 15));
  if (!/^\d+(\.\d+){3}$/.test(host)) return der(0x82, Buffer.from(host));
  return der(0x87, Buffer.from(host.split('.').map(Number)));
}

function pointOf(url: string): Buffer {
  return sequence(der(0xa0, der(0xa0, der(0x86, Buffer.from(url)))));
}

function extension(id: string, value: Buffer, isCritical = false): Buffer {
  return sequence(oid(id), ...(isCritical ? [TRUE] : []), der(0x04, value));
}

function nameOf(name: string, type = '550403'): Buffer {
  return sequence(der(0x31, sequence(oid(type), der(0x0c, Buffer.from(name)))));
}

function timeOf(days: number): Buffer {
  const digits = new Date(Date.now() + days * 86_400_000).toISOString().replace(/\D/g, '');
  return der(0x17, Buffer.from(`${digits.slice(2, 14)}Z`));
}

function oid(hex: string): Buffer {
  return der(0x06, Buffer.from(hex, 'hex'));
}

function sequence(...parts: readonly Buffer[]): Buffer {
  return der(0x30, ...parts);
}
