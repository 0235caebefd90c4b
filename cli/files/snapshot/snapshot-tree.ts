import type { Int64 } from 'jute-ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { Database } from '../../../storage/database.ts';
import { SnapshotError } from '../../../storage/snapshot/snapshot-error.ts';
import type { SnapshotSink } from '../../../storage/snapshot/snapshot-reader.ts';
import { OPEN_ACL_KEY, type SnapshotNode } from '../../../storage/tree/node-record.ts';
import type { TreeLoader } from '../../../storage/tree/tree-loader.ts';
import { treePathOf } from '../node-view.ts';
import { UNKNOWN_ACL } from './snapshot-differences.ts';

/**
 * A snapshot file in memory, without the changes that a server makes when it loads one: nothing is
 * added, recounted or omitted.
 */
export class SnapshotTree implements SnapshotSink {
  readonly database: Database;
  readonly #file: string;
  readonly #loader: TreeLoader;
  readonly #aclIds: Map<number, number> = new Map();

  /** @param file path for errors */
  constructor(file: string, hashSeed: number) {
    this.#file = file;
    this.database = new Database(
      // `scanSnapshotFile` computes the digest.
      { digestEnabled: false, extendedTypesEnabled: true, emulate353TtlNodes: false, hashSeed },
      'none',
    );
    this.#loader = this.database.tree.beginLoad();
    this.#aclIds.set(OPEN_ACL_KEY, OPEN_ACL_KEY);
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
    const doubled = this.#loader.finishAsIs();
    if (doubled !== null) throw this.#error(null, `${JSON.stringify(doubled)} appears twice`);
  }

  #error(offset: number | null, problem: string): SnapshotError {
    return new SnapshotError({ code: 'BAD_STRUCTURE', file: this.#file, offset, problem });
  }
}
