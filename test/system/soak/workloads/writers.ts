/**
 * The writers of the catalog. Each znode has one, which knows its state. So a write that is lost or
 * applied twice makes the next one fail.
 */
import {
  type ACL,
  ErrorCode,
  MultiError,
  type MultiOp,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  Permission,
} from '../../../../client/index.ts';
import { type Catalog, lastingBelow, WINDOW_CHILD_COUNT, type Znode } from '../catalog.ts';
import { CatalogView } from '../checks/catalog-view.ts';
import { toNumber, toStat, wrongStat } from '../checks/stat.ts';
import { valueAt } from '../checks/value.ts';
import { Violation } from '../checks/violation.ts';
import { actors, insist, read, repeat, type Stage } from '../stage.ts';

const MULTI_BYTES = 200_000;
const { BADVERSION, NODEEXISTS, NONODE } = ErrorCode;
const UNREADABLE: readonly ACL[] = [
  { perms: Permission.DELETE, id: { scheme: 'world', id: 'anyone' } },
];
/** A socket thread needs a grant for it. */
const LOOPBACK: readonly ACL[] = [
  { perms: Permission.ALL, id: { scheme: 'ip', id: '127.0.0.0/8' } },
];

export async function createCatalog(client: OkapiClient, catalog: Catalog): Promise<void> {
  const guarded = new Set(catalog.settings.filter((_, index) => index % 8 === 0));
  let ops: MultiOp[] = [];
  let bytes = 0;
  const flush = async (): Promise<void> => {
    await insist(client, () => client.multi(ops), NODEEXISTS);
    [ops, bytes] = [[], 0];
  };
  for (const znode of lastingBelow(catalog.root)) {
    const data = valueAt(znode, 0);
    const opBytes = Buffer.byteLength(znode.path) + data.length + 64;
    if (bytes + opBytes > MULTI_BYTES) await flush();
    const readable = guarded.has(znode) ? LOOPBACK : OPEN_ACL_UNSAFE;
    const acl = znode.kind === 'denied' ? UNREADABLE : readable;
    ops.push({ kind: 'create', path: znode.path, data, acl });
    bytes += opBytes;
  }
  await flush();
}

export function heartbeats(stage: Stage): Promise<void> {
  const { heartbeats: znodes } = stage.catalog;
  return actors(2, (index) => {
    const own = znodes.filter((_, at) => at % 2 === index);
    return setValues(stage, own, 20);
  });
}

export function settings(stage: Stage): Promise<void> {
  return setValues(stage, stage.catalog.settings, 20);
}

export function blobs(stage: Stage): Promise<void> {
  return setValues(stage, stage.catalog.blobs, 200);
}

async function setValues(stage: Stage, znodes: readonly Znode[], pauseMs: number): Promise<void> {
  const client = stage.openClient();
  const view = new CatalogView();
  const versions = new Map<Znode, number>();
  await repeat(stage, pauseMs, async () => {
    const znode = stage.random.pick(znodes);
    const { path } = znode;
    const version = versions.get(znode) ?? 0;
    const value = valueAt(znode, version + 1);
    const written = await insist(client, () => client.setData(path, value, version), BADVERSION);
    versions.set(znode, version + 1);
    if (written !== null) view.onStat(znode, toStat(written), toNumber(client.lastZxidSeen));
    const { data, stat } = await read(client, () => client.getData(path));
    view.onData(znode, data, toStat(stat), toNumber(client.lastZxidSeen));
    if (stat.version !== version + 1 || (written ?? stat).version !== stat.version) {
      throw wrongStat(path, toStat(stat), `follows the write of version ${version + 1}`);
    }
    stage.tally.replies += 2;
    stage.tally.rounds += 1;
  });
}

/** The children of a window that were created and deleted so far. */
class Window {
  readonly znode: Znode;
  #createCount = 0;
  #deleteCount = 0;

  constructor(znode: Znode) {
    this.znode = znode;
  }

  get childCount(): number {
    return this.#createCount - this.#deleteCount;
  }

  nextCreate(): MultiOp & { readonly kind: 'create' } {
    const child = this.#childAt(this.#createCount++);
    return { kind: 'create', path: child.path, data: valueAt(child, 0) };
  }

  nextDelete(): MultiOp {
    return { kind: 'delete', path: this.#childAt(this.#deleteCount++).path };
  }

  /** Checks that the window has exactly the children that were written. */
  async verify(client: OkapiClient, view: CatalogView): Promise<void> {
    const { path } = this.znode;
    const { children, stat } = await read(client, () => client.getChildrenWithStat(path));
    view.onListing(this.znode, children, toStat(stat), toNumber(client.lastZxidSeen));
    const cversion = this.#createCount + this.#deleteCount;
    if (stat.cversion !== cversion || stat.numChildren !== this.childCount) {
      throw wrongStat(path, toStat(stat), `must have ${this.childCount} children at ${cversion}`);
    }
  }

  #childAt(position: number): Znode {
    return this.znode.children[position % this.znode.children.length]!;
  }
}

/** Children that are created and deleted one by one. */
export async function tasks(stage: Stage): Promise<void> {
  const { random, tally } = stage;
  const client = stage.openClient();
  const view = new CatalogView();
  const windows = stage.catalog.tasks.map((znode) => new Window(znode));
  await repeat(stage, 10, async () => {
    const window = random.pick(windows);
    if (random.below(WINDOW_CHILD_COUNT / 4) >= window.childCount) {
      const { path, data } = window.nextCreate();
      const created = await insist(client, () => client.create(path, data), NODEEXISTS);
      if (created !== null && created !== path) {
        throw new Violation('Listing', `${path} was created as ${created}`);
      }
    } else {
      const { path } = window.nextDelete();
      await insist(client, () => client.delete(path), NONODE);
    }
    await window.verify(client, view);
    tally.replies += 2;
    tally.rounds += 1;
  });
}

/**
 * Multis that move children between a long and a short parent. The memory of a deleted znode is at
 * once that of another, with a path of another length, while socket threads list both parents.
 */
export function multis(stage: Stage): Promise<void> {
  const { random, tally, catalog } = stage;
  return actors(catalog.moves.length, async (index) => {
    const client = stage.openClient();
    const view = new CatalogView();
    const guard = catalog.moves[index]![0];
    const windows = catalog.moves[index]!.map((znode) => new Window(znode));
    let version = 0;
    await repeat(stage, 4, async () => {
      const [from, to] = windows.reverse() as [Window, Window];
      const data = valueAt(guard, version + 1);
      const ops: MultiOp[] = [{ kind: 'setData', path: guard.path, data, version }];
      while (from.childCount > 0) ops.push(from.nextDelete());
      const count = random.between(1, WINDOW_CHILD_COUNT);
      while (to.childCount < count) ops.push(to.nextCreate());
      if (random.chance(5)) await failLast(client, ops);
      const results = await insist(client, () => client.multi(ops), BADVERSION);
      version += 1;
      const isAsAsked = (op: MultiOp, at: number): boolean => {
        const result = results![at];
        if (result?.kind === 'setData' && result.stat.version !== version) return false;
        return result?.kind === op.kind && (result.kind !== 'create' || result.path === op.path);
      };
      if (results !== null && (results.length !== ops.length || !ops.every(isAsAsked))) {
        throw new Violation('Frame', `a multi on ${guard.path} gave ${JSON.stringify(results)}`);
      }
      await Promise.all(windows.map((window) => window.verify(client, view)));
      tally.replies += 3;
      tally.rounds += 1;
    });
  });
}

/** Sends the operations with a last one that fails. If one has an effect, they fail next time. */
async function failLast(client: OkapiClient, ops: readonly MultiOp[]): Promise<void> {
  const failing: readonly MultiOp[] = [...ops, { kind: 'check', path: '/.missing' }];
  const result = await insist(client, () => client.multi(failing)).catch((error) => error);
  if (result instanceof MultiError && result.index === ops.length && result.code === NONODE) return;
  if (result instanceof Error) throw result;
  throw new Violation('ErrorCode', 'a multi with a check of a missing znode has succeeded');
}
