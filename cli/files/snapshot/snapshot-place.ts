import type { Int64 } from 'jute-ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { Database } from '../../../storage/database.ts';
import { SnapshotError } from '../../../storage/snapshot/snapshot-error.ts';
import type { SnapshotSink } from '../../../storage/snapshot/snapshot-reader.ts';
import { type SnapshotScan, scanSnapshotFile } from '../../../storage/snapshot/snapshot-scan.ts';
import { OPEN_ACL_KEY, type SnapshotNode } from '../../../storage/tree/node-record.ts';
import type { TreeLoader } from '../../../storage/tree/tree-loader.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { type LoadedData, loadData } from '../load-data.ts';
import { treePathOf } from '../node-view.ts';
import { originText } from '../origin-text.ts';
import { UNKNOWN_ACL } from './snapshot-differences.ts';
import type { SnapshotSource } from './snapshot-source.ts';

/** Number of nodes between two points at which the output can drain. */
const STEP_NODES = 4096;

/**
 * Reads a snapshot: a file, with one node at a time in memory, or the state that a server would
 * load, which is loaded into memory.
 *
 * @throws SnapshotError; RecoveryError; the disk's errors; errors of the sink; OutputClosedError
 */
export async function scanSnapshot(
  source: SnapshotSource,
  ports: DiskPorts,
  sink: SnapshotSink,
): Promise<SnapshotScan> {
  if (source.kind === 'file') return scanSnapshotFile(source, ports, sink);
  const { database, scan } = await loadTree(source, ports);
  await scanDatabase(database, ports, sink);
  return scan;
}

/**
 * Loads a snapshot into memory: the unchanged content of a file, or the state that a server would
 * load.
 *
 * @throws SnapshotError; RecoveryError; the disk's errors; OutputClosedError
 */
export async function loadTree(
  source: SnapshotSource,
  ports: DiskPorts,
): Promise<{ readonly database: Database; readonly scan: SnapshotScan }> {
  if (source.kind === 'data') {
    const loaded = await loadData(source.data, ports, { placesHold: false });
    return { database: loaded.database, scan: scanOf(loaded) };
  }
  const tree = new SnapshotTree(source.path, ports.hashSeed);
  const scan = await scanSnapshotFile(source, ports, tree);
  tree.finish();
  return { database: tree.database, scan };
}

async function scanDatabase(
  database: Database,
  ports: DiskPorts,
  sink: SnapshotSink,
): Promise<void> {
  const cut = database.beginFullCut({ node: (image) => sink.node(image, 0) });
  try {
    for (const { id, timeoutMs } of cut.sessions) sink.session?.(id, timeoutMs);
    for (const { key, acl } of cut.acls) sink.acl?.(key, acl);
    for (let isDone = false; !isDone;) {
      isDone = cut.tree.step(STEP_NODES);
      await ports.out.drained();
    }
  } finally {
    cut.tree.cancel();
  }
}

function scanOf(loaded: LoadedData): SnapshotScan {
  const { database, digestMismatchCount } = loaded;
  const { tree } = database;
  return {
    zxid: database.lastProcessedZxid,
    // ZooKeeper counts the root twice.
    nodeCount: tree.nodeCount - 1,
    sessionCount: database.sessions.size,
    aclCount: tree.aclCount,
    fileBytes: null,
    bytes: null,
    recorded: null,
    digest: tree.digest,
    verdict: digestMismatchCount > 0 ? 'different' : 'none',
    origin: originText(loaded),
  };
}

/**
 * A snapshot file in memory, without the changes that a server makes when it loads one: nothing is
 * added, recounted or omitted.
 */
class SnapshotTree implements SnapshotSink {
  readonly database: Database;
  readonly #file: string;
  readonly #loader: TreeLoader;
  readonly #aclIds = new Map<number, number>([[OPEN_ACL_KEY, OPEN_ACL_KEY]]);

  /** @param file path for errors */
  constructor(file: string, hashSeed: number) {
    this.#file = file;
    this.database = new Database(
      // `scanSnapshotFile` computes the digest.
      { digestEnabled: false, extendedTypesEnabled: true, emulate353TtlNodes: false, hashSeed },
      'none',
    );
    this.#loader = this.database.tree.beginLoad();
  }

  session(id: Int64, timeoutMs: number): void {
    this.database.loadSession({ id, timeoutMs });
  }

  acl(key: number, acl: readonly ACL[]): void {
    this.#aclIds.set(key, this.#loader.acl(acl));
  }

  node(node: SnapshotNode, offset: number): void {
    let aclId = this.#aclIds.get(node.aclKey);
    if (aclId === undefined) {
      aclId = this.#loader.acl(UNKNOWN_ACL);
      this.#aclIds.set(node.aclKey, aclId);
    }
    if (this.#loader.add(node, aclId) >= 0) return;
    throw this.#error(offset, `${JSON.stringify(treePathOf(node))} has no parent before it`);
  }

  /** Completes the tree after the last node. @throws SnapshotError */
  finish(): void {
    const doubled = this.#loader.finish('restore');
    if (doubled !== null) throw this.#error(null, `${JSON.stringify(doubled)} appears twice`);
  }

  #error(offset: number | null, problem: string): SnapshotError {
    return new SnapshotError({ code: 'BAD_STRUCTURE', file: this.#file, offset, problem });
  }
}
