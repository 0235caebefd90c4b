/** Decides which files a command line runs, and how many at once. */
import { filesOf, isLayer, LAYERS, type TestFile, testFileAt, UsageError } from './layers.ts';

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
};

/** Returns stages that run one after the other. Throws a {@link UsageError} if there are none. */
export function planOf({ operands, socketThreads }: Selection): Stage[] {
  const files = withThreads(filesNamed(operands), socketThreads);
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
