/** Where the recipes of a run are, and what they may create there. */
import { isDeepStrictEqual } from 'node:util';
import { type ACL, digestId, Permission } from '../../../client/index.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Txn } from '../../../storage/txn/txn-codec.ts';
import type { Random } from '../../support/random.ts';
import { drawDepth, drawNames, MAX_DEPTH } from '../../support/shapes.ts';
import { Violation } from '../checkers/violation.ts';
import { opsOf } from './program-tree.ts';
import type { Recipe, RecipesProfile } from './recipes-profile.ts';

export type Site = { readonly recipe: Recipe; readonly path: string };

/** Of a second recipe, relative to the first. */
export type Place = 'at' | 'above' | 'below' | 'beside';

/** The ancestor of all recipes, which the other clients do not use. */
export const TOP = '/programs';

export const LOGIN = { scheme: 'digest', credentials: 'app:secret' } as const;
export const PRIVATE_ACL: readonly ACL[] = [
  {
    perms: Permission.ALL & ~Permission.ADMIN,
    id: { scheme: 'digest', id: digestId('app', 'secret') },
  },
];

/** The workload of the cache changes and deletes its root. */
const NEEDS_OWN_PATH: readonly Recipe[] = ['barrier', 'double barrier', 'tree cache'];
/** On one path, these are one lock. */
const LINES: readonly Recipe[] = ['lock', 'lock with delay', 'read-write lock', 'election'];

/** Returns the places that docs/reference/recipes.md allows. */
export function placesFor(first: Recipe, second: Recipe): Place[] {
  const [allowsBelow, allowsAbove] = [first, second].map((it) => !NEEDS_OWN_PATH.includes(it));
  const areAlike = first === second || (LINES.includes(first) && LINES.includes(second));
  const places: Place[] = ['beside'];
  if (allowsBelow) places.push('below');
  if (allowsAbove) places.push('above');
  if (allowsBelow && allowsAbove && !areAlike) places.push('at');
  return places;
}

export function drawSites(random: Random, { recipe, neighbour }: RecipesProfile): Site[] {
  // With room for three names below it.
  const maxDepth = MAX_DEPTH - 4;
  // The test has few runs.
  const depth = random.chance(20) ? maxDepth : drawDepth(random, maxDepth);
  const path = [TOP, ...drawNames(random, depth)].join('/');
  if (neighbour === null) return [{ recipe, path }];
  // The name ends like that of a contender.
  const nested = `${path}/user-0000000000`;
  const other = { at: path, above: path, below: nested, beside: `${path}2` }[neighbour.place];
  return [
    { recipe, path: neighbour.place === 'above' ? nested : path },
    { recipe: neighbour.recipe, path: other },
  ];
}

/**
 * Checks the znodes that a transaction creates for the recipes.
 *
 * - StateLasts: no container is made without `container: true`, or above a recipe's path.
 * - AclApplied: each znode has the recipe's ACL.
 */
export function checkCreates(txn: Txn, sites: readonly Site[], profile: RecipesProfile): void {
  const { chroot } = profile;
  for (const op of opsOf(txn)) {
    const isContainer = op.type === OpCode.createContainer;
    if (!isContainer && op.type !== OpCode.create && op.type !== OpCode.create2) continue;
    const path = op.body.path ?? '';
    if (!isWithin(path, chroot + TOP) && !isWithin(chroot, path)) continue;
    const isAllowed =
      profile.usesContainers && sites.some((it) => isWithin(path, chroot + it.path));
    if (isContainer && !isAllowed) throw new Violation('StateLasts', `${path} is a container`);
    if (profile.hasAcl && !isDeepStrictEqual(op.body.acl, PRIVATE_ACL)) {
      throw new Violation('AclApplied', `${path} has the ACL ${JSON.stringify(op.body.acl)}`);
    }
  }
}

function isWithin(path: string, ancestor: string): boolean {
  return `${path}/`.startsWith(`${ancestor}/`);
}
