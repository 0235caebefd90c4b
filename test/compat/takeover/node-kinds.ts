/** Any number of znodes of all kinds, in an order in which they can be created: parents first. */
import { digestId } from '../../../client/digest-id.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE, READ_ACL_UNSAFE } from '../../../protocol/permission.ts';
import type { Random } from '../../support/random.ts';
import type { NodeToCreate } from './requests.ts';

/** Features that a server supports. */
export type Features = {
  /** Creates whose reply contains a Stat (3.5). */
  readonly create2: boolean;
  /** Containers (3.5). */
  readonly containers: boolean;
  /** TTLs (3.6, and 3.5 with extended types). */
  readonly ttl: boolean;
};

export const ALL_FEATURES: Features = { create2: true, containers: true, ttl: true };
export const NO_FEATURES: Features = { create2: false, containers: false, ttl: false };

/**
 * Names that show errors in code that confuses bytes with characters, or sorts by the wrong one.
 */
const NAMES = [
  'ключ',
  '日本語',
  'ﬁ',
  'é',
  'e\u0301',
  'with space',
  'quote"\\',
  '%2F',
  'snapshot.0',
] as const;

const FOLDER_SIZE = 250;
/** At least half a minute, so that no node expires during a test. */
const MIN_TTL_MS = 30_000;
/** The longest TTL that extended types allow. */
const MAX_TTL_MS = 2 ** 40 - 1;

/** Returns the folders, which must be created one by one before all other nodes. */
export function folders(count: number, features: Features): readonly NodeToCreate[] {
  const plain = (path: string): NodeToCreate => ({ path, data: null });
  const roots = ['/data', '/acl', '/names', '/ttl', '/seq', '/containers', '/ephemeral', '/quota'];
  const numbered = Array.from({ length: Math.ceil(count / FOLDER_SIZE) }, (_, i): NodeToCreate => {
    const mode = features.containers ? CreateMode.CONTAINER : CreateMode.PERSISTENT;
    return i % 5 === 4 ? { ...plain(`/containers/c${i}`), mode } : plain(`/data/d${i}`);
  });
  // While these nodes exist, every snapshot has their ACLs.
  const acls = COMMON_ACLS.map((acl, i) => ({ ...plain(`/acl/common-${i}`), acl }));
  const quotas = Array.from({ length: 9 }, (_, i) => plain(`/quota/q${i}`));
  const names = NAMES.map((name) => plain(`/names/${name}`));
  const deep = Array.from({ length: 60 }, (_, depth) => plain(`/data${'/deep'.repeat(depth + 1)}`));
  return [...roots.map(plain), ...numbered, ...acls, ...quotas, ...names, ...deep];
}

/** Returns `count` nodes below the folders. They can be created in any order. */
export function* nodes(
  count: number,
  features: Features,
  random: Random,
): Generator<NodeToCreate, void> {
  for (let i = 0; i < count; i++) {
    const withStat = features.create2 && i % 3 === 0;
    yield { ...nodeOf(i, features, random), withStat };
  }
}

function nodeOf(i: number, features: Features, random: Random): NodeToCreate {
  const data = dataOf(i, random);
  switch (i % 20) {
    case 0:
      return { path: `/acl/n${i}`, data, acl: random.pick(COMMON_ACLS) };
    case 1:
      return { path: `/names/${random.pick(NAMES)}/${random.pick(NAMES)}${i}`, data };
    case 2:
      return { path: '/seq/s-', data, mode: CreateMode.PERSISTENT_SEQUENTIAL };
    case 3: {
      if (!features.ttl) return { path: `/ttl/t${i}`, data };
      const ttlMs = random.chance(10) ? MAX_TTL_MS : random.between(MIN_TTL_MS, 1 << 30);
      const acl = random.chance(30) ? random.pick(COMMON_ACLS) : OPEN_ACL_UNSAFE;
      const isSequential = random.chance(30);
      return isSequential
        ? { path: '/ttl/s-', data, acl, ttlMs, mode: CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL }
        : { path: `/ttl/t${i}`, data, acl, ttlMs, mode: CreateMode.PERSISTENT_WITH_TTL };
    }
    case 4:
      return { path: `/quota/q${i % 9}/n${i}`, data };
    default: {
      const folder = Math.floor(i / FOLDER_SIZE);
      const parent = folder % 5 === 4 ? `/containers/c${folder}` : `/data/d${folder}`;
      return { path: `${parent}/n${i}`, data };
    }
  }
}

/** Returns data that is null, empty, short, or sometimes long. */
function dataOf(i: number, random: Random): Buffer | null {
  switch (i % 7) {
    case 0:
      return null;
    case 1:
      return Buffer.alloc(0);
    default:
      return random.bytes(random.chance(0.5) ? random.between(1000, 5000) : random.between(1, 60));
  }
}

/**
 * Returns many different lists, as at sites with many users. The lists of another `site` differ.
 */
export function aclPool(site: string): readonly (readonly ACL[])[] {
  return Array.from({ length: 200 }, (_, i) => {
    const user = { scheme: 'digest', id: digestId(`${site}-${i}`, 'secret') };
    // Servers before 3.5 do not accept masks.
    const net = { scheme: 'ip', id: `10.0.0.${i}` };
    const list: readonly ACL[] = [{ perms: 1 + (i % 31), id: user }];
    if (i % 3 === 1) return [...list, { perms: 31, id: net }];
    if (i % 3 === 2) return [...list, ...READ_ACL_UNSAFE, { perms: 4, id: net }];
    return list;
  });
}

export const COMMON_ACLS: readonly (readonly ACL[])[] = aclPool('common');
