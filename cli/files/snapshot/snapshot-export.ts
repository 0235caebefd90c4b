import { withSlashes } from '../../../lib/file-path.ts';
import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import type { SnapshotCompression } from '../../../storage/snapshot/snapshot-format.ts';
import { type Declaration, defineCommand, JSON_OPTION } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { hexText } from '../../output/value-text.ts';
import { DATA_SOURCE_WORD, findDataSource } from '../data-source.ts';
import { loadData } from '../load-data.ts';
import { NO_LOGS_TEXT, originText, orphansText } from '../origin-text.ts';
import { checkIsFree, writeDataDirectory } from './new-data-directory.ts';

const COMPRESSIONS: readonly SnapshotCompression[] = ['none', 'gz', 'snappy'];

const TEXT = {
  name: 'snapshot export',
  description:
    'Writes the state of a server, with its sessions, to a new data directory: one snapshot ' +
    'file, and copies of myid, acceptedEpoch and currentEpoch. Okapi and Apache ZooKeeper 3.4 or ' +
    'later can start from it.\n\n' +
    'If the server is running, the result is its state at one zxid. To roll back to Apache ' +
    'ZooKeeper without losing changes, stop the server first.',
  operands: {
    data: { describe: DATA_SOURCE_WORD },
    directory: { describe: 'the new data directory; it must be empty or not exist' },
  },
  options: {
    compression: {
      value: 'kind',
      choices: COMPRESSIONS,
      describe: 'compress the snapshot (Apache ZooKeeper before 3.6 reads only uncompressed ones)',
    },
    'without-digest': {
      describe: 'omit the digest, for Apache ZooKeeper 3.9 with digest.enabled=false',
    },
    ...JSON_OPTION,
  },
  examples: [
    [
      'snapshot export zoo.cfg /var/lib/zookeeper-new',
      'then start a server with dataDir=/var/lib/zookeeper-new',
    ],
    ['snapshot export /var/lib/okapi ./copy --compression gz', 'a compressed copy'],
  ],
} as const satisfies Declaration;

export const snapshotExport = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const source = await findDataSource(args.data, args, ports);
  const target = args.directory;
  await checkIsFree(target, ports);
  const loaded = await loadData(source, ports, {
    placesHold: true,
    withoutDigest: args['without-digest'],
  });
  const compression = args.compression ?? 'none';
  const options = { target, source, compression };
  const { file, copied } = await writeDataDirectory(loaded.database, options, ports);
  const { out } = ports;
  const { database, user, orphans, digestMismatchCount } = loaded;
  const exit = digestMismatchCount > 0 ? Exit.FOUND_PROBLEM : Exit.FINE;
  if (args.json) {
    out.json({
      directory: target,
      file: file.path,
      bytes: file.bytes,
      zxid: hexText(file.zxid),
      znodes: file.nodeCount,
      sessions: database.sessions.size,
      digest: database.tree.digestEnabled ? hexText(database.tree.digest) : null,
      from: originText(loaded),
      copied,
      runningServer: user,
      orphans: orphans.count,
      digestMismatches: digestMismatchCount,
    });
    return exit;
  }
  const content = `${toPlural(file.nodeCount, 'znode')}, ${toPlural(database.sessions.size, 'session')}`;
  out.line(`${file.path}: zxid ${hexText(file.zxid)}, ${content}, ${toBytesText(file.bytes)}`);
  out.line(`source: ${originText(loaded)}`);
  if (copied.length > 0) out.line(`also copied: ${copied.join(', ')}`);
  if (loaded.mayLackLogs) out.line(NO_LOGS_TEXT);
  if (orphans.count > 0) out.line(orphansText(orphans));
  if (user !== null) {
    out.line(
      `${user} is running on ${source.dataDir}: the export contains its state at zxid ${hexText(file.zxid)}, and no later changes`,
    );
  }
  if (digestMismatchCount > 0) {
    out.error(
      `the digest differs from the logged digest after ${toPlural(digestMismatchCount, 'txn')}; compare with another server of the ensemble (okapi snapshot compare)`,
    );
  }
  out.line(`to start a server on it, set dataDir=${withSlashes(target)}`);
  return exit;
});
