import { toBytesText, toCountText, toPlural } from '../../../lib/text/quantities.ts';
import type { SnapshotScan } from '../../../storage/snapshot/snapshot-scan.ts';
import { type Declaration, defineCommand, JSON_OPTION } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { hexText, pathText } from '../../output/value-text.ts';
import { pathFrom } from '../path-option.ts';
import { scanSnapshot } from './snapshot-place.ts';
import { findSnapshotSource, SNAPSHOT_WORD } from './snapshot-source.ts';
import { SnapshotStatistics, type SubtreeSize } from './snapshot-statistics.ts';
import { digestText, totalJson } from './snapshot-text.ts';

const TEXT = {
  name: 'snapshot summary',
  description:
    'Counts the znodes, sessions and ACL lists of a snapshot, and checks its digest. Lists the ' +
    'largest znodes, the znodes with the most children, and the size of each subtree. The exit ' +
    'code is 1 if the snapshot is corrupt or its digest does not match its znodes.',
  operands: { snapshot: SNAPSHOT_WORD },
  options: {
    path: { value: 'path', describe: 'count only this znode and its descendants' },
    depth: { value: 'n', isCount: true, describe: 'depth of the subtree table; default 1' },
    limit: { value: 'n', isCount: true, describe: 'maximum rows per table; default 10' },
    ...JSON_OPTION,
  },
  examples: [
    ['snapshot summary zoo.cfg', 'the state that a server would load'],
    ['snapshot summary snapshot.5 --depth 3 --limit 50', 'find the largest subtrees'],
    ['snapshot summary snapshot.5 --path /kafka', 'only a subtree'],
  ],
} as const satisfies Declaration;

const DEFAULT_DEPTH = 1;
const DEFAULT_LIMIT = 10;

export const snapshotSummary = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const path = pathFrom(args) ?? '/';
  const limit = args.limit ?? DEFAULT_LIMIT;
  const statistics = new SnapshotStatistics({ path, depth: args.depth ?? DEFAULT_DEPTH, limit });
  const source = await findSnapshotSource(args.snapshot, args, ports);
  const scan = await scanSnapshot(source, ports, statistics);
  if (args.json) {
    for (const object of jsonOf(statistics, scan, limit)) ports.out.json(object);
  } else {
    for (const line of report(statistics, scan, { place: args.snapshot, path, limit })) {
      ports.out.line(line);
    }
  }
  return scan.verdict === 'different' ? Exit.FOUND_PROBLEM : Exit.FINE;
});

type ReportFacts = { readonly place: string; readonly path: string; readonly limit: number };

function report(
  statistics: SnapshotStatistics,
  scan: SnapshotScan,
  { place, path, limit }: ReportFacts,
): string[] {
  const rows = [['snapshot', sourceText(place, scan)], ...countRows(statistics, scan)];
  rows.push(['digest', digestText(scan)]);
  const lines = fittedTable(rows);
  if (path !== '/') lines[1] += ` (at and below ${pathText(path)})`;
  const largest = statistics.largest.items.filter(({ number }) => number > 0);
  const widest = statistics.widest().items;
  const tables = {
    'the largest znodes:': largest.map(({ number, item }) => [toBytesText(number), pathText(item)]),
    'the most children (with the size of their list in a reply):': widest.map(
      ({ number, item }) => [toCountText(number), toBytesText(item.listBytes), pathText(item.path)],
    ),
    'by path (znodes, data, share of all data):': subtreeRows(statistics, limit),
  };
  for (const [title, table] of Object.entries(tables)) {
    // All columns but the last, which has the path, are numbers.
    const right = [...(table[0]?.keys() ?? [])].slice(0, -1);
    if (table.length > 0) lines.push('', title, ...fittedTable(table, { right, indent: '  ' }));
  }
  return lines;
}

function sourceText(place: string, { zxid, fileBytes, bytes, origin }: SnapshotScan): string {
  const parts = [place];
  if (zxid !== null) parts.push(`zxid ${hexText(zxid)}`);
  if (fileBytes !== null) parts.push(toBytesText(fileBytes));
  if (bytes !== null && bytes !== fileBytes) parts.push(`${toBytesText(bytes)} uncompressed`);
  if (origin !== null) parts.push(`from ${origin}`);
  return parts.join(', ');
}

function countRows(statistics: SnapshotStatistics, { sessionCount }: SnapshotScan): string[][] {
  const { kindCounts, nodeCount } = statistics;
  const kinds = [
    `${toCountText(kindCounts.persistent)} persistent`,
    `${toCountText(kindCounts.ephemeral)} ephemeral`,
    toPlural(kindCounts.container, 'container'),
    `${toCountText(kindCounts.ttl)} with a TTL`,
  ];
  const data = `${toBytesText(statistics.dataBytes)} in ${toPlural(nodeCount - statistics.nullDataCount - statistics.emptyDataCount, 'znode')}`;
  const rows = [
    ['znodes', `${toCountText(nodeCount)}: ${kinds.join(', ')}`],
    [
      'sessions',
      `${toCountText(sessionCount)}, ${toCountText(statistics.ownerCount)} of them with ephemerals`,
    ],
    [
      'ACL lists',
      `${toCountText(statistics.aclCount)}; ${toPlural(statistics.openAclCount, 'znode is', 'znodes are')} open to everyone`,
    ],
    [
      'data',
      `${data}; ${toCountText(statistics.emptyDataCount)} empty, ${toCountText(statistics.nullDataCount)} null`,
    ],
    ['paths', `${toBytesText(statistics.pathBytes)}, up to ${toPlural(statistics.depth, 'level')}`],
  ];
  if (statistics.orphanCount > 0) {
    rows.push([
      'note',
      `${toPlural(statistics.orphanCount, 'ephemeral')} of sessions that do not exist; a server deletes them at its start`,
    ]);
  }
  if (statistics.unknownAclCount > 0) {
    rows.push([
      'note',
      `${toPlural(statistics.unknownAclCount, 'znode')} with ACLs that are not in the snapshot; unless the logs after it contain them, access is denied`,
    ]);
  }
  return rows;
}

/** Returns the rows of the subtrees with the most data, in the order of their paths. */
function subtreeRows(statistics: SnapshotStatistics, limit: number): string[][] {
  const all = sortedSubtrees(statistics);
  const shown = all.slice(0, limit).sort(([a], [b]) => (a < b ? -1 : 1));
  const total = statistics.dataBytes;
  const rows = shown.map(([path, { nodeCount, dataBytes }]) => [
    toCountText(nodeCount),
    toBytesText(dataBytes),
    total === 0 ? '-' : `${Math.round((dataBytes * 100) / total)} %`,
    pathText(path),
  ]);
  if (all.length > limit) {
    rows.push(['', '', '', `and ${toCountText(all.length - limit)} more; --limit shows them`]);
  }
  return rows;
}

function sortedSubtrees({ subtrees }: SnapshotStatistics): [string, SubtreeSize][] {
  return [...subtrees].sort(
    ([pathA, a], [pathB, b]) =>
      b.dataBytes - a.dataBytes || b.nodeCount - a.nodeCount || (pathA < pathB ? -1 : 1),
  );
}

function* jsonOf(
  statistics: SnapshotStatistics,
  scan: SnapshotScan,
  limit: number,
): Generator<Record<string, unknown>> {
  for (const { number, item } of statistics.largest.items) {
    yield { table: 'largest', path: item, dataBytes: number };
  }
  for (const { number, item } of statistics.widest().items) {
    yield { table: 'widest', path: item.path, children: number, listBytes: item.listBytes };
  }
  const subtrees = sortedSubtrees(statistics).slice(0, limit);
  for (const [path, { nodeCount, dataBytes, pathBytes }] of subtrees) {
    yield { table: 'subtrees', path, znodes: nodeCount, dataBytes, pathBytes };
  }
  const { kindCounts } = statistics;
  yield {
    ...totalJson(scan),
    znodes: statistics.nodeCount,
    persistent: kindCounts.persistent,
    ephemerals: kindCounts.ephemeral,
    containers: kindCounts.container,
    ttls: kindCounts.ttl,
    dataBytes: statistics.dataBytes,
    pathBytes: statistics.pathBytes,
    nullData: statistics.nullDataCount,
    emptyData: statistics.emptyDataCount,
    openAcl: statistics.openAclCount,
    unknownAcl: statistics.unknownAclCount,
    orphans: statistics.orphanCount,
    depth: statistics.depth,
  };
}
