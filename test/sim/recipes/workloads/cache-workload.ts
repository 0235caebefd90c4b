import { ErrorCode, isZkError, OPEN_ACL_UNSAFE } from '../../../../client/index.ts';
import { TreeCache, type TreeEvent } from '../../../../client/recipes/index.ts';
import { isTransient } from '../../../../client/recipes/requests.ts';
import { zxidToString } from '../../../../protocol/zxid.ts';
import type { Random } from '../../../support/random.ts';
import { drawNames } from '../../../support/shapes.ts';
import { Violation } from '../../checkers/violation.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { differing, nodeOf, paddedValue, type Workload } from './workload.ts';

const CONFLICTS: readonly number[] = [ErrorCode.NONODE, ErrorCode.NODEEXISTS, ErrorCode.NOTEMPTY];

/** A cache, and the data by path that results from its events. */
type Follower = { readonly cache: TreeCache; readonly mirror: Map<string, string> };

/** Each program changes a tree, and follows it with a cache. */
export class CacheWorkload implements Workload {
  readonly #tree: ProgramTree;
  readonly #root: string;
  /** Few paths, so that programs change the same znodes. */
  readonly #paths: readonly string[];
  /** Parent of znodes that are written only once. */
  readonly #onceParent: string;
  readonly #followers = new Map<Program, Follower>();
  #writeCount = 0;

  constructor(tree: ProgramTree, root: string, random: Random) {
    this.#tree = tree;
    this.#root = root;
    const [a, b, x, y] = drawNames(random, 4);
    const below = ['', `/${a}`, `/${b}`, `/${a}/${x}`, `/${a}/${y}`, `/${a}/${x}/1`];
    this.#paths = below.map((path) => root + path);
    this.#onceParent = `${root}/${b}`;
  }

  async step(program: Program): Promise<void> {
    if (!program.isCalm && program.random.chance(3)) await this.dispose(program);
    if (!this.#followers.has(program)) await this.#follow(program);
    try {
      await Promise.all([this.#write(program), this.#write(program)]);
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  }

  difference(programs: readonly Program[]): string | null {
    const paths = this.#tree.subtree(this.#root);
    const nodes = paths.map((path) => ({ path, ...nodeOf(this.#tree, path)! }));
    const expected = nodes.map(({ path, data, mzxid }) => `${path}=${data}@${zxidToString(mzxid)}`);
    const expectedData = nodes.map(({ path, data }) => `${path}=${data}`);
    for (const program of programs) {
      const follower = this.#followers.get(program);
      if (follower === undefined) continue;
      const { cache, mirror } = follower;
      const cached = cache
        .nodes()
        .map(({ path, data, stat }) => `${path}=${data ?? ''}@${zxidToString(stat.mzxid)}`);
      const reported = [...mirror].map(([path, data]) => `${path}=${data}`);
      if (cache.stale) return `the cache of ${program.name} is stale`;
      const wrong = differing(cached, expected) ?? differing(reported, expectedData);
      if (wrong !== null) return `the cache of ${program.name} or its events have ${wrong}`;
    }
    return null;
  }

  async dispose(program: Program): Promise<void> {
    const follower = this.#followers.get(program);
    this.#followers.delete(program);
    await follower?.cache.close();
  }

  async #follow(program: Program): Promise<void> {
    const cache = new TreeCache(program.client, this.#root);
    const mirror = new Map<string, string>();
    cache.onChange((event) => onEvent(program, mirror, event));
    await cache.start(program.waiting());
    this.#followers.set(program, { cache, mirror });
  }

  async #write(program: Program): Promise<void> {
    const { client, random, isCalm } = program;
    const path = random.pick(this.#paths);
    const number = ++this.#writeCount;
    const data = paddedValue(program, number);
    const how = { acl: program.options.acl ?? OPEN_ACL_UNSAFE, parents: path === this.#root };
    try {
      // No later change of such a znode makes up for a missed event.
      if (!isCalm && random.chance(10))
        await client.create(`${this.#onceParent}/${number}`, data, how);
      else if (nodeOf(this.#tree, path) === null) await client.create(path, data, how);
      else if (random.chance(50)) await client.setData(path, data);
      else await client.delete(path);
    } catch (error) {
      if (!isZkError(error) || !CONFLICTS.includes(error.code)) throw error;
    }
  }
}

function onEvent(program: Program, mirror: Map<string, string>, event: TreeEvent): void {
  program.note(`cache reports ${event.type}`, event.path);
  if (event.type === 'stale' || event.type === 'synced') return;
  const previous = event.previous === null ? undefined : String(event.previous.data ?? '');
  if (mirror.get(event.path) !== previous) {
    throw new Violation('EventsAreComplete', `${event.type} ${event.path} follows no such value`);
  }
  if (event.node === null) mirror.delete(event.path);
  else mirror.set(event.path, String(event.node.data ?? ''));
}
