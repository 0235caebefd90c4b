import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { DataTree } from '../tree/data-tree.ts';
import type { NodeImage } from '../tree/node-image.ts';
import { PersistedOffset, pathOf } from '../tree/node-record.ts';
import type { CutSink } from '../tree/tree-cut.ts';
import { longAt } from '../txn/long-view.ts';

/**
 * A node that was created or changed, or whose children were changed, by a transaction above some
 * zxid.
 */
export type LaterNode = { readonly path: string; readonly zxid: Int64 };

const STEP_NODES = 4096;

/**
 * Returns the node with the highest zxid above `zxid`; null if there is none. Visits every node.
 */
export function findLaterNode(tree: DataTree, zxid: Int64): LaterNode | null {
  const sink = new LaterNodeSink(zxid);
  const cut = tree.beginCut('all', sink);
  while (!cut.step(STEP_NODES));
  cut.keep();
  return sink.path === null ? null : { path: sink.path, zxid: sink.zxid };
}

class LaterNodeSink implements CutSink {
  zxid: Int64;
  path: string | null = null;

  constructor(zxid: Int64) {
    this.zxid = zxid;
  }

  node(image: NodeImage): void {
    const { stat, statAt } = image;
    // Compare czxid, mzxid and pzxid.
    for (const at of [statAt, statAt + 8, statAt + PersistedOffset.PZXID]) {
      if (stat.getInt32(at) < this.zxid.hi) continue;
      const zxid = longAt(stat, at);
      if (compareInt64(zxid, this.zxid) <= 0) continue;
      this.zxid = zxid;
      this.path = pathOf(image) || '/';
    }
  }

  removed(): void {
    // Never called, because a cut of the whole tree has no removed nodes.
  }
}
