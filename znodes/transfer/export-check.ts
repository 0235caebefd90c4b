import { parentPath } from '../../protocol/path.ts';
import { NO_COUNTERS, sequenceByName } from '../tree/counters.ts';
import { UNKNOWN_KINDS } from './copy-source.ts';
import type { ExportSummary, SourceNode } from './export-reader.ts';

/** What a first pass over an export has found. */
export type CheckedExport = ExportSummary & {
  /** Sentences about what its import lacks. */
  readonly notes: readonly string[];
  /** Yields the znodes. Where lines lack counters, a parent continues after its highest child. */
  read(): AsyncGenerator<SourceNode>;
};

const NO_COUNTERS_NOTE =
  'the file lacks counters, as exports of release 0.2.0 do: versions begin at 0, and numbers of deleted sequential children can be given again; export the znodes again if they still exist';

/** Reads a whole export. `read` is called for each pass. @throws ExportError */
export async function checkExport(
  read: () => AsyncGenerator<SourceNode, ExportSummary>,
  onNode: (count: number) => void = () => {},
): Promise<CheckedExport> {
  const sequences = new Map<string, number>();
  let hasCounters = true;
  const nodes = read();
  let step = await nodes.next();
  for (let count = 1; step.done !== true; step = await nodes.next()) {
    const { path, counters } = step.value;
    onNode(count++);
    if (counters !== undefined) continue;
    hasCounters = false;
    const [parent, sequence] = [parentPath(path), sequenceByName(path)];
    if (sequence > (sequences.get(parent) ?? 0)) sequences.set(parent, sequence);
  }
  return {
    ...step.value,
    notes: [
      ...(hasCounters ? [] : [NO_COUNTERS_NOTE]),
      ...(step.value.hasKinds ? [] : [UNKNOWN_KINDS]),
    ],
    read:
      sequences.size === 0
        ? read
        : async function* () {
            for await (const node of read()) {
              const sequence = sequences.get(node.path) ?? 0;
              const { counters = NO_COUNTERS } = node;
              yield sequence > counters.sequence
                ? { ...node, counters: { ...counters, sequence } }
                : node;
            }
          },
  };
}
