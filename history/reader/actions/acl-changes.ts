/** Finds a recursive setACL: one ACL, set once on a znode and on znodes below it, in any order. */
import { parentPath, ROOT_PATH } from '../../../protocol/path.ts';
import type { Step, StepLog, StepSelector } from '../../../storage/step-types.ts';
import { equalAcls } from '../../../subtree/tree/acls.ts';
import { type Found, firstOf, Members, remember } from './steps.ts';

/** Limit of the paths by which a repetition of the command is recognized. */
const MAX_PATHS = 20_000;
const MAX_REMEMBERED = 64;

export type AclSearch = {
  readonly log: StepLog;
  /** The place after which changes are ignored. */
  readonly horizon: number;
  /** What earlier calls have found, by the place of the setACL of the top. */
  readonly aclRuns: Map<number, Members>;
};

/** Returns the recursive setACL that has a setACL. */
export async function aclsAround(
  step: Step,
  { log, horizon, aclRuns }: AclSearch,
): Promise<Found | null> {
  const { acl, path: own } = step.ops[0]!;
  const isSame = ({ ops }: Step): boolean => equalAcls(ops[0]!.acl, acl);
  const find = (from: Step, direction: 1 | -1, ...wanted: StepSelector[]): AsyncGenerator<Step> =>
    log.find({ from, direction, wanted, until: direction === 1 ? horizon : 0 });

  /** Returns the neighbours of a step on both sides that set this ACL, the nearer first. */
  async function neighbours(from: Step, selector: StepSelector): Promise<Step[]> {
    const both = [await firstOf(find(from, 1, selector)), await firstOf(find(from, -1, selector))];
    const distance = (it: Step): number => Math.abs(it.wallMs - from.wallMs);
    return both
      .filter((it): it is Step => it !== null && isSame(it))
      .sort((a, b) => distance(a) - distance(b));
  }

  /** A znode can have got the ACL on both sides of its top. The longer side is the command. */
  async function membersOf(top: Step): Promise<Members> {
    const sides = await neighbours(top, { kind: 'acl', below: top.ops[0]!.path });
    let longest = await follow(top, (sides[0]?.place ?? Infinity) > top.place ? 1 : -1);
    if (sides.length === 2) {
      const other = await follow(top, sides[1]!.place > top.place ? 1 : -1);
      if (other.count > longest.count) longest = other;
    }
    return longest;
  }

  async function follow(top: Step, first: 1 | -1): Promise<Members> {
    const { path } = top.ops[0]!;
    const members = new Members(top);
    const seen = new Set([path]);
    const below = { kind: 'acl', below: path } as const;
    for (const direction of [first, first === 1 ? -1 : 1] as const) {
      let last = path;
      for await (const next of find(top, direction, below, { kind: 'acl', at: path })) {
        const changed = next.ops[0]!.path;
        if (changed !== path && !isSame(next)) continue;
        // A client repeats the request whose reply was lost with the leader.
        const isRetry = changed === last && next.zxid.hi !== top.zxid.hi && changed !== path;
        if (seen.has(changed) && !isRetry) break;
        if (seen.size < MAX_PATHS) seen.add(changed);
        members.add(next);
        last = changed;
      }
      seen.add(last);
    }
    return members;
  }

  const tops = [step];
  for (let path = own; path !== ROOT_PATH; ) {
    path = parentPath(path);
    tops.unshift(...(await neighbours(step, { kind: 'acl', at: path })));
  }
  for (const top of tops) {
    const members = aclRuns.get(top.place) ?? (await membersOf(top));
    if (members.count > 1) remember(aclRuns, top.place, members, MAX_REMEMBERED);
    if (members.count === 1 || !members.has(step.place)) continue;
    return { kind: 'acl', path: top.ops[0]!.path, members, whole: null };
  }
  return null;
}
