/**
 * A local socket on which a server tells backup jobs how far its data directory must reach to be
 * current. Like the lock of the directory, it is named after device and inode, so a job needs no
 * port and no credentials, and a copy of the directory has none. It reveals no more than `srvr`.
 */
import { stat } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { findLockHolder, takeLock } from '../../lib/io/lock/process-lock.ts';
import { int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';

/** A zxid that covers all commits before the question, or the reason why none is known. */
export type CommitAnswer = { readonly zxid: Zxid } | { readonly doubt: string };

/** Enough to outlast a failover. Each question waits for up to a second. */
const MAX_QUESTIONS = 5;
const PAUSE_MS = 250;
const SILENT = 'its server is paused, or waits for the quorum or the disk; try again';

/**
 * Answers questions about a directory, until the result is called.
 *
 * @param confirm rejects with the reason for a doubt
 * @throws if the socket cannot be opened
 */
export async function answerCommits(
  snapDir: string,
  confirm: () => Promise<Zxid>,
): Promise<() => void> {
  const text = (): Promise<string> =>
    confirm().then(
      (zxid) => `zxid ${int64ToHex(zxid)}`,
      (error: Error) => `doubt ${error.message}`,
    );
  const answer = async (): Promise<string> => `${await text()}\n${process.pid}`;
  const lock = await takeLock(await nameOf(snapDir), { subject: snapDir, answer });
  if (lock.kind === 'holder') throw new Error('another process has its name');
  return lock.release;
}

/** Asks the server of a directory. Returns null if no server of this release is reachable. */
export async function askCommits(snapDir: string): Promise<CommitAnswer | null> {
  for (let count = 1; ; count++) {
    const server = await nameOf(snapDir)
      .then((name) => findLockHolder(name, { subject: snapDir }))
      .catch(() => null);
    if (server === null) return null;
    const [, kind, text = SILENT] = /^(zxid|doubt) (.*)\n/.exec(server.answer ?? '') ?? [];
    const zxid = kind === 'zxid' ? int64FromHex(text) : undefined;
    if (zxid !== undefined) return { zxid };
    if (count === MAX_QUESTIONS) return { doubt: text };
    await delay(PAUSE_MS);
  }
}

async function nameOf(directory: string): Promise<string> {
  const { dev, ino } = await stat(directory, { bigint: true });
  return `okapi-commits:${dev}:${ino}`;
}
