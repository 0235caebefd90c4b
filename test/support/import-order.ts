import path from 'node:path';
import type { SourceFile } from './architecture-rules.ts';
import { findImports, scanSource } from './source-scanner.ts';

/** The files that each file imports, also for types alone, by their paths from the root. */
export type ImportGraph = ReadonlyMap<string, readonly string[]>;

/**
 * The folders and files of `server/`. Each may import only those after it, so no two import each
 * other.
 */
export const SERVER_ORDER: readonly string[] = [
  'io/',
  'service-notice.ts',
  'server-state.ts',
  'loading-server.ts',
  'create-peer.ts',
  'ops/server-ops.ts',
  'ops/backend/',
  'ops/startup/',
  'ops/http/',
  'ops/prometheus/',
  'ops/blame/',
  'ops/audit/',
  'ops/admin/',
  // The core begins here.
  'quorum-peer.ts',
  'replica/role/',
  'replica/store/',
  'clients/connection/',
  'clients/memory/',
  'clients/write-path/',
  'clients/session/',
  'clients/secrets/',
  'clients/request/',
  'clients/watch/',
  'clients/auth/',
  'server-status.ts',
  'metrics/',
  'limited-log.ts',
  'start-error.ts',
  'server-mode.ts',
  'turn-budgets.ts',
  'ports.ts',
];

/** The folders of `subtree/` and `history/`, by the same rule. */
const SUBTREE_ORDER = ['transfer/', 'write/', 'browse/', 'tree/', 'api/'];
const HISTORY_ORDER = ['undo/', 'reader/', 'files/'];

/** The folders and files of `cli/`, by the same rule. */
export const CLI_ORDER: readonly string[] = [
  'main.ts',
  'run-process.ts',
  'command-table.ts',
  'system-context.ts',
  'testing/',
  'bench/',
  'vip/',
  'run/',
  'secure/',
  'data/',
  'ensemble/',
  'files/',
  'connect/',
  'command/',
  'output/',
  'io/',
];

const ORDERS = [
  { top: 'cli/', name: 'CLI_ORDER', order: CLI_ORDER },
  { top: 'server/', name: 'SERVER_ORDER', order: SERVER_ORDER },
  { top: 'subtree/', name: 'SUBTREE_ORDER', order: SUBTREE_ORDER },
  { top: 'history/', name: 'HISTORY_ORDER', order: HISTORY_ORDER },
];

/** Returns the relative imports of `files`. */
export function importGraph(files: readonly SourceFile[]): ImportGraph {
  return new Map(
    files.map((file) => [
      file.path,
      findImports(scanSource(file.text))
        .filter(({ specifier }) => specifier.startsWith('.'))
        .map(({ specifier }) => path.posix.join(path.posix.dirname(file.path), specifier)),
    ]),
  );
}

/** Returns circles of imports as `a → b → a`; at least one if there is any. */
export function findCircles(graph: ImportGraph): readonly string[] {
  const circles = new Set<string>();
  const done = new Set<string>();
  const visit = (file: string, importers: readonly string[]): void => {
    const start = importers.indexOf(file);
    if (start >= 0) circles.add([...importers.slice(start), file].join(' → '));
    if (start >= 0 || done.has(file)) return;
    for (const target of graph.get(file) ?? []) visit(target, [...importers, file]);
    done.add(file);
  };
  for (const file of graph.keys()) visit(file, []);
  return [...circles];
}

/** Returns the imports of the weaker direction between two folders that import each other. */
export function findMutualFolders(graph: ImportGraph): readonly string[] {
  const between = new Map<string, string[]>();
  for (const [file, targets] of graph) {
    for (const target of targets) {
      const [from, to] = [file.split('/'), target.split('/')];
      const depth = from.findIndex((name, at) => name !== to[at]) + 1;
      if (depth >= from.length || depth >= to.length) continue;
      const key = `${from.slice(0, depth).join('/')} ${to.slice(0, depth).join('/')}`;
      between.set(key, [...(between.get(key) ?? []), `${file} imports ${target}`]);
    }
  }
  return [...between].flatMap(([key, imports]) => {
    const back = between.get(key.split(' ').reverse().join(' '));
    return back !== undefined && imports.length <= back.length ? imports : [];
  });
}

/** Returns the files that have no place in the order of their layer, and the imports against it. */
export function findDisorder(graph: ImportGraph): readonly string[] {
  return [...graph].flatMap(([file, targets]) => {
    const layer = ORDERS.find(({ top }) => file.startsWith(top));
    if (layer === undefined) return [];
    const rank = rankOf(file, layer);
    if (rank < 0) return [`${file} has no place in ${layer.name}`];
    return targets
      .filter((target) => rankOf(target, layer) >= 0 && rankOf(target, layer) < rank)
      .map((target) => `${file} must not import ${target}; see ${layer.name}`);
  });
}

/** Returns the index of a file's entry in an order; −1 if there is none. */
function rankOf(file: string, { top, order }: (typeof ORDERS)[number]): number {
  return order.findIndex((entry) => file.startsWith(top + entry));
}
