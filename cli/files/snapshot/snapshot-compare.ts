import { toCountText, toPlural } from '../../../lib/text/quantities.ts';
import type { SnapshotScan } from '../../../storage/snapshot/snapshot-scan.ts';
import {
  type Arguments,
  type Declaration,
  defineCommand,
  JSON_OPTION,
} from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { Exit, InvocationError } from '../../command/exit.ts';
import { hexText, pathText, sizeText } from '../../output/value-text.ts';
import { pathFrom } from '../path-option.ts';
import {
  COMPARED_FIELDS,
  type ComparedField,
  type Difference,
  SnapshotDifferences,
} from './snapshot-differences.ts';
import { loadTree, scanSnapshot } from './snapshot-place.ts';
import { findSnapshotSource, SNAPSHOT_WORD } from './snapshot-source.ts';
import { digestText } from './snapshot-text.ts';

const TEXT = {
  name: 'snapshot compare',
  description:
    'Compares two snapshots, or the data of two servers. Prints the znodes and sessions that ' +
    'only one of them has, and for the others the differences in data, ACL, owner, versions, ' +
    'zxids and times. The exit code is 0 if there are no differences, otherwise 1. When ' +
    'comparing two files, only A is kept in memory.',
  operands: { A: { ...SNAPSHOT_WORD }, B: { ...SNAPSHOT_WORD } },
  options: {
    path: {
      value: 'path',
      describe: 'compare only this znode and its descendants, without sessions',
    },
    ignore: {
      value: 'what',
      describe: `ignore these kinds of differences, as in times,zxids: ${COMPARED_FIELDS.join(', ')} (everything below /zookeeper)`,
    },
    limit: {
      value: 'n',
      isCount: true,
      describe: 'number of differences to print, default 100; all are counted',
    },
    ...JSON_OPTION,
  },
  examples: [
    ['snapshot compare snapshot.5 snapshot.9', 'print what has changed'],
    [
      'snapshot compare zk1/zoo.cfg zk2/zoo.cfg --ignore sessions',
      'check that two servers have the same data',
    ],
    ['snapshot compare A B --ignore times,zxids,versions', 'compare only the content'],
  ],
} as const satisfies Declaration;

const DEFAULT_LIMIT = 100;

type Args = Arguments<typeof TEXT>;
/** Numbers of differences: all, those of znodes by their kind, and those of sessions. */
type Counts = Record<'all' | 'only in A' | 'only in B' | 'differs' | 'sessions', number>;

export const snapshotCompare = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const path = pathFrom(args);
  const ignored = ignoredFrom(args);
  if (path !== null && path !== '/') ignored.add('sessions');
  const limit = args.limit ?? DEFAULT_LIMIT;
  const sourceA = await findSnapshotSource(args.A, args, ports);
  const sourceB = await findSnapshotSource(args.B, args, ports);
  const a = await loadTree(sourceA, ports);
  const options = { ignored, path: path ?? '/', time: ports.time, file: args.B };
  const { out } = ports;
  const counts: Counts = { all: 0, 'only in A': 0, 'only in B': 0, differs: 0, sessions: 0 };
  const differences = new SnapshotDifferences(a.database, options, (it) => {
    counts['path' in it ? it.kind : 'sessions']++;
    if (++counts.all > limit) return;
    if (args.json) out.json('path' in it ? it : { ...it, session: hexText(it.session) });
    else out.line(toText(it));
  });
  const b = await scanSnapshot(sourceB, ports, differences);
  differences.finish();
  if (args.json) out.json(totalJson(counts));
  else for (const line of totalLines(counts, limit)) out.line(line);
  const isSound = [checkDigest('A', a.scan, ports), checkDigest('B', b, ports)].every(Boolean);
  return isSound && counts.all === 0 ? Exit.FINE : Exit.FOUND_PROBLEM;
});

function ignoredFrom(args: Args): Set<ComparedField> {
  const ignored = new Set<ComparedField>();
  for (const word of (args.ignore ?? '').split(',')) {
    const name = word.trim();
    if (name === '') continue;
    const field = COMPARED_FIELDS.find((it) => it === name);
    if (field === undefined) {
      throw new InvocationError(
        `--ignore ${name} is invalid; choose from ${COMPARED_FIELDS.join(', ')}`,
      );
    }
    ignored.add(field);
  }
  return ignored;
}

/** Whether the digest matches; true if the snapshot has none. */
function checkDigest(name: string, scan: SnapshotScan, ports: DiskPorts): boolean {
  if (scan.verdict !== 'different') return true;
  ports.out.error(`${name}: the digest is ${digestText(scan)}`);
  return false;
}

function totalJson(counts: Counts): object {
  return {
    total: true,
    same: counts.all === 0,
    differences: counts.all,
    onlyInA: counts['only in A'],
    onlyInB: counts['only in B'],
    different: counts.differs,
    sessions: counts.sessions,
  };
}

function totalLines(counts: Counts, limit: number): string[] {
  if (counts.all === 0) return ['no difference'];
  const parts = [
    `${toPlural(counts['only in A'], 'znode')} only in A`,
    `${toCountText(counts['only in B'])} only in B`,
    `${toCountText(counts.differs)} different`,
    `${toPlural(counts.sessions, 'session')} different`,
  ];
  const total = `${toPlural(counts.all, 'difference')}: ${parts.join(', ')}`;
  const more = counts.all - limit;
  return more > 0 ? [`and ${toCountText(more)} more; --limit shows them`, total] : [total];
}

function toText(difference: Difference): string {
  switch (difference.kind) {
    case 'only in A':
    case 'only in B':
      return `${difference.kind}  ${pathText(difference.path)}  ${sizeText(difference.dataBytes)}`;
    case 'differs':
      return `differs    ${pathText(difference.path)}  ${fieldsText(difference)}`;
    case 'session only in A':
    case 'session only in B':
      return `${difference.kind.slice('session '.length)}  session ${hexText(difference.session)}`;
    case 'session differs':
      return `differs    session ${hexText(difference.session)}  ${fieldsText(difference)}`;
  }
}

type FieldsDiffer = Extract<Difference, { readonly kind: 'differs' | 'session differs' }>;

function fieldsText({ fields }: FieldsDiffer): string {
  return fields.map(({ field, a, b }) => `${field} ${a} | ${b}`).join('  ');
}
