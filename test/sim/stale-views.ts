/** Planted bugs that keep views of blocks across turns. They are harmless without compaction. */
import type { PathBytes } from '../../protocol/path-bytes.ts';
import type { DataTree } from '../../storage/tree/data-tree.ts';

/** Lets getData keep a view of a value until its znode changes. */
export function keepViewsForReads(tree: DataTree): void {
  const views = new Map<number, { readonly state: string; readonly data: Buffer | null }>();
  tree.writeDataAndStat = (node, writer) => {
    const [id, state] = [tree.nodeId(node), JSON.stringify(tree.statPersisted(node))];
    if (views.get(id)?.state !== state) views.set(id, { state, data: tree.data(node) });
    writer.writeBuffer(views.get(id)!.data);
    tree.writeStat(node, writer);
  };
}

/** Lets a cut note at its start where the blocks are. It emits a node before that changes. */
export function keepViewsForCuts(tree: DataTree): void {
  const beginCut = tree.beginCut.bind(tree);
  tree.beginCut = (kind, sink) => {
    const views = new Map<number, PathBytes>();
    const root = tree.find('/');
    for (let node = root; node >= 0; node = tree.nextInSubtree(node, root)) {
      views.set(tree.nodeId(node), tree.pathBytes(node));
    }
    return beginCut(kind, {
      removed: (nodeId) => sink.removed?.(nodeId),
      node: (image) => {
        const path = views.get(image.nodeId)!;
        sink.node(
          Object.assign(image, path, { dataAt: path.pathAt + image.dataAt - image.pathAt }),
        );
      },
    });
  };
}
