import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import path from 'node:path';
import { unlessThrown } from '../../../lib/error-code.ts';
import { KerberosError } from '../kerberos-error.ts';
import { type KeytabEntry, MAX_KEYTAB_BYTES, parseKeytab, usableKeys } from '../keytab.ts';
import type { Krb5Conf } from '../krb5-conf.ts';
import { LoginError } from '../login-error.ts';
import { type LoginOptions, pathOfFileName } from '../login-options.ts';
import {
  formatPrincipal,
  isSameIgnoringCase,
  isSamePrincipal,
  type Principal,
} from '../principal.ts';
import { listPrincipals, listTypes } from '../service-keys.ts';
import { principalOf } from '../service-names.ts';
import { MAX_TICKET_CACHE_BYTES, parseTicketCache, type TicketCache } from '../ticket-cache.ts';
import type { CredentialStores } from '../ticket-source.ts';

/** Where MIT's programs and Java have the cache if nothing names one. */
const DEFAULT_CACHE = '/tmp/krb5cc_%{uid}';
const DEFAULT_KEYTAB = '/etc/krb5.keytab';

/** Returns readers of the keytab and the ticket cache that the options name. */
export function credentialFiles(options: LoginOptions, conf: Krb5Conf): CredentialStores {
  return {
    readCache: options.usesTicketCache ? () => readCache(options, conf) : null,
    readKeys: options.usesKeytab ? () => readKeys(options, conf) : null,
  };
}

async function readKeys(options: LoginOptions, conf: Krb5Conf): Promise<readonly KeytabEntry[]> {
  const file = options.keytab ?? pathOfFileName(expanded(conf.defaultKeytabName ?? DEFAULT_KEYTAB));
  const what = `the keytab ${file}`;
  const remedy = 'name a keytab that this user can read';
  const entries = await parsing({ file, what, remedy, maxBytes: MAX_KEYTAB_BYTES }, parseKeytab);
  if (entries.length === 0) throw unusable(what, 'it has no keys', 'export it again');
  const first = entries[0]!.principal;
  const { principal: name } = options;
  if (name === null && !entries.every((it) => isSamePrincipal(it.principal, first))) {
    throw unusable(what, `it has keys of ${listPrincipals(entries)}`, 'name one as the principal');
  }
  const principal = name === null ? first : principalOf(name, conf.defaultRealm ?? first.realm);
  const keys = usableKeys(entries, principal);
  if (keys.length > 0) return keys;
  const own = entries.filter((entry) => isSameIgnoringCase(entry.principal, principal));
  if (own.length === 0) {
    const why = `it has no key of ${formatPrincipal(principal)}, only of ${listPrincipals(entries)}`;
    throw unusable(what, why, 'correct the principal, or export its keys');
  }
  throw new LoginError(
    'ENCRYPTION_TYPE',
    `cannot use ${what}: its keys have the encryption types ${listTypes(own)}, and only AES is supported; enable AES for the account, and export the keytab again`,
  );
}

async function readCache(
  options: LoginOptions,
  conf: Krb5Conf,
): Promise<TicketCache & { readonly name: string }> {
  const name = options.ticketCache ?? (process.env['KRB5CCNAME'] || defaultCache(conf));
  const what = `the ticket cache ${name}`;
  const source = { file: await cacheFile(name), what, maxBytes: MAX_TICKET_CACHE_BYTES };
  const cache = await parsing({ ...source, remedy: 'run kinit' }, parseTicketCache);
  const wanted: Principal =
    options.principal === null ? cache.client : principalOf(options.principal, cache.client.realm);
  if (isSameIgnoringCase(wanted, cache.client)) return { ...cache, name };
  const why = `it belongs to ${formatPrincipal(cache.client)}`;
  throw unusable(what, why, `run kinit ${formatPrincipal(wanted)}`);
}

function defaultCache({ defaultCacheName }: Krb5Conf): string {
  const usual = expanded(DEFAULT_CACHE);
  const configured = expanded(defaultCacheName ?? DEFAULT_CACHE);
  // Where krb5.conf names a cache that Java cannot read, its users keep a file at the usual place.
  return isUnsupported(configured) && existsSync(usual) ? usual : configured;
}

function isUnsupported(name: string): boolean {
  return /^(?!(?:FILE|DIR):)[a-z]{2,}:/i.test(name);
}

/** Returns the file of `path`, `FILE:path`, `DIR::path`, or the primary one of `DIR:directory`. */
async function cacheFile(name: string): Promise<string> {
  if (isUnsupported(name)) {
    const remedy = `run export KRB5CCNAME=FILE:${expanded(DEFAULT_CACHE)} and kinit, or use a keytab`;
    throw unusable(`the ticket cache ${name}`, 'only the types FILE and DIR are supported', remedy);
  }
  if (name.startsWith('DIR::')) return name.slice('DIR::'.length);
  if (!name.startsWith('DIR:')) return pathOfFileName(name);
  const directory = name.slice('DIR:'.length);
  const primary = await readFile(path.join(directory, 'primary'), 'utf8').catch(() => 'tkt');
  return path.join(directory, path.basename(primary.trim()));
}

/** Replaces the parameters in a name of krb5.conf. */
function expanded(name: string): string {
  return name
    .replace(/%\{(?:uid|euid|USERID)\}/g, () => `${process.getuid?.()}`)
    .replace(/%\{TEMP\}/g, () => tmpdir())
    .replace(/%\{username\}/g, (parameter) => userName() ?? parameter);
}

/** Null for a user id without an entry in the system's database, as in containers. */
function userName(): string | null {
  return unlessThrown(() => userInfo().username, null);
}

async function parsing<T>(
  source: Readonly<Record<'file' | 'what' | 'remedy', string>> & { readonly maxBytes: number },
  parse: (bytes: Buffer) => T,
): Promise<T> {
  const { file, what, remedy, maxBytes } = source;
  const failed = (error: NodeJS.ErrnoException): never => {
    throw unusable(what, error.code === 'ENOENT' ? 'it does not exist' : error.message, remedy);
  };
  const facts = await stat(file).catch(failed);
  if (!facts.isFile() || facts.size > maxBytes) {
    throw unusable(what, `it is not a file of at most ${maxBytes} bytes`, remedy);
  }
  const bytes = await readFile(file).catch(failed);
  try {
    return parse(bytes);
  } catch (error) {
    if (!(error instanceof KerberosError)) throw error;
    throw unusable(what, error.message, remedy);
  }
}

function unusable(what: string, why: string, remedy: string): LoginError {
  return new LoginError('CONFIGURATION', `cannot use ${what}: ${why}; ${remedy}`);
}
