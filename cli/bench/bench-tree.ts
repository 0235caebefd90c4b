import { MultiError, type MultiOp } from '../../client/multi.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError } from '../../client/zk-error.ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { nullIf } from '../connect/null-if.ts';
import { OWNER_NAME, ROOT_DATA, ROOT_NAME } from './bench-paths.ts';

/** Most operations in a multi. */
const BATCH_SIZE = 100;
/** Most data in a multi, half of the default limit of a request. */
const BATCH_BYTES = 500_000;
/** Number of multis in flight. */
const BATCHES_AT_A_TIME = 8;

/** Creates the znode of a run, and its ephemeral mark, both or none. */
export async function createRoot(
  client: OkapiClient,
  root: string,
  acl: readonly ACL[],
): Promise<void> {
  await client.multi([
    { kind: 'create', path: root, data: Buffer.from(ROOT_DATA), acl },
    { kind: 'create', path: `${root}/${OWNER_NAME}`, mode: CreateMode.EPHEMERAL, acl },
  ]);
}

/** Creates a znode and these children. */
export async function createParent(
  client: OkapiClient,
  parent: { readonly path: string; readonly acl: readonly ACL[] },
  children: {
    readonly names: readonly string[];
    readonly data: Uint8Array | null;
    readonly acl: readonly ACL[];
  },
): Promise<void> {
  await client.create(parent.path, null, { acl: parent.acl });
  const { names, data, acl } = children;
  const dataBytes = data?.length || 1;
  const batchSize = Math.min(BATCH_SIZE, Math.floor(BATCH_BYTES / dataBytes));
  const create = (name: string): MultiOp => ({
    kind: 'create',
    path: `${parent.path}/${name}`,
    data,
    acl,
  });
  await inBatches(names, batchSize, (batch) => client.multi(batch.map(create)));
}

/** Deletes a znode and everything below it. Does nothing if it does not exist. */
export async function deleteTree(client: OkapiClient, path: string): Promise<void> {
  try {
    const paths = (await client.getChildren(path)).map((name) => `${path}/${name}`);
    await inBatches(paths, BATCH_SIZE, (batch) => deleteChildren(client, batch));
    await client.delete(path);
  } catch (error) {
    if (!isZkError(error, ErrorCode.NONODE)) throw error;
  }
}

/** Deletes znodes at once if they have no children, which is usual; otherwise one by one. */
async function deleteChildren(client: OkapiClient, paths: readonly string[]): Promise<void> {
  try {
    await client.multi(paths.map((path): MultiOp => ({ kind: 'delete', path })));
  } catch (error) {
    if (!(error instanceof MultiError)) throw error;
    for (const path of paths) await deleteTree(client, path);
  }
}

/** Children of `/`, by name. */
export type RootChildren = {
  /** Of runs that were interrupted. */
  readonly leftovers: readonly string[];
  /** Of runs whose session exists. */
  readonly active: readonly string[];
  /** Not of this command. */
  readonly others: readonly string[];
};

export async function findRootChildren(client: OkapiClient): Promise<RootChildren> {
  const found = { leftovers: [] as string[], active: [] as string[], others: [] as string[] };
  for (const name of await client.getChildren('/')) {
    found[ROOT_NAME.test(name) ? await kindOf(client, `/${name}`) : 'others'].push(name);
  }
  return found;
}

async function kindOf(client: OkapiClient, root: string): Promise<keyof RootChildren> {
  const node = await client.getData(root).catch(nullIf(ErrorCode.NONODE));
  // Deleted meanwhile, by a run that ends.
  if (node === null) return 'active';
  if (node.data?.toString() !== ROOT_DATA) return 'others';
  return (await client.exists(`${root}/${OWNER_NAME}`)) === null ? 'leftovers' : 'active';
}

async function inBatches(
  names: readonly string[],
  batchSize: number,
  run: (batch: readonly string[]) => Promise<unknown>,
): Promise<void> {
  for (let at = 0; at < names.length;) {
    const running: Promise<unknown>[] = [];
    for (; at < names.length && running.length < BATCHES_AT_A_TIME; at += batchSize) {
      running.push(run(names.slice(at, at + batchSize)));
    }
    await Promise.all(running);
  }
}
