/**
 * Locks on Windows: a named pipe, which only one process can create. Wine 8 ignores
 * FILE_FLAG_FIRST_PIPE_INSTANCE, so the holder also keeps a file open without sharing it. That file
 * alone would not suffice, because each user has a temporary folder of their own.
 */

import { closeSync, constants, openSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { hasCode } from '../../error-code.ts';
import {
  ask,
  bind,
  digestOf,
  type LockHolder,
  type LockMethod,
  type LockOptions,
  type OwnLock,
} from './lock-socket.ts';

/** libuv's flags for a share mode of 0, and for deletion when the file is closed. */
const UV_FS_O_EXLOCK = 0x1000_0000;
const UV_FS_O_TEMPORARY = 0x40;
const UNKNOWN_HOLDER: LockHolder = { kind: 'holder', pid: null };

export const PIPE_LOCK: LockMethod = { take, findHolder };

async function take(name: string, { answer }: LockOptions): Promise<OwnLock | LockHolder> {
  const file = openUnshared(path.join(tmpdir(), `okapi-lock-${digestOf(name)}`));
  let pipe: OwnLock | null = null;
  try {
    if (file !== null) pipe = await bind({ path: pipeOf(name) }, answer);
  } finally {
    if (file !== null && pipe === null) closeSync(file);
  }
  if (file === null || pipe === null) return (await findHolder(name)) ?? UNKNOWN_HOLDER;
  const release = (): void => {
    pipe.release();
    closeSync(file);
  };
  return { kind: 'own', release };
}

async function findHolder(name: string): Promise<LockHolder | null> {
  try {
    return await ask(pipeOf(name));
  } catch (error) {
    // The pipe belongs to another user.
    if (hasCode(error, 'EPERM', 'EACCES')) return UNKNOWN_HOLDER;
    throw error;
  }
}

function pipeOf(name: string): string {
  return `\\\\.\\pipe\\okapi-lock-${digestOf(name)}`;
}

/** Returns null if another process has the file open. */
function openUnshared(file: string): number | null {
  try {
    return openSync(
      file,
      constants.O_CREAT | constants.O_RDWR | UV_FS_O_EXLOCK | UV_FS_O_TEMPORARY,
    );
  } catch (error) {
    if (hasCode(error, 'EBUSY')) return null;
    throw error;
  }
}
