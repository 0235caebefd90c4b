import type { ConfigKey } from './key.ts';
import { CORE_KEYS } from './keys-core.ts';
import { LIMIT_KEYS } from './keys-limits.ts';
import { OPERATION_KEYS } from './keys-operations.ts';
import { QUORUM_KEYS } from './keys-quorum.ts';
import { SECURITY_KEYS } from './keys-security.ts';
import { TLS_KEYS } from './keys-tls.ts';

/**
 * All keys that Apache ZooKeeper 3.9 reads from zoo.cfg or from `-D`, with or without effect in
 * this release.
 *
 * Apache ZooKeeper turns keys that its parser does not know into Java properties `zookeeper.<key>`.
 * Okapi makes no such distinction.
 */
export const KEYS: readonly ConfigKey[] = [
  ...CORE_KEYS,
  ...QUORUM_KEYS,
  ...LIMIT_KEYS,
  ...SECURITY_KEYS.map(protecting),
  ...TLS_KEYS.map(protecting).map(withTlsSwitches),
  ...OPERATION_KEYS,
];

const BY_NAME: ReadonlyMap<string, ConfigKey> = new Map(
  KEYS.filter((key) => key.family === undefined).flatMap((key) =>
    [key.name, ...(key.aliases ?? [])].map((name) => [name, key] as const),
  ),
);
const FAMILIES: readonly ConfigKey[] = KEYS.filter((key) => key.family !== undefined);

/** Returns the key of a name, an alias or a member of a family; undefined if it is unknown. */
export function findKey(name: string): ConfigKey | undefined {
  return BY_NAME.get(name) ?? FAMILIES.find((key) => key.family!.test(name));
}

/** Names of all keys and aliases without families, for suggestions. */
export const KEY_NAMES: readonly string[] = [...BY_NAME.keys()];

/** Returns the key with `protects`, unless it has that field or does not apply to Node.js. */
function protecting(key: ConfigKey): ConfigKey {
  return { protects: key.status.kind !== 'notApplicable', ...key };
}

/** Returns the key with `onlyWith` if it is a detail of TLS for clients, for peers, or for both. */
function withTlsSwitches(key: ConfigKey): ConfigKey {
  const clients = ['secureClientPort', 'client.portUnification'];
  const admin = ['admin.forceHttps', 'admin.portUnification', 'admin.needClientAuth'];
  const peers = ['sslQuorum', 'portUnification', ...admin];
  if (/^(ssl\.quorum\.|sslQuorumReload)/.test(key.name)) return { onlyWith: peers, ...key };
  if (/^(ssl\.|client\.certReload)/.test(key.name)) return { onlyWith: clients, ...key };
  const isOfJvm = /^(javax?|jdk|com\.sun)\./.test(key.name);
  return isOfJvm ? { onlyWith: [...clients, ...peers], ...key } : key;
}
