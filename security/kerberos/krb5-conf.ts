import { isUndecodable, NOT_UTF8 } from '../../lib/decode-text.ts';

/** Where Java and MIT's programs look for the configuration if nothing names a file. */
export const DEFAULT_KRB5_CONF = '/etc/krb5.conf';

/** Limit of the files that one configuration includes. It also ends a circle of includes. */
const MAX_KRB5_CONF_FILES = 200;
/** Limit of the characters of one file. */
export const MAX_KRB5_CONF_CHARS: number = 1 << 20;
/** Limit of nested `{`. Real files have two levels. */
const MAX_DEPTH = 16;
const DAY_MS = 86_400_000;

/** What Okapi uses of a krb5.conf. */
export type Krb5Conf = {
  readonly defaultRealm: string | null;
  /** Largest accepted difference between two clocks. */
  readonly clockSkewMs: number;
  /** Numbers of the AES types that keys may have, the preferred first; empty if none is allowed. */
  readonly permittedEnctypes: readonly number[];
  /** Those of them that a client asks for in a login, and for a service. */
  readonly loginEnctypes: readonly number[];
  readonly serviceEnctypes: readonly number[];
  /** Values of `kdc` by realm, as written: `host`, `host:port`, `tcp/host`, or a URL. */
  readonly kdcs: ReadonlyMap<string, readonly string[]>;
  /** Whether SRV records name the KDCs of a realm that has no `kdc`. */
  readonly looksUpKdcs: boolean;
  /** Realms by host, or by `.domain`, in lower case. */
  readonly domainRealms: ReadonlyMap<string, string>;
  /** `default_ccache_name` and `default_keytab_name`, with parameters such as `%{uid}`. */
  readonly defaultCacheName: string | null;
  readonly defaultKeytabName: string | null;
  /** Life that a client asks for its tickets. */
  readonly ticketLifetimeMs: number;
};

/** Access to the files of a configuration. Each function rejects if the path is not readable. */
export interface Krb5ConfFiles {
  /** Returns the text of a file without a byte order mark; null if it does not exist. */
  readText(path: string): Promise<string | null>;
  /** Returns the names in a directory; null if it does not exist. */
  list(directory: string): Promise<readonly string[] | null>;
}

/** A krb5.conf is not usable. The message has the file, the line and a remedy. */
export class Krb5ConfError extends Error {
  override readonly name: string = 'Krb5ConfError';
}

/** A line `key = value`. The path has the section, the enclosing blocks and the key. */
type Relation = {
  readonly path: readonly string[];
  readonly value: string;
  /** `file:line`. */
  readonly place: string;
};

type Include = {
  readonly directive: 'include' | 'includedir';
  readonly target: string;
  readonly place: string;
};

/** The AES types by their names and families in krb5.conf. */
const ENCTYPES: readonly (readonly [number, ...string[]])[] = [
  [18, 'aes256-cts-hmac-sha1-96', 'aes256-cts', 'aes256-sha1', 'aes-sha1'],
  [17, 'aes128-cts-hmac-sha1-96', 'aes128-cts', 'aes128-sha1', 'aes-sha1'],
  [20, 'aes256-cts-hmac-sha384-192', 'aes256-sha2', 'aes-sha2'],
  [19, 'aes128-cts-hmac-sha256-128', 'aes128-sha2', 'aes-sha2'],
];

/** The configuration of a machine without a krb5.conf. */
export const EMPTY_KRB5_CONF: Krb5Conf = toConf([]);

/**
 * Reads krb5.conf files with all that they include. Of several values of a key, the first counts.
 * Returns null if none of the files exists.
 *
 * @param paths one file, or those of `KRB5_CONFIG`
 * @throws Krb5ConfError
 */
export async function readKrb5Conf(
  paths: readonly string[],
  files: Krb5ConfFiles,
): Promise<Krb5Conf | null> {
  const relations: Relation[] = [];
  let fileCount = 0;
  const read = async (path: string): Promise<boolean> => {
    const text = await files.readText(path).catch(unreadable(path));
    if (text === null) return false;
    fileCount += 1;
    if (fileCount > MAX_KRB5_CONF_FILES) {
      const why = `more than ${MAX_KRB5_CONF_FILES} files are included`;
      throw new Krb5ConfError(`cannot read ${path}: ${why}; look for a file that includes itself`);
    }
    for (const entry of parseEntries(text, path)) {
      if ('directive' in entry) await include(entry);
      else relations.push(entry);
    }
    return true;
  };
  const include = async ({ directive, target, place }: Include): Promise<void> => {
    if (directive === 'include') {
      if (await read(target)) return;
      throw new Krb5ConfError(`${place}: ${target} does not exist; create it, or remove the line`);
    }
    // Java skips a missing directory, which is usual where a host's file is mounted in a container.
    const names = (await files.list(target).catch(unreadable(target))) ?? [];
    const included = names.filter((name) => /^[\w-]+$|^[^.].*\.conf$/.test(name));
    for (const name of included.sort()) await read(`${target.replace(/\/$/, '')}/${name}`);
  };
  for (const path of paths) await read(path);
  return fileCount === 0 ? null : toConf(relations);
}

/** Returns the realm that `[domain_realm]` gives a host; null if no line applies. */
export function realmOfHost({ domainRealms }: Krb5Conf, host: string): string | null {
  // `a.b.c`, `.b.c`, `b.c`, `.c`, `c`
  for (let name = host.toLowerCase().replace(/\.$/, ''); name !== '';) {
    const realm = domainRealms.get(name);
    if (realm !== undefined) return realm;
    name = name.startsWith('.') ? name.slice(1) : name.replace(/^[^.]*/, '');
  }
  return null;
}

function unreadable(path: string): (error: Error) => never {
  return (cause) => {
    const text = `cannot read ${path}: ${cause.message}; make it readable for this user`;
    throw new Krb5ConfError(text, { cause });
  };
}

/**
 * ```
 * line = "[" section "]" / key "=" value / key "=" "{" / "}" / ( "include" / "includedir" ) path
 * ```
 */
function parseEntries(text: string, file: string): readonly (Relation | Include)[] {
  if (text.length > MAX_KRB5_CONF_CHARS) {
    const why = `it has more than ${MAX_KRB5_CONF_CHARS} characters`;
    throw new Krb5ConfError(`cannot read ${file}: ${why}; name a krb5.conf`);
  }
  const entries: (Relation | Include)[] = [];
  /** The section and the open blocks. */
  let open: readonly string[] = [];
  /** Key of the previous line if it had no value, so that its `{` can follow. */
  let bareKey: string | null = null;
  const lines = text
    .split(/\r\n?|\n/)
    .flatMap((whole, index) => splitAtBraces(whole.trim()).map((line) => ({ line, index })));
  for (const { line, index } of lines) {
    if (line === '' || /^[#;]/.test(line)) continue;
    const place = `${file}:${index + 1}`;
    const directive = /^(include|includedir)\s+([^\s=].*)$/.exec(line);
    // The file belongs to the whole machine, and other sections can have texts for other programs.
    const isUsed = directive !== null || /^(libdefaults|realms|domain_realm)$/.test(open[0] ?? '');
    if (line.includes('\0') || (isUsed && isUndecodable(withoutComment(line)))) {
      throw new Krb5ConfError(`${place}: the line ${NOT_UTF8}`);
    }
    const equals = line.indexOf('=');
    let block: string | null = null;
    const previousKey = bareKey;
    bareKey = null;
    if (directive !== null) {
      entries.push({ directive: directive[1] as 'include', target: directive[2]!, place });
    } else if (line.startsWith('[') && line.includes(']')) {
      open = [line.slice(1, line.indexOf(']')).trim().toLowerCase()];
    } else if (open.length === 0) {
      // MIT's programs ignore all text before the first section.
    } else if (line.startsWith('}')) {
      if (open.length === 1) throw new Krb5ConfError(`${place}: } closes no block; remove it`);
      open = open.slice(0, -1);
    } else if (line === '{' && previousKey !== null) {
      block = previousKey;
    } else if (equals > 0) {
      const key = unquoted(line.slice(0, equals).trim().replace(/\*$/, ''));
      const value = withoutComment(line.slice(equals + 1).trim());
      if (value === '{') block = key;
      else if (value === '') bareKey = key;
      else entries.push({ path: [...open, key], value: unquoted(value), place });
    } else {
      throw new Krb5ConfError(`${place}: the line has no =; write key = value, or begin it with #`);
    }
    if (block !== null) open = [...open, block];
    if (open.length > MAX_DEPTH) throw new Krb5ConfError(`${place}: too many open blocks; add }`);
  }
  return entries;
}

/** Splits `{ key = value`, which Java accepts, and `REALM = { key = value }` into lines. */
function splitAtBraces(line: string): readonly string[] {
  const opening = /^(?:[^#;={]+=\s*)?\{(?=\s*(?:[#;]|\}$|[\w-]+\s*=))/.exec(line)?.[0];
  if (opening === undefined) return [line];
  const rest = withoutComment(` ${line.slice(opening.length)}`).trim();
  return /(?:^|\s)\}$/.test(rest) ? [opening, rest.slice(0, -1).trim(), '}'] : [opening, rest];
}

/** No value that Okapi uses has a blank followed by `#` or `;`, and people write comments there. */
function withoutComment(value: string): string {
  const quotedPart = /^"[^"]*"/.exec(value);
  if (quotedPart !== null) return quotedPart[0];
  const at = value.search(/\s[#;]/);
  return at < 0 ? value : value.slice(0, at).trimEnd();
}

function unquoted(value: string): string {
  return /^(["']).*\1$/.test(value) ? value.slice(1, -1) : value;
}

function toConf(relations: readonly Relation[]): Krb5Conf {
  const defaults = new Map<string, Relation>();
  const kdcs = new Map<string, string[]>();
  const domainRealms = new Map<string, string>();
  for (const relation of relations) {
    const { path, value } = relation;
    const [section, name = '', key] = path;
    const lowerName = name.toLowerCase();
    if (section === 'libdefaults' && path.length === 2 && !defaults.has(lowerName)) {
      defaults.set(lowerName, relation);
    } else if (section === 'domain_realm' && path.length === 2 && !domainRealms.has(lowerName)) {
      domainRealms.set(lowerName, value);
    } else if (section === 'realms' && path.length === 3 && key === 'kdc') {
      if (!kdcs.has(name)) kdcs.set(name, []);
      for (const kdc of value.split(/[\s,]+/)) if (kdc !== '') kdcs.get(name)!.push(kdc);
    }
  }
  const text = (key: string): string | null => defaults.get(key)?.value || null;
  const isOn = (key: string): boolean => !/^(n|no|false|nil|0|off)$/i.test(text(key) ?? '');
  const permittedEnctypes = enctypesOf(text('permitted_enctypes'));
  const asked = (key: string): readonly number[] =>
    text(key) === null
      ? permittedEnctypes
      : enctypesOf(text(key)).filter((type) => permittedEnctypes.includes(type));
  return {
    defaultRealm: text('default_realm'),
    clockSkewMs: clockSkewMsOf(defaults.get('clockskew')),
    permittedEnctypes,
    loginEnctypes: asked('default_tkt_enctypes'),
    serviceEnctypes: asked('default_tgs_enctypes'),
    kdcs,
    looksUpKdcs: isOn(defaults.has('dns_lookup_kdc') ? 'dns_lookup_kdc' : 'dns_fallback'),
    domainRealms,
    defaultCacheName: text('default_ccache_name'),
    defaultKeytabName: text('default_keytab_name'),
    // The KDC decides about the life of a ticket, so that an unknown form does no harm.
    ticketLifetimeMs: Math.min(durationMs(text('ticket_lifetime') ?? '') || DAY_MS, 365 * DAY_MS),
  };
}

/** Parses a list such as `aes256-cts rc4-hmac` or `DEFAULT -aes128-cts` into its AES types. */
function enctypesOf(list: string | null): readonly number[] {
  const types = new Set<number>();
  for (const word of (list ?? 'default').toLowerCase().split(/[\s,]+/)) {
    const name = word.replace(/^[+-]/, '');
    for (const [type, ...names] of ENCTYPES) {
      if (![...names, 'aes', 'default', `${type}`].includes(name)) continue;
      if (word.startsWith('-')) types.delete(type);
      else types.add(type);
    }
  }
  return [...types];
}

function clockSkewMsOf(relation: Relation | undefined): number {
  if (relation === undefined) return 300_000;
  const ms = durationMs(relation.value);
  if (ms !== null) return ms;
  const what = `clockskew = ${relation.value}`;
  throw new Krb5ConfError(`${relation.place}: ${what} is no duration; write 300 or 5m`);
}

/** Parses seconds, `h:m[:s]`, `1d 2h 3m 4s`, or Heimdal's `1 day 2 hours`; null for other text. */
function durationMs(text: string): number | null {
  const value = text
    .toLowerCase()
    .replace(/(?:day|hour|hr|minute|min|second|sec)s?/g, (unit) => unit[0]!)
    .replace(/\s/g, '');
  const match =
    /^(?:(\d{1,9})d)?(?:(\d{1,9})h)?(?:(\d{1,9})m)?(?:(\d{1,9})s?)?$/.exec(value) ??
    /^()(\d{1,9}):(\d\d?)(?::(\d\d?))?$/.exec(value);
  if (match === null || value === '') return null;
  const part = (index: number): number => Number(match[index] ?? 0);
  return (((part(1) * 24 + part(2)) * 60 + part(3)) * 60 + part(4)) * 1000;
}
