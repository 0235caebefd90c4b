import { execFile } from 'node:child_process';
import { constants, writeSync } from 'node:fs';
import { lstat, open, unlink } from 'node:fs/promises';
import { promisify } from 'node:util';
import { unlessThrown } from '../../lib/error-code.ts';
import type { FifoSettings } from '../config/model.ts';
import type { FifoWriter } from '../notify/fifo-channel.ts';
import { SystemUsers } from './system-users.ts';

/** With a reading end of its own, the pipe opens at once and keeps lines for a later reader. */
const FLAGS = constants.O_RDWR | constants.O_NONBLOCK | constants.O_NOFOLLOW;

/** Opens a named pipe, which is created for its owner if it is missing. */
export async function openSystemFifo({
  path,
  owner,
}: Pick<FifoSettings, 'path' | 'owner'>): Promise<FifoWriter> {
  const found = await lstat(path).catch(() => null);
  const refusal = new Error('another kind of file has this name; remove it, and reload');
  if (found?.isFIFO() === false) throw refusal;
  const { uid = -1, gid = -1 } = found === null ? await new SystemUsers().identityOf(owner) : {};
  if (found === null) await createFifo(path);
  const file = await open(path, FLAGS);
  const opened = await file.stat();
  try {
    // The file can have been replaced since the first check.
    if (!opened.isFIFO()) throw refusal;
    if (found === null) await file.chown(uid, gid);
  } catch (error) {
    await file.close();
    throw error;
  }
  const isLinked = async (): Promise<boolean> => {
    const now = await lstat(path).catch(() => null);
    return now?.ino === opened.ino && now.dev === opened.dev;
  };
  return {
    // Up to 4096 bytes are written whole or not at all.
    write: (line) => unlessThrown(() => writeSync(file.fd, line) > 0, false),
    isLinked,
    async close() {
      // A FIFO that stays is used again by the next start.
      if (found === null && (await isLinked())) await unlink(path).catch(() => undefined);
      await file.close().catch(() => undefined);
    },
  };
}

/** Node.js has no call for it. The mode is the one that keepalived's default umask leaves. */
async function createFifo(path: string): Promise<void> {
  await promisify(execFile)('mkfifo', ['-m', '600', '--', path]).catch((error) => {
    const reason = String(error.stderr || error.message).trim();
    throw new Error(`${reason}; check its folder, and reload`, { cause: error });
  });
}
