import { toPlural } from '../../lib/text/quantities.ts';
import { TextMap } from '../../lib/text-map.ts';
import { parentPath } from '../../protocol/path.ts';
import { NO_COUNTERS, sequenceByName } from '../tree/counters.ts';
import { walkedNote } from '../tree/open-subtree.ts';
import { aclBytes } from '../tree/tree-walk.ts';
import { UNKNOWN_KINDS } from './copy-source.ts';
import type { ExportSummary, SourceNode } from './export-reader.ts';

/** What a first pass over an export has found. */
export type CheckedExport = ExportSummary & {
  /** Sentences about what its import lacks. */
  readonly notes: readonly string[];
  /** Yields the znodes. Where lines lack counters, a parent continues after its highest child. */
  read(): AsyncIterable<SourceNode> | Iterable<SourceNode>;
};

const NO_COUNTERS_NOTE =
  'the file lacks counters, as exports of release 0.2.0 do: versions begin at 0, and numbers of deleted sequential children can be reused; export the znodes again if they still exist';

const PERSISTENT = { kind: 'persistent' } as const;

/** Memory of a parsed znode besides its path, data and ACL. */
const NODE_BYTES = 400;

/** Continues the name of a file whose last line counts unreadable subtrees. */
export function deniedText(count: number): string {
  return `lacks ${toPlural(count, 'subtree')} that the export was not permitted to read`;
}

/**
 * Reads a whole export.
 *
 * @param read is called again for each pass, unless the parsed znodes fit into `heldBytes`
 * @throws ExportError
 */
export async function checkExport(
  read: () => AsyncGenerator<SourceNode, ExportSummary>,
  onNode: (count: number) => void = () => {},
  heldBytes = 0,
): Promise<CheckedExport> {
  const sequences = new TextMap<number>();
  let hasCounters = true;
  let held: SourceNode[] | null = [];
  let bytes = 0;
  const nodes = read();
  let step = await nodes.next();
  for (let count = 1; step.done !== true; step = await nodes.next()) {
    const { path, data, acl, counters } = step.value;
    bytes += NODE_BYTES + path.length + (data?.length ?? 0) + aclBytes(acl);
    if (bytes > heldBytes) held = null;
    held?.push(step.value);
    onNode(count++);
    if (counters !== undefined) continue;
    hasCounters = false;
    const [parent, sequence] = [parentPath(path), sequenceByName(path)];
    if (sequence > (sequences.get(parent) ?? 0)) sequences.set(parent, sequence);
  }
  const again = (): ReturnType<CheckedExport['read']> => held ?? read();
  const { hasKinds, isWalked } = step.value;
  async function* completed(): AsyncGenerator<SourceNode> {
    for await (const read of again()) {
      // Only the last line says whether a znode without a mark is known to be persistent.
      const isPlain = hasKinds && read.counters !== undefined && read.lifetime === undefined;
      const node = isPlain && !read.isEphemeral ? { ...read, lifetime: PERSISTENT } : read;
      const sequence = sequences.get(node.path) ?? 0;
      const { counters = NO_COUNTERS } = node;
      yield sequence > counters.sequence ? { ...node, counters: { ...counters, sequence } } : node;
    }
  }
  return {
    ...step.value,
    notes: [
      !hasCounters && NO_COUNTERS_NOTE,
      !hasKinds && UNKNOWN_KINDS,
      isWalked && walkedNote('the export says so'),
    ].filter((it) => it !== false),
    read: completed,
  };
}
