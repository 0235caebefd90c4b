import type { Int64 } from 'jute-ts';
import { toCountText } from '../../../lib/text/quantities.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import type { SnapshotSink } from '../../../storage/snapshot/snapshot-reader.ts';
import type { SnapshotNode } from '../../../storage/tree/node-record.ts';
import {
  type Arguments,
  type Declaration,
  defineCommand,
  JSON_OPTION,
} from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { Exit } from '../../command/exit.ts';
import { hexText } from '../../output/value-text.ts';
import { nodeJson, nodeText, SnapshotTables, treePathOf } from '../node-view.ts';
import { pathFrom } from '../path-option.ts';
import { scanSnapshot } from './snapshot-place.ts';
import { findSnapshotSource, SNAPSHOT_WORD } from './snapshot-source.ts';
import { countsText, digestText, totalJson } from './snapshot-text.ts';

const TEXT = {
  name: 'snapshot dump',
  description:
    'Prints the sessions and znodes of a snapshot, one per line, with the Stat, and with the ' +
    'ACL unless it is open to everyone. The snapshot can be from Okapi or Apache ZooKeeper 3.4 ' +
    'to 3.10, plain, gz or snappy. For a data directory, the command prints the state that a ' +
    'server would load; the server can be running.\n\n' +
    'cversion is the stored value, the number of children ever created. The exit code is 1 if ' +
    'the snapshot is corrupt or its digest does not match its znodes.',
  operands: { snapshot: SNAPSHOT_WORD },
  options: {
    path: {
      value: 'path',
      describe: 'print only this znode and its descendants, without sessions',
    },
    data: { describe: 'also print the data of znodes, as text or base64' },
    ...JSON_OPTION,
  },
  examples: [
    ['snapshot dump version-2/snapshot.100000a3b', 'a snapshot file'],
    ['snapshot dump zoo.cfg --path /app --data', 'a subtree of a server'],
    ['snapshot dump /backup/snapshot.5.gz --json', 'for jq'],
  ],
} as const satisfies Declaration;

export const snapshotDump = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const path = pathFrom(args);
  const source = await findSnapshotSource(args.snapshot, args, ports);
  const printer = new Printer(path, args, ports);
  const scan = await scanSnapshot(source, ports, printer);
  if (args.json) {
    ports.out.json({ ...totalJson(scan), printed: printer.printedCount });
  } else {
    if (path !== null)
      ports.out.line(`${toCountText(printer.printedCount)} of ${countsText(scan)}`);
    else ports.out.line(countsText(scan));
    if (scan.origin !== null) ports.out.line(`from ${scan.origin}`);
    ports.out.line(`digest ${digestText(scan)}`);
  }
  return scan.verdict === 'different' ? Exit.FOUND_PROBLEM : Exit.FINE;
});

class Printer implements SnapshotSink {
  printedCount = 0;
  readonly #path: string | null;
  readonly #ports: DiskPorts;
  readonly #isJson: boolean;
  readonly #withData: boolean;
  readonly #tables: SnapshotTables = new SnapshotTables();

  constructor(path: string | null, args: Arguments<typeof TEXT>, ports: DiskPorts) {
    this.#path = path;
    this.#ports = ports;
    this.#isJson = args.json;
    this.#withData = args.data;
  }

  session(id: Int64, timeoutMs: number): void {
    this.#tables.session(id, timeoutMs);
    if (this.#path !== null) return;
    if (this.#isJson) this.#ports.out.json({ session: hexText(id), timeoutMs });
    else this.#ports.out.line(`session ${hexText(id)}  timeout ${timeoutMs} ms`);
  }

  acl(key: number, acl: readonly ACL[]): void {
    this.#tables.acl(key, acl);
  }

  node(node: SnapshotNode): void {
    if (this.#path !== null && !isBelow(treePathOf(node), this.#path)) return;
    this.printedCount++;
    const options = { tables: this.#tables, time: this.#ports.time, withData: this.#withData };
    if (this.#isJson) this.#ports.out.json(nodeJson(node, options));
    else this.#ports.out.line(nodeText(node, options));
  }
}
