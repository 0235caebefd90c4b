/**
 * How a client learns which of Okapi's operations it can use. An unknown opcode would close the
 * connection, so the question is a getACL of a path that no znode can have. Other servers reply
 * NONODE. Okapi replies with an entry for each feature, also in read-only mode.
 */
import type { ACL } from './generated/data.ts';

export const FEATURES_PATH = '/zookeeper/okapi-features/';
const SCHEME = 'okapi-feature';

/** What the server of a connection can do with its present leader. */
export type Features = {
  /** Whether writes can have `minVersion`, `minAversion` and `raise`. */
  readonly canRaise: boolean;
  /** Whether it has `getLifetimes`. */
  readonly hasLifetimes: boolean;
  /** The `enforceQuota` of this server; null if it does not tell it. */
  readonly enforcesQuota: boolean | null;
};

/** Returns the entries of the reply. */
export function featuresToAcl(features: Features): ACL[] {
  return Object.entries({ ...features, ignoresQuota: features.enforcesQuota === false })
    .filter(([, isPresent]) => isPresent)
    .map(([id]) => ({ perms: 0, id: { scheme: SCHEME, id } }));
}

/** Returns the features that the entries of a reply name. */
export function featuresFromAcl(acl: readonly ACL[]): Features {
  const has = (name: keyof Features | 'ignoresQuota'): boolean =>
    acl.some(({ id }) => id.scheme === SCHEME && id.id === name);
  const enforcesQuota = has('enforcesQuota') || (has('ignoresQuota') ? false : null);
  return { canRaise: has('canRaise'), hasLifetimes: has('hasLifetimes'), enforcesQuota };
}
