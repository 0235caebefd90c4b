import { rejects } from 'node:assert/strict';
import { test } from 'node:test';
import type { PathBytes } from '../../../protocol/path-bytes.ts';
import {
  PendingChanges,
  type Subtree,
} from '../../../server/clients/request/write/pending-changes.ts';
import { DataTree } from '../../../storage/tree/data-tree.ts';
import type { ReadView } from '../../../storage/tree/read-view.ts';
import { usualOrFull } from '../../support/full-run.ts';
import { wrap } from '../checkers/wrap.ts';
import { mustReach, runSeeds } from '../runner.ts';
import { runCompactionSeed } from './compaction-run.ts';

const SEEDS = usualOrFull(3, 20);

test(`clients receive the same bytes with and without compaction (${SEEDS} seeds)`, async (t) => {
  const total = await runSeeds(SEEDS, runCompactionSeed);
  t.diagnostic(JSON.stringify(total));
  mustReach(total, ['passes', 'packedChunks', 'freedSegments']);
});

/** Each function plants its bug in both runs of a seed, and returns one that removes it. */
const PLANTED: Readonly<Record<string, () => () => void>> = {
  'a long list keeps views of values': () =>
    wrap(DataTree.prototype, 'readView', (_, original, tree) => {
      const readView = original() as ReadView;
      const views = new Map<number, Buffer | null>();
      wrap(readView, 'keep', (_, keep) => {
        const root = tree.find('/');
        for (let at = root; at >= 0; at = tree.nextInSubtree(at, root))
          views.set(at, tree.data(at));
        return keep();
      });
      const { digest } = tree;
      wrap(readView, 'writeData', ([node, writer], writeData) =>
        views.has(node) && tree.hasDigest(digest)
          ? writer.writeBuffer(views.get(node)!)
          : writeData(),
      );
      return readView;
    }),
  'a recursive remove keeps views of paths': () =>
    wrap(PendingChanges.prototype, 'subtree', (_, original) => {
      const subtree = original() as Subtree;
      return { ...subtree, paths: [...subtree.paths] };
    }),
  'the end of a session keeps views of paths': () =>
    wrap(PendingChanges.prototype, 'ephemerals', (_, original) => [
      ...(original() as Iterable<PathBytes>),
    ]),
};

for (const [name, plant] of Object.entries(PLANTED)) {
  test(`the same seeds find that ${name}`, async (t) => {
    t.after(plant());
    await rejects(runSeeds(SEEDS, runCompactionSeed), { property: 'CompactionIsInvisible' });
  });
}
