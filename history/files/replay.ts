import type { Int64 } from 'jute-ts';
import { TextMap, TextSet } from '../../lib/text-map.ts';
import { compareInt64, INT64_ZERO, int64Key } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import type { Lifetime } from '../../storage/history-types.ts';
import { PersistedOffset, pathOf, type SnapshotNode } from '../../storage/tree/node-record.ts';
import { CONTAINER_OWNER, ttlKeyOf, ttlOfOwner } from '../../storage/txn/ephemeral-type.ts';
import { longAt } from '../../storage/txn/long-view.ts';
import type { Base, Drain } from './base-reader.ts';
import {
  type BlockReader,
  blocksWithin,
  type LoggedOp,
  type TxnFacts,
  type ZxidRange,
} from './block-reader.ts';
import type { PathFilter } from './path-filter.ts';
import type { Piece } from './pieces.ts';

/**
 * Replays the operations on selected znodes. It follows their ephemerals, because a closeSession
 * need not list what it deletes: before Apache ZooKeeper 3.6, with `closeSessionTxn.enabled=false`,
 * and if the list would be too long.
 */
export class Replay {
  readonly #filter: PathFilter;
  readonly #reader: BlockReader;
  readonly #owners = new TextMap<string>();
  readonly #owned = new TextMap<TextSet>();

  constructor(filter: PathFilter, reader: BlockReader) {
    this.#filter = filter;
    this.#reader = reader;
  }

  /** Must be called with each selected node of the base. */
  onBaseNode(node: SnapshotNode, base: Base): void {
    const at = node.statAt + PersistedOffset.EPHEMERAL_OWNER;
    if (node.stat.getInt32(at) === 0 && node.stat.getInt32(at + 4) === 0) return;
    // A fuzzy snapshot can have nodes whose create is still to be replayed.
    if (compareInt64(longAt(node.stat, node.statAt), base.zxid) > 0) return;
    this.#own(pathOf(node), longAt(node.stat, at));
  }

  /** Visits the operations within a range, oldest first. */
  async run(
    piece: Piece,
    range: ZxidRange,
    visit: (op: LoggedOp, isListed: boolean) => void,
    drain?: Drain,
  ): Promise<void> {
    const reader = this.#reader;
    for (const block of blocksWithin(piece.blocks, range)) {
      for (const at of await reader.load(block, range)) {
        for (const op of reader.opsAt(at, this.#filter)) {
          if (op.op === 'create' || op.op === 'delete') this.#disown(op.path);
          if (op.op === 'create') this.#own(op.path, op.owner);
          visit(op, true);
        }
        if (this.#owners.size === 0 || reader.typeAt(at) !== OpCode.closeSession) continue;
        const txn = reader.factsAt(at);
        for (const path of [...(this.#owned.get(int64Key(txn.session))?.keys() ?? [])].sort()) {
          this.#disown(path);
          visit(deleteOf(txn, path), false);
        }
      }
      await drain?.();
    }
  }

  #own(path: string, owner: Int64): void {
    if (lifetimeOf(owner).kind !== 'ephemeral') return;
    const key = int64Key(owner);
    this.#owners.set(path, key);
    this.#owned.set(key, (this.#owned.get(key) ?? new TextSet()).add(path));
  }

  #disown(path: string): void {
    const key = this.#owners.get(path);
    if (key === undefined) return;
    this.#owners.delete(path);
    const paths = this.#owned.get(key)!;
    paths.delete(path);
    if (paths.size === 0) this.#owned.delete(key);
  }
}

function deleteOf(txn: TxnFacts, path: string): LoggedOp {
  return {
    txn,
    op: 'delete',
    path,
    data: null,
    acl: OPEN_ACL_UNSAFE,
    owner: INT64_ZERO,
    value: 0,
    version: 0,
    isHelper: false,
  };
}

const PERSISTENT: Lifetime = { kind: 'persistent' };

/** Returns the meaning of a raw ephemeralOwner. It needs no configuration: see `ttlKeyOf`. */
export function lifetimeOf(owner: Int64): Lifetime {
  if (owner.hi === 0 && owner.lo === 0) return PERSISTENT;
  if (owner.hi === CONTAINER_OWNER.hi && owner.lo === 0) return { kind: 'container' };
  if (ttlKeyOf(owner) !== null) return { kind: 'ttl', ttlMs: ttlOfOwner(owner) };
  return { kind: 'ephemeral', session: owner };
}
