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
    'zxids and times. The order of znodes, ACL list numbering and compression are ignored. The ' +
    'exit code is 0 if there are no differences, otherwise 1.\n\n' +
    'When comparing two files, only A is kept in memory.',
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

export const snapshotCompare = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const path = pathFrom(args);
  const ignored = ignoredFrom(args);
  if (path !== null && path !== '/') ignored.add('sessions');
  const printer = new DifferencePrinter(args, ports);
  const sourceA = await findSnapshotSource(args.A, args, ports);
  const sourceB = await findSnapshotSource(args.B, args, ports);
  const a = await loadTree(sourceA, ports);
  const options = { ignored, path: path ?? '/', time: ports.time, file: args.B };
  const differences = new SnapshotDifferences(a.database, options, (it) => printer.print(it));
  const b = await scanSnapshot(sourceB, ports, differences);
  differences.finish();
  printer.total();
  const isSound = [checkDigest('A', a.scan, ports), checkDigest('B', b, ports)].every(Boolean);
  return isSound && printer.count === 0 ? Exit.FINE : Exit.FOUND_PROBLEM;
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

class DifferencePrinter {
  count = 0;
  readonly #counts: Map<Difference['kind'], number> = new Map();
  readonly #isJson: boolean;
  readonly #limit: number;
  readonly #ports: DiskPorts;

  constructor(args: Args, ports: DiskPorts) {
    this.#isJson = args.json;
    this.#limit = args.limit ?? DEFAULT_LIMIT;
    this.#ports = ports;
  }

  print(difference: Difference): void {
    this.count++;
    this.#counts.set(difference.kind, this.#countOf(difference.kind) + 1);
    if (this.count > this.#limit) return;
    if (this.#isJson) this.#ports.out.json(toJson(difference));
    else this.#ports.out.line(toText(difference));
  }

  total(): void {
    const { out } = this.#ports;
    if (this.#isJson) {
      out.json({
        total: true,
        same: this.count === 0,
        differences: this.count,
        onlyInA: this.#countOf('only in A'),
        onlyInB: this.#countOf('only in B'),
        different: this.#countOf('differs'),
        sessions: this.#sessionCount(),
      });
      return;
    }
    if (this.count === 0) {
      out.line('no difference');
      return;
    }
    const more = this.count - this.#limit;
    if (more > 0) out.line(`and ${toCountText(more)} more; --limit shows them`);
    const parts = [
      `${toPlural(this.#countOf('only in A'), 'znode')} only in A`,
      `${toCountText(this.#countOf('only in B'))} only in B`,
      `${toCountText(this.#countOf('differs'))} different`,
      `${toPlural(this.#sessionCount(), 'session')} different`,
    ];
    out.line(`${toPlural(this.count, 'difference')}: ${parts.join(', ')}`);
  }

  #sessionCount(): number {
    return (
      this.#countOf('session only in A') +
      this.#countOf('session only in B') +
      this.#countOf('session differs')
    );
  }

  #countOf(kind: Difference['kind']): number {
    return this.#counts.get(kind) ?? 0;
  }
}

function toText(difference: Difference): string {
  switch (difference.kind) {
    case 'only in A':
    case 'only in B':
      return `${difference.kind}  ${pathText(difference.path)}  ${sizeText(difference.bytes)}`;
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

function toJson(difference: Difference): Record<string, unknown> {
  switch (difference.kind) {
    case 'only in A':
    case 'only in B':
      return { kind: difference.kind, path: difference.path, dataBytes: difference.bytes };
    case 'differs':
      return { kind: difference.kind, path: difference.path, fields: difference.fields };
    case 'session only in A':
    case 'session only in B':
      return { kind: difference.kind, session: hexText(difference.session) };
    case 'session differs':
      return {
        kind: difference.kind,
        session: hexText(difference.session),
        fields: difference.fields,
      };
  }
}
