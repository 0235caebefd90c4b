/** What a subtree must hold. It is built from what clients have written, and never read back. */
import assert from 'node:assert/strict';
import {
  type ACL,
  CreateMode,
  type NodeLifetime,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  Permission,
} from '../../../../client/index.ts';
import type { ApiMissing } from '../../../../subtree/api/undo-types.ts';
import type { Random } from '../../../support/random.ts';
import { drawNames } from '../../../support/shapes.ts';

export type ModelNode = {
  data: Buffer | null;
  acl: readonly ACL[];
  readonly lifetime: NodeLifetime;
  /** The counters are lower bounds. This one is the number of the next sequential child. */
  sequence: number;
  version: number;
  aversion: number;
};

/** By the path below the top of the subtree, which is ''. Parents come first. */
export type Model = Map<string, ModelNode>;

const PERSISTENT = { kind: 'persistent' } as const;
const DAY_MS = 86_400_000;
const MODES = {
  persistent: CreateMode.PERSISTENT,
  ephemeral: CreateMode.EPHEMERAL,
  container: CreateMode.CONTAINER,
  ttl: CreateMode.PERSISTENT_WITH_TTL,
} as const;
const MAX_DEPTH = 5;

export function plainNode(data: Buffer | null): ModelNode {
  return { data, acl: OPEN_ACL_UNSAFE, lifetime: PERSISTENT, sequence: 0, version: 0, aversion: 0 };
}

/** Draws `count` znodes of all kinds, beside the persistent ones of `fixed`. */
export function drawModel(random: Random, fixed: readonly string[], count: number): Model {
  const high = (): number => random.between(100_000, 2_000_000_000);
  const counter = (): number => (random.chance(80) ? 0 : random.pick([1, 7, high()]));
  const draw = (lifetime: NodeLifetime): ModelNode => {
    const id = { scheme: 'ip', id: `127.0.1.${random.below(256)}` };
    return {
      data: random.chance(15) ? null : random.bytes(random.pick([0, 3, 40, 3000])),
      acl: [...OPEN_ACL_UNSAFE, ...(random.chance(40) ? [{ perms: Permission.READ, id }] : [])],
      lifetime,
      sequence: counter(),
      version: counter(),
      aversion: counter(),
    };
  };
  const model: Model = new Map();
  for (const path of ['', ...fixed]) {
    model.set(path, { ...draw(PERSISTENT), sequence: high(), version: high() });
  }
  const parents = [''];
  for (const name of drawNames(random, count)) {
    const parent = random.pick(parents);
    const path = `${parent}/${name}`;
    const lifetime = random.weighted<NodeLifetime>([
      [6, PERSISTENT],
      [1, { kind: 'container' }],
      [1, { kind: 'ttl', ttlMs: DAY_MS + random.below(1000) }],
    ]);
    model.set(path, draw(lifetime));
    model.get(parent)!.sequence += 1;
    if (random.chance(30) && path.split('/').length <= MAX_DEPTH) parents.push(path);
  }
  return model;
}

/** Creates the znodes of a model at `top`. */
export async function plant(client: OkapiClient, top: string, model: Model): Promise<void> {
  const nodes = [...model].map(([below, node]) => ({ path: top + below, ...node }));
  await client.multi(
    nodes.map(({ path, data, acl, version, lifetime: { kind, ttlMs } }) => ({
      kind: 'create',
      path,
      data,
      acl,
      mode: MODES[kind],
      minVersion: version,
      ...(ttlMs !== undefined && { ttlMs }),
    })),
  );
  await client.multi(nodes.map(({ path, sequence }) => ({ kind: 'raise', path, sequence })));
  await Promise.all(
    nodes
      .filter(({ aversion }) => aversion > 0)
      .map(({ path, acl, aversion }) => client.setACL(path, acl, -1, { minAversion: aversion })),
  );
}

/** Asserts that the subtree at `top` equals a model. It takes a sequential number of each znode. */
export async function assertEqualsModel(
  client: OkapiClient,
  top: string,
  model: Model,
): Promise<void> {
  await client.sync('/');
  const paths = await pathsIn(client, top);
  const missing = [...model.keys()].filter((below) => !paths.includes(top + below));
  const further = paths.filter((path) => !model.has(path.slice(top.length)));
  assert.deepEqual({ missing, further }, { missing: [], further: [] });
  const lifetimes = await client.getLifetimes(paths);
  await Promise.all(
    paths.map(async (path, at) => {
      const wanted = model.get(path.slice(top.length))!;
      const [{ data, stat }, { acl }, sequence] = await Promise.all([
        client.getData(path),
        client.getACL(path),
        takeNumber(client, path),
      ]);
      const found = {
        data,
        acl,
        lifetime: lifetimes[at],
        sequence: Math.min(sequence, wanted.sequence),
        version: Math.min(stat.version, wanted.version),
        aversion: Math.min(stat.aversion, wanted.aversion),
      };
      assert.deepEqual({ [path]: found }, { [path]: wanted });
    }),
  );
}

/** Asserts that an undo has reported exactly the znodes of a model that its subtree lacks. */
export async function assertReported(
  {
    client,
    top,
    model,
  }: { readonly client: OkapiClient; readonly top: string; readonly model: Model },
  { lost, other, ephemeral, unchecked }: ApiMissing,
  registered: readonly string[],
): Promise<void> {
  await client.sync('/');
  const present = await pathsIn(client, top);
  const lacking = (paths: readonly string[]) => paths.filter((it) => !present.includes(it)).sort();
  assert.deepEqual(
    { lasting: [...lost.paths, ...other.paths].sort(), ephemeral: ephemeral.paths, unchecked },
    {
      lasting: lacking([...model.keys()].map((below) => top + below)),
      ephemeral: lacking(registered),
      unchecked: [],
    },
  );
}

/** Resolves with the number of a new sequential child, which is gone again. */
export async function takeNumber(client: OkapiClient, parent: string): Promise<number> {
  const mode = CreateMode.EPHEMERAL_SEQUENTIAL;
  const child = await client.create(`${parent}/number-`, null, { mode });
  await client.delete(child);
  return numberOf(child);
}

export function numberOf(sequentialPath: string): number {
  return Number(sequentialPath.slice(-10));
}

export async function pathsIn(client: OkapiClient, top: string): Promise<string[]> {
  const names = await client.getChildren(top);
  const below = await Promise.all(names.map((name) => pathsIn(client, `${top}/${name}`)));
  return [top, ...below.flat()];
}
