import { toCountText } from '../../../lib/text/quantities.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { type Declaration, defineCommand, JSON_OPTION } from '../../command/command.ts';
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
    'Prints the sessions and znodes of a snapshot, one per line, with the Stat, and with the ACL ' +
    'unless it is open to everyone. The snapshot can be plain, gz or snappy, and from Okapi or ' +
    'Apache ZooKeeper.\n\n' +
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
  const { out, time } = ports;
  const tables = new SnapshotTables();
  const view = { tables, time, withData: args.data };
  let printed = 0;
  const scan = await scanSnapshot(source, ports, {
    session(id, timeoutMs) {
      tables.session(id, timeoutMs);
      if (path !== null) return;
      if (args.json) out.json({ session: hexText(id), timeoutMs });
      else out.line(`session ${hexText(id)}  timeout ${timeoutMs} ms`);
    },
    acl: (key, acl) => tables.acl(key, acl),
    node(node) {
      if (path !== null && !isBelow(treePathOf(node), path)) return;
      printed++;
      if (args.json) out.json(nodeJson(node, view));
      else out.line(nodeText(node, view));
    },
  });
  if (args.json) {
    out.json({ ...totalJson(scan), printed });
  } else {
    out.line(path === null ? countsText(scan) : `${toCountText(printed)} of ${countsText(scan)}`);
    if (scan.origin !== null) out.line(`from ${scan.origin}`);
    out.line(`digest ${digestText(scan)}`);
  }
  return scan.verdict === 'different' ? Exit.FOUND_PROBLEM : Exit.FINE;
});
