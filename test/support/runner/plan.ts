/** Decides which files a command line runs, and how many at once. */
import {
  filesOf,
  heavySources,
  isLayer,
  LAYERS,
  type TestFile,
  testFileAt,
  UsageError,
} from './layers.ts';

/** Files of one layer. */
export type Stage = {
  readonly files: readonly TestFile[];
  /** Number of processes that run at once. */
  readonly concurrency: number;
};

export type Selection = {
  /** Layers and test files; or one layer, and a part of the paths of its files. */
  readonly operands: readonly string[];
  /** A number, or `both`; without it, servers get the threads of their layer. */
  readonly socketThreads?: string | undefined;
  /** `heavy` for the files in heavy-files.txt, `light` for the others; without it, both run. */
  readonly only?: string | undefined;
};

/** Returns stages that run one after the other. Throws a {@link UsageError} if there are none. */
export function planOf({ operands, socketThreads, only }: Selection): Stage[] {
  const files = withThreads(ofWeight(filesNamed(operands), only), socketThreads);
  return [...new Set(files.map(({ layer }) => layer))].map((layer) => ({
    files: files.filter((file) => file.layer === layer),
    concurrency: LAYERS[layer].concurrency,
  }));
}

function filesNamed(operands: readonly string[]): TestFile[] {
  const [first, second = ''] = operands;
  if (first === undefined) throw new UsageError('no tests are named');
  const hasFilter = operands.length === 2 && !isLayer(second) && !/(^|[\\/])test[\\/]/.test(second);
  if (isLayer(first) && hasFilter) return filesOf(first, second);
  return operands.flatMap((name) => (isLayer(name) ? filesOf(name) : testFileAt(name)));
}

function ofWeight(files: TestFile[], only: string | undefined): TestFile[] {
  if (only === undefined) return files;
  if (only !== 'light' && only !== 'heavy') {
    throw new UsageError(`--only ${only} is neither light nor heavy`);
  }
  const heavy = new Set(heavySources());
  const selected = files.filter(({ source }) => heavy.has(source) === (only === 'heavy'));
  if (selected.length === 0) throw new UsageError(`none of these files is ${only}`);
  return selected;
}

function withThreads(files: TestFile[], option: string | undefined): TestFile[] {
  if (option === undefined) return files;
  if (option === 'both') {
    const threaded = files.filter(({ layer }) => LAYERS[layer].socketThreads);
    return [...files, ...withThreads(threaded, '0')];
  }
  if (!/^\d+$/.test(option)) {
    throw new UsageError(`--socket-threads ${option} is not a number; use 0 for none, or both`);
  }
  return files.map((file) => ({ ...file, socketThreads: Number(option) }));
}
