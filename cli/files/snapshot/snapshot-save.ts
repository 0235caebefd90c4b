import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import { pastedWord } from '../../../lib/text/shell-word.ts';
import { compareInt64, int64FromHex } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { refusalIn } from '../../../server/ops/http/refusal-header.ts';
import { removeIfThere, syncDirectoryOf } from '../../../storage/disk/disk-promises.ts';
import { writeNewFile } from '../../../storage/disk/new-file.ts';
import { temporaryPath } from '../../../storage/disk/replace-file.ts';
import { snapshotFileName } from '../../../storage/snapshot/snapshot-format.ts';
import { type SnapshotScan, scanSnapshotFile } from '../../../storage/snapshot/snapshot-scan.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { type Download, openTargetPorts } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { refusalText } from '../../connect/server-command.ts';
import { firstWithQuorum } from '../../connect/with-quorum.ts';
import { hexText } from '../../output/value-text.ts';
import { checkIsFree } from './new-data-directory.ts';
import { compressionOf } from './snapshot-source.ts';

const TEXT = {
  name: 'snapshot save',
  description:
    'Copies the current state of a running Okapi server over the network into a new data ' +
    'directory, and verifies the copy. Given several servers, it uses the first that has a ' +
    'quorum. okapi restore accepts the directory as a backup.\n\n' +
    `${NEEDS_AUTHORIZATION}`,
  operands: { directory: { describe: 'the new data directory; it must be empty or not exist' } },
  options: SERVER_OPTIONS,
  examples: [
    ['snapshot save /backup/monday -s zk1,zk2 --token-file token', 'without access to the disk'],
  ],
} as const satisfies Declaration;

export const snapshotSave = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const directory = args.directory;
  await checkIsFree(directory, ports);
  const target = await openTargetPorts(args, context);
  const { server, reasons } = await firstWithQuorum(target);
  if (server === null) {
    throw new CommandError(
      `cannot save a snapshot: ${reasons.join(', ')}; name a server with data and a quorum`,
    );
  }
  const { zxid, file, scan } = await target.download(
    '/commands/snapshot',
    server,
    async (reply) => {
      // A server without a leader refuses with the status 200.
      const zxid = int64FromHex(String(reply.headers['last_zxid']).replace(/^0x/, ''));
      if (zxid !== undefined) return { zxid, ...(await store(reply, { directory, zxid }, ports)) };
      const refusal = refusalIn(reply.headers);
      // The server's own remedy names the port of the AdminServer, which this command cannot use.
      const reason =
        refusal?.code === 'RESTRICTED'
          ? `${refusal.reason}; on its machine, run okapi backup ZOO_CFG ${pastedWord(directory)}`
          : refusalText({ status: reply.status, text: await reply.text() });
      throw new CommandError(`${server} sends no snapshot: ${reason}`);
    },
  );
  const { nodeCount: znodes, sessionCount: sessions, fileBytes: bytes } = scan;
  const hasDigest = scan.verdict === 'equal';
  if (args.json) {
    const digest = hasDigest ? hexText(scan.digest) : null;
    ports.out.json({ server, file, bytes, zxid: hexText(zxid), znodes, sessions, digest });
    return Exit.FINE;
  }
  const content = `${toPlural(znodes, 'znode')}, ${toPlural(sessions, 'session')}`;
  ports.out.line(`saved zxid ${hexText(zxid)} of ${server}: ${content}, ${toBytesText(bytes!)}`);
  ports.out.line(`verified: checksums${hasDigest ? ' and digest' : '; it has no digest'}`);
  return Exit.FINE;
});

/** Writes a snapshot, which gets its name when it is verified. Leaves no file after an error. */
async function store(
  { body }: Download,
  { directory, zxid }: { readonly directory: string; readonly zxid: Zxid },
  ports: DiskPorts,
): Promise<{ readonly file: string; readonly scan: SnapshotScan }> {
  const { disk } = ports;
  const path = temporaryPath(`${directory}/snapshot`);
  await disk.makeDirectory(directory);
  try {
    await writeNewFile(path, body, disk);
    const compression = await compressionOf(path, ports);
    const scan = await scanSnapshotFile({ kind: 'file', path, compression, zxid }, ports);
    // Apache's server can include later txns, which only its log would complete.
    if (scan.verdict === 'different' || compareInt64(scan.recorded?.zxid ?? zxid, zxid) > 0) {
      throw new CommandError(
        `cannot use the snapshot: its digest is not that of zxid ${hexText(zxid)}; save that of another member, or use okapi backup`,
      );
    }
    const file = `${directory}/version-2/${snapshotFileName({ zxid, compression })}`;
    await disk.makeDirectory(`${directory}/version-2`);
    await disk.rename(path, file);
    await syncDirectoryOf(disk, file);
    return { file, scan };
  } finally {
    await removeIfThere(disk, path);
  }
}
