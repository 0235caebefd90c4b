/**
 * The layers of the tests and their files. The lists come from the sources, so that a compiled test
 * whose source is gone does not run.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { modulePath, REPOSITORY } from '../repository.ts';
import { USUAL_THREADS } from '../socket-threads.ts';

type LayerFacts = {
  /** Number of processes that run at once. */
  readonly concurrency: number;
  /** Time after which a test counts as hung, in ms. */
  readonly timeoutMs: number;
  /** Socket threads of its servers, on any machine; null if it starts none, or sets them. */
  readonly socketThreads: number | null;
  readonly folder: string;
};

const CORES = availableParallelism();
/** The workspace jute-ts, which has a build of its own. */
const JUTE = 'protocol/jute-ts';
/** A test of servers waits for about half of its time. */
const SERVERS = { concurrency: 3, timeoutMs: 1_200_000, socketThreads: USUAL_THREADS };
const ALONE = { concurrency: 1, timeoutMs: 3_600_000, socketThreads: null };

export const LAYERS = {
  // One more than the cores, because some tests wait for sockets, threads and files.
  unit: { concurrency: CORES + 1, timeoutMs: 180_000, socketThreads: 0, folder: 'test/unit' },
  jute: { ...ALONE, concurrency: CORES, timeoutMs: 180_000, folder: `${JUTE}/src/test` },
  slow: { ...SERVERS, concurrency: CORES, socketThreads: 0, folder: 'test/unit' },
  sim: { ...ALONE, concurrency: CORES, folder: 'test/sim' },
  e2e: { ...SERVERS, folder: 'test/system/e2e' },
  interop: { ...SERVERS, folder: 'test/compat' },
  differential: { ...SERVERS, folder: 'test/compat/differential' },
  helm: { ...SERVERS, folder: 'test/deploy/helm' },
  console: { ...SERVERS, folder: 'test/system/console' },
  // These load servers to their limits.
  fault: { ...SERVERS, concurrency: 2, folder: 'test/system/fault' },
  // Changes of namespaces and packet filters wait for each other in the kernel.
  vip: { ...SERVERS, concurrency: 1, folder: 'test/system/fault/vip' },
  soak: { ...ALONE, folder: 'test/system/soak' },
  drill: { ...SERVERS, concurrency: 1, socketThreads: null, folder: 'test/system/drill' },
  apps: { ...SERVERS, concurrency: 1, folder: 'test/compat/apps' },
  package: { ...SERVERS, concurrency: 1, socketThreads: 0, folder: 'test/deploy/package' },
  cost: { ...ALONE, folder: 'test/bench/cost' },
  macos: { ...ALONE, folder: 'test/deploy/macos' },
  wine: { ...ALONE, folder: 'test/deploy/wine' },
  arm64: { ...ALONE, folder: 'test/deploy/arm64' },
} satisfies Record<string, LayerFacts>;

export type Layer = keyof typeof LAYERS;

export type TestFile = {
  readonly layer: Layer;
  /** Path of the source in the repository, such as `test/unit/docs.test.ts`. */
  readonly source: string;
  /** Socket threads of its servers, in place of those of the layer. */
  readonly socketThreads?: number;
};

/** The command line names no tests, or tests that do not exist. */
export class UsageError extends Error {}

const SUFFIX = '.test.ts';
const SLOW_SUFFIX = '.slow.test.ts';
/** Imported by random tests that have more seeds in the layer `slow`. */
const SEED_COUNT_FILE = 'support/seed-count.ts';

export function isLayer(name: string): name is Layer {
  return Object.hasOwn(LAYERS, name);
}

/** Returns the sources that `npm test` leaves out. They still belong to the layer `unit`. */
export function heavySources(): string[] {
  const list = readFileSync(path.join(REPOSITORY, 'test/support/runner/heavy-files.txt'), 'utf8');
  return (list.match(/^[^#\s]+/gm) ?? []).map((name) => `test/unit/${name}`);
}

/** Returns the file that runs for a source: that source itself, if the runner is not compiled. */
export function runnablePathOf(source: string): string {
  const name = source.replace(/\.ts$/, '');
  if (!source.startsWith(JUTE)) return modulePath(name);
  return path.join(REPOSITORY, `${name.replace('/src/', '/dist/')}.js`);
}

/**
 * Returns the files of a layer whose path below its folder contains `filter`, or the others if it
 * begins with `!`. Throws a {@link UsageError} if there are none.
 */
export function filesOf(layer: Layer, filter = ''): TestFile[] {
  const { folder } = LAYERS[layer];
  const part = withSlashes(filter).replace(/^!/, '').replace(/\.js$/, '.ts');
  const files = sourcesIn(folder)
    .filter((source) => source.slice(folder.length + 1).includes(part) !== filter.startsWith('!'))
    .filter((source) => belongsTo(layer, source))
    .sort();
  if (files.length === 0) throw new UsageError(`no file of the layer ${layer} matches '${filter}'`);
  return files.map((source) => ({ layer, source }));
}

/** Returns the test file that a user names by its source or its compiled file. */
export function testFileAt(file: string): TestFile {
  // npm runs a script in the root, wherever it is called.
  const isScript = process.env['npm_lifecycle_event'] === 'test:one';
  const absolute = path.resolve((isScript && process.env['INIT_CWD']) || '.', file);
  const source = withSlashes(path.relative(REPOSITORY, absolute)).replace(
    /^dist\/(.*)\.js$/,
    '$1.ts',
  );
  const layer = layerOf(source);
  if (!isLayer(layer) || !source.endsWith(SUFFIX) || !existsSync(path.join(REPOSITORY, source))) {
    throw new UsageError(`${file} is neither a layer nor a test file at ${absolute}`);
  }
  return { layer, source };
}

function withSlashes(file: string): string {
  return file.replaceAll(path.sep, '/');
}

function layerOf(source: string): string {
  if (source.startsWith('test/unit/') && source.endsWith(SLOW_SUFFIX)) return 'slow';
  // Of the layers whose folder contains the file, the one with the innermost folder has it.
  const layers = Object.entries(LAYERS).filter(([, it]) => source.startsWith(`${it.folder}/`));
  return layers.sort(([, a], [, b]) => b.folder.length - a.folder.length)[0]?.[0] ?? '';
}

function sourcesIn(folder: string): string[] {
  return readdirSync(path.join(REPOSITORY, folder), { withFileTypes: true }).flatMap((entry) => {
    const source = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return sourcesIn(source);
    return source.endsWith(SUFFIX) ? [source] : [];
  });
}

function belongsTo(layer: Layer, source: string): boolean {
  if (layerOf(source) === layer) return true;
  if (layer !== 'slow') return false;
  return readFileSync(path.join(REPOSITORY, source), 'utf8').includes(SEED_COUNT_FILE);
}
