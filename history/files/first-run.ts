/**
 * When Okapi first served the data of a directory: `version-2/first-run` in dataDir. Clients cannot
 * read the history before it, because Apache's server did not show it. The file has one line of
 * JSON:
 *
 *     ["okapi-first-run",1,zxid,wallMs]
 */

import type { Log } from '../../lib/log.ts';
import { compareInt64, int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { authorsDirectory, findAuthorFiles } from '../../storage/authors/authors.ts';
import { readSmallFile } from '../../storage/disk/read-file.ts';
import { replaceFile } from '../../storage/disk/replace-file.ts';
import { METADATA } from '../../storage/metadata/metadata-names.ts';
import type { Disk } from '../../storage/ports.ts';
import { previousZxid } from './old-values.ts';

export type FirstRun = {
  /** The last transaction that the server has found in its files, or got from its leader. */
  readonly zxid: Zxid;
  /** Covers older logs that are copied into the directory later. */
  readonly wallMs: number;
};

const LINE = /^\["okapi-first-run",1,"([\da-f]{1,16})",(\d{1,15})\]\s*$/;
const MAX_BYTES = 256;

/**
 * Returns the first run of a server that begins to serve, and records it if it is this one. Never
 * rejects: without the file, clients see less.
 */
export async function recordFirstRun(
  snapDir: string,
  present: FirstRun,
  { disk, log }: { readonly disk: Disk; readonly log: Log },
): Promise<FirstRun> {
  const file = `${snapDir}/${METADATA.snapDir.firstRun}`;
  try {
    const stored = (await readSmallFile(disk, file, MAX_BYTES))?.toString();
    const known = stored === undefined ? await ofAuthors(snapDir, present, disk) : parse(stored);
    // A later zxid belongs to data that was replaced, and a later time to a wrong clock.
    const first =
      known === null || compareInt64(known.zxid, present.zxid) > 0
        ? present
        : { zxid: known.zxid, wallMs: Math.min(known.wallMs, present.wallMs) };
    const line = `["okapi-first-run",1,"${int64ToHex(first.zxid)}",${first.wallMs}]\n`;
    if (line !== stored) await replaceFile(disk, file, Buffer.from(line));
    return first;
  } catch (error) {
    log.warn(
      { file, error: String(error) },
      'cannot record when Okapi first ran on this data, so only administrators see the past before this start; check the disk',
    );
    return present;
  }
}

function parse(text: string): FirstRun | null {
  const [, hex = '', wallMs] = LINE.exec(text) ?? [];
  const zxid = int64FromHex(hex);
  return zxid === undefined ? null : { zxid, wallMs: Number(wallMs) };
}

/** Release 0.2.0 did not write the file, but only Okapi records authors. */
async function ofAuthors(snapDir: string, present: FirstRun, disk: Disk): Promise<FirstRun | null> {
  const [oldest] = await findAuthorFiles(authorsDirectory(snapDir), disk);
  if (oldest === undefined || compareInt64(oldest.zxid, present.zxid) > 0) return null;
  return { zxid: previousZxid(oldest.zxid), wallMs: 0 };
}
