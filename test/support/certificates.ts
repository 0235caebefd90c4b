/** Certificates for tests of TLS, with the keys, in each format that servers read. */
import { execFile, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { appendFile, copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import path from 'node:path/posix';
import { promisify } from 'node:util';

/** Password of the PKCS12 and JKS files. The PEM files are not encrypted. */
export const STORE_PASSWORD = 'okapi-test';

/** Files with the same content in different formats. */
export type StoreFiles = { readonly pem: string; readonly pkcs12: string; readonly jks: string };

/** A key with its certificate. The files of `StoreFiles` contain both. */
export type KeyFiles = StoreFiles & {
  /** PEM file with the key only. */
  readonly key: string;
  /** PEM file with the certificate only. */
  readonly certificate: string;
};

export type Certificates = {
  /** Certificate of the authority that has signed the others, as a trust store. */
  readonly ca: StoreFiles;
  readonly server: KeyFiles;
  readonly client: KeyFiles;
  /** Signs another certificate, for these host names and addresses. */
  issue(name: string, hosts?: readonly string[], options?: IssueOptions): Promise<KeyFiles>;
};

export type IssueOptions = {
  /** Name of the holder, as openssl reads it. Defaults to one that contains the file's name. */
  readonly subject?: string;
  readonly validDays?: string;
  /** Extensions beside the host names, each on a line as in a file of openssl. */
  readonly extensions?: string;
};

export type CertificateOptions = {
  /** `pem`: only the PEM files exist, for which openssl is sufficient. Defaults to `all`. */
  readonly formats?: 'all' | 'pem';
  /** Host names and addresses in both certificates. Defaults to those of the loopback interface. */
  readonly hosts?: readonly string[];
  /** Days for which the authority itself is valid; `0` for one that has expired. */
  readonly authorityDays?: string;
};

const LOOPBACK = ['localhost', '127.0.0.1', '::1'] as const;
const VALID_DAYS = '2';
/** Name of the authority. */
export const AUTHORITY = '/CN=Okapi test authority';
/** The `openssl` of macOS is LibreSSL, so neither encoding nor digest is left to the defaults. */
const NEW_KEY = [
  ...['-newkey', 'ec', '-nodes', '-pkeyopt', 'ec_paramgen_curve:prime256v1'],
  ...['-pkeyopt', 'ec_param_enc:named_curve'],
] as const;
const CA_EXTENSIONS = `basicConstraints = critical, CA:TRUE
keyUsage = critical, keyCertSign, cRLSign
subjectKeyIdentifier = hash
`;
/** Alias of the entry in PKCS12 and JKS files. */
const ALIAS = 'okapi';
/** Options of keytool's JVM, which runs for less than a second. */
const QUICK_START = ['-J-XX:+UseSerialGC', '-J-XX:TieredStopAtLevel=1'];

const run = promisify(execFile);

/**
 * Returns the `skip` option of a test that makes certificates. With CI=true, it is always false.
 */
export function skipWithoutCertificates(formats: 'all' | 'pem' = 'all'): string | false {
  if (process.env['CI'] === 'true') return false;
  const missing = (formats === 'pem' ? ['openssl'] : ['openssl', 'keytool']).filter(
    (program) => spawnSync(program, ['-help'], { stdio: 'ignore' }).error !== undefined,
  );
  return missing.length === 0 ? false : `not installed: ${missing.join(', ')}`;
}

/**
 * Makes a certificate authority with a certificate for a server and one for a client. Each call
 * makes another authority, which does not trust the others.
 */
export async function makeCertificates(
  directory: string,
  { formats = 'all', hosts = LOOPBACK, authorityDays = VALID_DAYS }: CertificateOptions = {},
): Promise<Certificates> {
  await mkdir(directory, { recursive: true });
  const at = (name: string): string => path.join(directory, name);
  await writeFile(at('ca.cnf'), CA_EXTENSIONS);
  await openssl(
    ['req', '-new', ...NEW_KEY, '-subj', AUTHORITY],
    ['-keyout', at('ca.key'), '-out', at('ca.csr')],
  );
  await openssl(
    ['x509', '-req', '-in', at('ca.csr'), '-signkey', at('ca.key'), '-days', authorityDays],
    ['-sha256', '-extfile', at('ca.cnf'), '-out', at('ca.pem')],
  );
  const ca: StoreFiles = { pem: at('ca.pem'), pkcs12: at('ca.p12'), jks: at('ca.jks') };
  const issue: Certificates['issue'] = (name, names = hosts, options = {}) =>
    makeKey({ directory, name, hosts: names, formats, ...options });
  const [server, client] = await Promise.all([
    issue('server'),
    issue('client'),
    ...(formats === 'all'
      ? [trust(ca.pem, ca.pkcs12, 'PKCS12'), trust(ca.pem, ca.jks, 'JKS')]
      : []),
  ]);
  return { ca, server, client, issue };
}

async function makeKey(
  what: IssueOptions & {
    readonly directory: string;
    readonly name: string;
    readonly hosts: readonly string[];
    readonly formats: 'all' | 'pem';
  },
): Promise<KeyFiles> {
  const { directory, name, hosts, formats } = what;
  const { subject = `/O=Okapi/CN=${name}`, validDays = VALID_DAYS, extensions = '' } = what;
  const at = (ending: string): string => path.join(directory, `${name}.${ending}`);
  const [ca, caKey] = ['ca.pem', 'ca.key'].map((file) => path.join(directory, file));
  const files = {
    key: at('key'),
    certificate: at('crt'),
    pem: at('pem'),
    pkcs12: at('p12'),
    jks: at('jks'),
  };
  const names = hosts.map((host) => `${isIP(host) === 0 ? 'DNS' : 'IP'}:${host}`);
  const hostLine = names.length === 0 ? '' : `subjectAltName = ${names.join(', ')}\n`;
  await writeFile(at('cnf'), hostLine + extensions);
  await openssl(
    ['req', '-new', ...NEW_KEY, '-subj', subject],
    ['-keyout', files.key, '-out', at('csr')],
  );
  await openssl(
    ['x509', '-req', '-in', at('csr'), '-CA', ca!, '-CAkey', caKey!, '-days', validDays],
    ['-set_serial', String(randomInt(1, 2 ** 47)), '-extfile', at('cnf')],
    ['-sha256', '-out', files.certificate],
  );
  await copyFile(files.key, files.pem);
  await appendFile(files.pem, await readFile(files.certificate));
  if (formats === 'all') {
    await openssl(
      ['pkcs12', '-export', '-in', files.pem, '-certfile', ca!, '-name', ALIAS],
      ['-out', files.pkcs12, '-passout', `pass:${STORE_PASSWORD}`],
    );
    await keytool(
      ['-importkeystore', '-srckeystore', files.pkcs12, '-srcstorepass', STORE_PASSWORD],
      ['-destkeystore', files.jks, '-deststoretype', 'JKS', '-deststorepass', STORE_PASSWORD],
    );
  }
  return files;
}

/** Writes a trust store. Java ignores the certificates in those that openssl writes. */
function trust(certificate: string, store: string, type: 'JKS' | 'PKCS12'): Promise<void> {
  return keytool(
    ['-importcert', '-file', certificate, '-alias', ALIAS],
    ['-keystore', store, '-storetype', type, '-storepass', STORE_PASSWORD],
  );
}

async function openssl(...args: readonly (readonly string[])[]): Promise<void> {
  await run('openssl', args.flat());
}

async function keytool(...args: readonly (readonly string[])[]): Promise<void> {
  await run('keytool', [...QUICK_START, ...args.flat(), '-noprompt']);
}
