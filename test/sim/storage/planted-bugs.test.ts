import { match } from 'node:assert/strict';
import { test } from 'node:test';
import type {
  CheckpointStore,
  CheckpointTransaction,
  Disk,
  Done,
  WritableFile,
} from '../../../storage/ports.ts';
import { CheckpointTable } from '../../../storage/ports.ts';
import { firstFailure } from '../runner.ts';
import { keepViewsForCuts } from '../stale-views.ts';
import type { Faults } from './profile.ts';
import type { Sabotage } from './sabotage.ts';
import { StorageRun } from './storage-run.ts';
import { LOG_DIR } from './storage-stack.ts';

/**
 * Tests whether the simulation can find bugs. Each test injects a bug into the storage, and some
 * seed must find it. Each bug is a known mistake of real servers.
 */
type PlantedBug = {
  readonly name: string;
  readonly faults: Faults;
  readonly sabotage: () => Sabotage;
  /** Expected message of the simulation. */
  readonly found: RegExp;
};

/**
 * Number of seeds in which a bug must be found. A tenth of them is enough for each of these bugs.
 */
const MAX_SEEDS = 150;

const BUGS: readonly PlantedBug[] = [
  {
    name: 'the checkpoint overrules a restore by copy',
    faults: 'operator',
    sabotage: () => ({
      disk: withMethods<Disk>((disk) => ({
        listDirectory: async (path) => {
          const entries = await disk.listDirectory(path);
          return entries && [...entries, { name: 'use-checkpoint', kind: 'other' }];
        },
        remove: async (path) => (path.endsWith('/use-checkpoint') ? undefined : disk.remove(path)),
      })),
    }),
    found: /snapshots and logs are the data.*after a restore/,
  },
  {
    name: 'new logs get no snapshot',
    faults: 'operator',
    sabotage: () => ({ hidesLogs: true }),
    found: /snapshots and logs are the data.*after a cleanup/,
  },
  {
    name: 'files that a cleanup job has removed are not missed',
    faults: 'operator',
    sabotage: () => ({
      disk: withMethods<Disk>((disk) => {
        const seen = new Set<string>();
        return {
          listDirectory: async (path) => {
            const entries = await disk.listDirectory(path);
            if (entries === null || path !== LOG_DIR) return entries;
            for (const { name } of entries) seen.add(name);
            return [...entries, ...[...seen].map((name) => ({ name, kind: 'other' as const }))];
          },
        };
      }),
    }),
    // No snapshot replaces the removed logs. The check after the cleanup finds that, or a start does.
    found:
      /snapshots and logs are the data.*after a cleanup by age|RecoveryError.*txns are missing/,
  },
  {
    name: 'clients are answered before the log is durable',
    faults: 'power',
    sabotage: () => ({ acknowledgeAt: 'append' }),
    found: /acknowledged is recovered/,
  },
  {
    name: 'the log is written without being synced',
    faults: 'power',
    sabotage: () => ({
      disk: withMethods<Disk>((disk) => ({
        createFile: (path, _options, done) => disk.createFile(path, { synchronous: false }, done),
      })),
    }),
    found: /acknowledged is recovered|log\.[0-9a-f]+ at offset \d+: /,
  },
  {
    name: 'the name of a new log is not synced',
    faults: 'power',
    sabotage: () => ({
      disk: withMethods<Disk>(() => ({ syncDirectory: (_path, done) => later(done) })),
    }),
    found: /acknowledged is recovered|files are missing|is outdated/,
  },
  {
    name: 'a write that failed counts as written',
    faults: 'errors',
    sabotage: () => ({
      disk: withMethods<Disk>((disk) => ({
        createFile: (path, options, done) =>
          disk.createFile(path, options, (error, file) =>
            done(error, file === null ? null : blindToErrors(file)),
          ),
      })),
    }),
    found: /acknowledged is recovered|the logs are without gaps|log\.[0-9a-f]+ at offset/,
  },
  {
    name: 'a checkpoint misses a node now and then',
    faults: 'power',
    sabotage: () => {
      let count = 0;
      return {
        store: withTransactions((transaction) => ({
          put: (...record) => {
            if (++count % 50 !== 0) transaction.put(...record);
          },
        })),
      };
    },
    found: /what is on disk is whole|prefix of history/,
  },
  {
    name: 'a checkpoint keeps nodes that were removed',
    faults: 'power',
    sabotage: () => ({ store: withTransactions(() => ({ remove: () => {} })) }),
    found: /what is on disk is whole|prefix of history/,
  },
  {
    name: 'a checkpoint has no sessions',
    faults: 'power',
    sabotage: () => ({
      store: withTransactions((transaction) => ({
        put: (table, ...record) => {
          if (table !== CheckpointTable.SESSIONS) transaction.put(table, ...record);
        },
      })),
    }),
    found: /what is on disk is whole|prefix of history/,
  },
  {
    name: 'a cut keeps views of blocks that compaction moves',
    faults: 'power',
    sabotage: () => ({ tree: keepViewsForCuts }),
    found: /what is on disk is whole|prefix of history|Apache's view/,
  },
  {
    name: 'a txn in a hundred is not applied',
    faults: 'power',
    sabotage: () => {
      let count = 0;
      return {
        aroundApply: (_txn, apply) => {
          if (++count % 100 !== 0) apply();
        },
      };
    },
    found: /prefix of history|digests? /,
  },
  {
    name: 'a snapshot file gets its name before it is synced',
    faults: 'power',
    sabotage: () => ({ disk: withMethods<Disk>(() => ({ syncFile: async () => {} })) }),
    found: /what is on disk is whole|Apache's view/,
  },
  {
    name: 'a purge removes the log before the one that it should',
    faults: 'power',
    sabotage: () => ({
      disk: withMethods<Disk>((disk) => ({
        remove: async (path) => {
          await disk.remove(await nextLog(path, disk));
        },
      })),
    }),
    found: /the logs are without gaps|acknowledged is recovered|txns are missing/,
  },
];

for (const { name, faults, sabotage, found } of BUGS) {
  test(`it finds out that ${name}`, async (t) => {
    const { summary } = await firstFailure(MAX_SEEDS, (seed) =>
      new StorageRun({ seed, faults, sabotage: sabotage() }).run(),
    );
    match(summary, found);
    t.diagnostic(summary.slice(0, 200));
  });
}

/** Returns the object with some of its methods replaced. */
function withMethods<T extends object>(replace: (target: T) => Partial<T>): (target: T) => T {
  return (target) => {
    const replaced = replace(target);
    return new Proxy(target, {
      get: (_, key) => {
        const own: unknown = Reflect.get(replaced, key);
        if (own !== undefined) return own;
        const member: unknown = Reflect.get(target, key, target);
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
  };
}

function withTransactions(
  replace: (transaction: CheckpointTransaction) => Partial<CheckpointTransaction>,
): (store: CheckpointStore) => CheckpointStore {
  return withMethods<CheckpointStore>((store) => ({
    begin: (base) => withMethods(replace)(store.begin(base)),
  }));
}

function blindToErrors(file: WritableFile): WritableFile {
  return withMethods<WritableFile>((target) => ({
    write: (bytes, offset, length, position, done) =>
      target.write(bytes, offset, length, position, () => done(null)),
  }))(file);
}

/** As on a real disk, the callback runs only after the call has returned. */
function later(done: Done): void {
  queueMicrotask(() => done(null));
}

/** Returns the path of the log that follows a log. Returns other paths unchanged. */
async function nextLog(path: string, disk: Disk): Promise<string> {
  const slash = path.lastIndexOf('/');
  const [directory, name] = [path.slice(0, slash), path.slice(slash + 1)];
  if (!name.startsWith('log.')) return path;
  const numbers = ((await disk.listDirectory(directory)) ?? [])
    .filter((entry) => entry.name.startsWith('log.'))
    .map((entry) => Number.parseInt(entry.name.slice(4), 16))
    .sort((a, b) => a - b);
  const next = numbers.find((number) => number > Number.parseInt(name.slice(4), 16));
  return next === undefined ? path : `${directory}/log.${next.toString(16)}`;
}
