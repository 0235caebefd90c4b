/**
 * The layers of the tests and their files. The lists come from the sources, so that a compiled test
 * whose source is gone does not run.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { USUAL_THREADS } from '../support/socket-threads.ts';

export type Layer =
  | 'unit'
  | 'slow'
  | 'e2e'
  | 'interop'
  | 'differential'
  | 'fault'
  | 'soak'
  | 'package'
  | 'console'
  | 'apps'
  | 'sim'
  | 'cost';

type LayerFacts = {
  /** Number of processes that run at once. Tests of servers measure memory and use every core. */
  readonly concurrency: number;
  /** Time after which a test counts as hung, in ms. */
  readonly timeoutMs: number;
  /** Socket threads of its servers, on any machine; null if it starts none, or sets them. */
  readonly socketThreads: number | null;
};

/** The longest files take up to five minutes beside others. */
const SERVERS: LayerFacts = { concurrency: 1, timeoutMs: 900_000, socketThreads: USUAL_THREADS };

/** A layer is a folder of test/, except for `slow`, whose files are among those of `unit`. */
export const LAYERS: Readonly<Record<Layer, LayerFacts>> = {
  // One more than the cores, because some tests wait for sockets, threads and files.
  unit: { concurrency: availableParallelism() + 1, timeoutMs: 180_000, socketThreads: 0 },
  slow: { concurrency: availableParallelism(), timeoutMs: 600_000, socketThreads: 0 },
  e2e: SERVERS,
  interop: SERVERS,
  differential: { ...SERVERS, timeoutMs: 1_200_000 },
  fault: SERVERS,
  soak: { ...SERVERS, timeoutMs: 900_000, socketThreads: null },
  package: { ...SERVERS, socketThreads: 0 },
  console: SERVERS,
  apps: { ...SERVERS, timeoutMs: 1_200_000 },
  // In CI these get only the CPU time that the other layers leave, which can be little until
  // those have ended.
  sim: { concurrency: 2, timeoutMs: 4_500_000, socketThreads: null },
  cost: { concurrency: 1, timeoutMs: 4_500_000, socketThreads: null },
};

export type TestFile = {
  readonly layer: Layer;
  /** Path of the source in the repository, such as `test/unit/docs.test.ts`. */
  readonly source: string;
  /** Socket threads of its servers, in place of those of the layer. */
  readonly socketThreads?: number;
  /** Further variables of its process. */
  readonly env?: Readonly<Record<string, string>>;
};

/** The command line names no tests, or tests that do not exist. */
export class UsageError extends Error {}

/** Directory of the repository. */
export const ROOT: string = path.resolve(import.meta.dirname, '../../..');

const SUFFIX = '.test.ts';
const SLOW_SUFFIX = '.slow.test.ts';
/** Imported by random tests that have more seeds in the layer `slow`. */
const SEED_COUNT_FILE = 'support/seed-count.ts';

export function isLayer(name: string): name is Layer {
  return Object.hasOwn(LAYERS, name);
}

/** Returns the absolute path of the compiled file of a source. */
export function compiledPathOf(source: string): string {
  return path.join(ROOT, 'dist', source.replace(/\.ts$/, '.js'));
}

/**
 * Returns the files of a layer whose path below its folder contains `filter`, or the others if it
 * begins with `!`. Throws a {@link UsageError} if there are none.
 */
export function filesOf(layer: Layer, filter = ''): TestFile[] {
  const folder = `test/${layer === 'slow' ? 'unit' : layer}`;
  const part = filter.replace(/^!/, '').replace(/\.js$/, '.ts');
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
  const source = path.relative(ROOT, absolute).replace(/^dist\/(.*)\.js$/, '$1.ts');
  const layer = /^test\/(\w+)\//.exec(source)?.[1] ?? '';
  if (!isLayer(layer) || !source.endsWith(SUFFIX) || !existsSync(path.join(ROOT, source))) {
    throw new UsageError(`${file} is neither a layer nor a test file`);
  }
  return { layer: source.endsWith(SLOW_SUFFIX) ? 'slow' : layer, source };
}

function sourcesIn(folder: string): string[] {
  return readdirSync(path.join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const source = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return sourcesIn(source);
    return source.endsWith(SUFFIX) ? [source] : [];
  });
}

function belongsTo(layer: Layer, source: string): boolean {
  if (source.endsWith(SLOW_SUFFIX)) return layer !== 'unit';
  if (layer !== 'slow') return true;
  return readFileSync(path.join(ROOT, source), 'utf8').includes(SEED_COUNT_FILE);
}
