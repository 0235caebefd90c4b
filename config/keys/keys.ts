import { type ConfigKey, used } from './key.ts';
import { CORE_KEYS } from './keys-core.ts';
import { LIMIT_KEYS } from './keys-limits.ts';
import { OPERATION_KEYS } from './keys-operations.ts';
import { QUORUM_KEYS } from './keys-quorum.ts';
import { SECURITY_KEYS } from './keys-security.ts';
import { TLS_KEYS } from './keys-tls.ts';
import { text } from './value-types.ts';

type Row = (
  | typeof CORE_KEYS
  | typeof QUORUM_KEYS
  | typeof LIMIT_KEYS
  | typeof SECURITY_KEYS
  | typeof TLS_KEYS
  | typeof OPERATION_KEYS
)[number];

/** The name of any key. */
export type KeyName = Row['name'];
/** The name of a key, or of a member of a numbered family. */
export type WrittenName = KeyName | `${'server' | 'authProvider'}.${string}`;
export type KnownKey = ConfigKey<KeyName>;

/** The type of the value of each key. */
export type KeyValues = { [Key in Row as Key['name']]: ReturnType<Key['read']> };

/** The type of each field that a key names, by its path in `Config`. */
type FieldValues = { [Key in Row as NonNullable<Key['field']>]: ReturnType<Key['read']> };

/** The fields whose path is `Prefix` and a name: `''` for `Config` itself, or as in `'http.'`. */
export type Fields<Prefix extends string> = {
  readonly [Path in keyof FieldValues as NameIn<Prefix, Path>]: FieldValues[Path];
};
type NameIn<Prefix extends string, Path> = Path extends `${Prefix}${infer Name}`
  ? Exclude<Name, `${string}.${string}`>
  : never;

/** Keys that enable TLS with the files of `ssl.*`, and with those of `ssl.quorum.*`. */
const CLIENT_TLS: readonly KeyName[] = ['secureClientPort', 'client.portUnification'];
const PEER_TLS: readonly KeyName[] = [
  'sslQuorum',
  'portUnification',
  'admin.forceHttps',
  'admin.portUnification',
  'admin.needClientAuth',
];
const ANY_TLS = [...CLIENT_TLS, ...PEER_TLS];

const ABOUT_TRUST = /^ssl\..*(store|trust|verif|valid|identif|client.?auth|revo[ck]|crl|ocsp)/i;

/**
 * All keys that Apache ZooKeeper 3.10 reads from zoo.cfg or from `-D`, with or without effect in
 * this release.
 *
 * Apache ZooKeeper turns keys that its parser does not know into Java properties `zookeeper.<key>`.
 * Okapi makes no such distinction.
 */
export const KEYS: readonly KnownKey[] = [
  ...CORE_KEYS,
  ...QUORUM_KEYS,
  ...LIMIT_KEYS,
  ...SECURITY_KEYS.map(protecting),
  ...TLS_KEYS.map(protecting).map(withTlsSwitches),
  ...OPERATION_KEYS,
];

const BY_NAME: ReadonlyMap<string, KnownKey> = new Map(
  KEYS.filter((key) => key.family === undefined).flatMap((key) =>
    [key.name, ...(key.aliases ?? [])].map((name) => [name, key] as const),
  ),
);
const FAMILIES = KEYS.filter((key) => key.family !== undefined);

/** Returns the key of a name, an alias or a member of a family; undefined if it is unknown. */
export function findKey(name: string): KnownKey | undefined {
  return BY_NAME.get(name) ?? FAMILIES.find((key) => key.family!.test(name));
}

/**
 * Returns a placeholder for an unknown `ssl.*` key that names a store, verification or revocation;
 * undefined for any other name. A later Apache release may reject certificates because of it.
 */
export function unknownTrustKey(written: string): ConfigKey | undefined {
  const name = written.replace(/^zookeeper\./, '');
  if (!ABOUT_TRUST.test(name) || findKey(name) !== undefined) return undefined;
  return used(name, text(), { meaning: '', protects: true, onlyWith: ANY_TLS });
}

/** Names of all keys and aliases without families, for suggestions. */
export const KEY_NAMES: readonly string[] = [...BY_NAME.keys()];

/** Returns the key with `protects`, unless it has that field or does not apply to Node.js. */
function protecting(key: KnownKey): KnownKey {
  return { protects: key.status.kind !== 'notApplicable', ...key };
}

/** Returns the key with `onlyWith` if it is a detail of TLS for clients, for peers, or for both. */
function withTlsSwitches(key: KnownKey): KnownKey {
  if (/^(ssl\.quorum\.|sslQuorumReload)/.test(key.name)) return { onlyWith: PEER_TLS, ...key };
  if (/^(ssl\.|client\.certReload)/.test(key.name)) return { onlyWith: CLIENT_TLS, ...key };
  const isOfJvm = /^(javax?|jdk|com\.sun)\./.test(key.name);
  return isOfJvm ? { onlyWith: ANY_TLS, ...key } : key;
}
