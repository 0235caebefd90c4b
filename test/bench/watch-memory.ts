/**
 * What a watch costs in memory.
 *
 *   npm run bench -- watches [watches]
 *
 * Each arrangement is measured in a table of its own. The figures include the paths.
 */
import { WatchMode, WatchTable } from '../../server/clients/watch/watch-table.ts';

const WATCHES = Number(process.argv[2] ?? 1_000_000);

type Arrangement = {
  readonly what: string;
  readonly paths: number;
  readonly watchers: number;
};

/**
 * Watches are spread evenly: every path has `WATCHES / paths` watchers, every watcher `WATCHES /
 * watchers` paths.
 */
const ARRANGEMENTS: readonly Arrangement[] = [
  { what: 'one watcher on each path', paths: WATCHES, watchers: 1000 },
  { what: 'one watcher on all paths', paths: WATCHES, watchers: 1 },
  { what: 'few paths for each watcher', paths: WATCHES, watchers: WATCHES / 10 },
  { what: 'two watchers on each path', paths: WATCHES / 2, watchers: 1000 },
  { what: 'ten watchers on each path', paths: WATCHES / 10, watchers: 1000 },
  { what: 'a thousand watchers on each path', paths: WATCHES / 1000, watchers: 1000 },
];

class Watcher {
  readonly id: number;

  constructor(id: number) {
    this.id = id;
  }
}

function heapBytes(): number {
  if (globalThis.gc === undefined) throw new Error('run with node --expose-gc');
  globalThis.gc();
  globalThis.gc();
  return process.memoryUsage().heapUsed;
}

const PATH_BYTES = 61;

function measure(arrangement: Arrangement): string {
  const watchers = Array.from({ length: arrangement.watchers }, (_, i) => new Watcher(i));
  const before = heapBytes();
  const table = new WatchTable<Watcher>();
  const perPath = WATCHES / arrangement.paths;
  for (let i = 0; i < WATCHES; i += 1) {
    const path = `/service/instance-${Math.floor(i / perPath)}-`.padEnd(PATH_BYTES, 'x');
    // The watchers of one path are different ones, and so are the paths of one watcher.
    const watcher = (i + Math.floor(i / arrangement.watchers)) % arrangement.watchers;
    table.add(path, watchers[watcher] as Watcher, WatchMode.STANDARD);
  }
  const columns = [heapBytes() - before, table.reservedBytes].map((bytes) =>
    (bytes / table.watchCount).toFixed(0).padStart(5),
  );
  return (
    `${columns.join(' ')}  ${arrangement.what} ` +
    `(${table.watchCount} watches, ${table.pathCount} paths, ${watchers.length} watchers)`
  );
}

const print = (line: string): void => void process.stdout.write(`${line}\n`);
print(`node ${process.version}, ${WATCHES} watches, paths of ${PATH_BYTES} bytes`);
print('bytes per watch: on the heap, and outside of it');
for (const arrangement of ARRANGEMENTS) print(measure(arrangement));
