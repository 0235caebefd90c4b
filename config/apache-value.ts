import type { KeyName, KnownKey } from './keys/keys.ts';
import type { Value } from './keys/value-types.ts';

/**
 * Keys that the parser of Apache ZooKeeper reads itself, only from zoo.cfg. It does not start if a
 * value is invalid. All other keys become Java properties.
 */
export const PARSED: ReadonlySet<string> = new Set<KeyName>([
  'dataDir',
  'dataLogDir',
  'clientPort',
  'clientPortAddress',
  'secureClientPort',
  'secureClientPortAddress',
  'observerMasterPort',
  'clientPortListenBacklog',
  'tickTime',
  'maxClientCnxns',
  'minSessionTimeout',
  'maxSessionTimeout',
  'initLimit',
  'syncLimit',
  'connectToLearnerMasterLimit',
  'electionAlg',
  'peerType',
  'dynamicConfigFile',
  'server.N',
  'group.N',
  'weight.N',
  'oraclePath',
  'autopurge.snapRetainCount',
  'autopurge.purgeInterval',
  'localSessionsEnabled',
  'localSessionsUpgradingEnabled',
  'quorumListenOnAllIPs',
  'syncEnabled',
  'standaloneEnabled',
  'reconfigEnabled',
  'sslQuorum',
  'portUnification',
  'sslQuorumReloadCertFiles',
  'quorum.auth.enableSasl',
  'quorum.auth.serverRequireSasl',
  'quorum.auth.learnerRequireSasl',
]);

/**
 * Properties with an invalid value of which Apache ZooKeeper does not start. It replaces invalid
 * values of all others by the default.
 */
const STRICT: ReadonlySet<KeyName> = new Set([
  'cnxTimeout',
  'connection_throttle_drop_increase',
  'connection_throttle_drop_decrease',
  'connection_throttle_decrease_ratio',
  'DigestAuthenticationProvider.digestAlg',
]);

/** Keys that decide whether clients need a password. No invalid value counts as `false`. */
const ENFORCING: ReadonlySet<KeyName> = new Set([
  'enforce.auth.enabled',
  'sessionRequireClientSASLAuth',
]);

/** Properties that are decimal numbers. In all others a leading zero makes the number octal. */
const DECIMAL: ReadonlySet<KeyName> = new Set(['preAllocSize', 'commitLogCount']);

/** Numbers that Apache ZooKeeper replaces by the default if they are too small. */
const DEFAULT_IF_TOO_SMALL: ReadonlySet<KeyName> = new Set([
  'connection_throttle_global_session_weight',
  'connection_throttle_local_session_weight',
  'connection_throttle_renew_session_weight',
  'electionPortBindRetry',
]);

/**
 * Whether a flag of the JVM with this name sets a key: Apache ZooKeeper reads that property, or the
 * key is Okapi's own and has the prefix `zookeeper.`.
 */
export function isSetByProperty(key: KnownKey, property: string): boolean {
  const { name, family, jvmOnly } = key;
  if (PARSED.has(name)) return false;
  if (jvmOnly === true) return property === name;
  return family === undefined
    ? property === `zookeeper.${name}`
    : property.startsWith('zookeeper.');
}

/**
 * Returns the value that Apache ZooKeeper uses instead of an invalid one: for a boolean false, for
 * everything else the default. Undefined if Apache ZooKeeper does not start, if it does not
 * know the key, if its value is unknown, or if using it would be dangerous.
 */
export function valueInApache(key: KnownKey, text: string): Value | undefined {
  const { name, type } = key;
  if (key.own === true) return undefined;
  const isRead = ![PARSED, STRICT, ENFORCING].some((names) => names.has(name));
  switch (type.kind) {
    case 'boolean':
      return isRead ? false : undefined;
    case 'yesNo':
    case 'choice':
    case 'decimal':
      return isRead ? type.default : undefined;
    case 'integer': {
      const digits = /^([+-]?)0+(\d+)$/.exec(text);
      if (digits !== null) {
        const isOctal = isRead && !DECIMAL.has(name);
        const size = isOctal ? fromOctal(digits[2]!) : Number(digits[2]);
        if (size === undefined) return type.default;
        const number = digits[1] === '-' ? -size : size;
        return number >= type.min && number <= type.max ? number + 0 : undefined;
      }
      const isNumber = /^[+-]?\d+$/.test(text);
      const isTooSmall = isNumber && Number(text) < type.min;
      if (isTooSmall) return DEFAULT_IF_TOO_SMALL.has(name) ? type.default : undefined;
      return isRead ? type.default : undefined;
    }
    case 'text':
      return undefined;
  }
}

function fromOctal(digits: string): number | undefined {
  return /^[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : undefined;
}
