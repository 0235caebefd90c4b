import { openSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs';
import { freemem, hostname, release, tmpdir, totalmem, type, userInfo } from 'node:os';
import type { Int64 } from 'jute-ts';
import { hasCode, unlessThrown } from '../../lib/error-code.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { isOutOfFiles } from '../../storage/disk/disk-full.ts';
import { parseSnapshotFileName } from '../../storage/snapshot/snapshot-format.ts';
import { environmentOf } from '../ops/admin/environment.ts';
import type { SystemFacts } from '../ops/backend/status-reporter.ts';
import { softLimitIn } from '../ops/startup/process-resources.ts';
import type { Environment, SnapshotStatus } from '../server-status.ts';

/** `/proc/self/limits` exists only on Linux, and has about 1,400 bytes. */
const LIMITS_BYTES = 4096;

/** Provides facts about the process and its machine. */
export class ProcessFacts implements SystemFacts {
  readonly #version: string;
  /** Stays open, because the limit matters most when no descriptor is free to read it. */
  readonly #limitsFile = unlessThrown(() => openSync('/proc/self/limits', 'r'), null);
  /** Set when clients can connect. */
  port: number = 0;
  securePort: number | null = null;
  tlsHandshakeCount = (): number => 0;

  constructor(version: string) {
    this.#version = version;
  }

  clientPort(): number {
    return this.port;
  }

  secureClientPort(): number | null {
    return this.securePort;
  }

  directoryBytes(dir: string): number {
    // A file can be purged after it was listed.
    const bytesOf = (name: string) => unlessThrown(() => statSync(`${dir}/${name}`).size, 0);
    return namesIn(dir).reduce((bytes, name) => bytes + bytesOf(name), 0);
  }

  newestSnapshot(dir: string): SnapshotStatus | null {
    let newest: { readonly zxid: Int64; readonly name: string } | null = null;
    for (const name of namesIn(dir)) {
      const zxid = parseSnapshotFileName(name)?.zxid;
      if (zxid === undefined) continue;
      if (newest === null || compareInt64(zxid, newest.zxid) > 0) newest = { zxid, name };
    }
    if (newest === null) return null;
    const { zxid, name } = newest;
    const stats = statSync(`${dir}/${name}`, { throwIfNoEntry: false });
    return { zxid, writtenAtMs: stats?.mtimeMs ?? 0 };
  }

  openFileDescriptorCount(): number {
    try {
      // Since Linux 6.2, the size is this number. A list of 10,000 takes 10 ms, and has itself too.
      return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length - 1;
    } catch (error) {
      // Either no descriptor is free for the list, or this is not Linux.
      return hasCode(error, 'EMFILE') ? this.maxFileDescriptorCount() : -1;
    }
  }

  maxFileDescriptorCount(): number {
    if (this.#limitsFile === null) return -1;
    const bytes = Buffer.allocUnsafe(LIMITS_BYTES);
    const length = readSync(this.#limitsFile, bytes, { position: 0 });
    return softLimitIn(bytes.toString('latin1', 0, length), 'open files') ?? -1;
  }

  workingDirectory(): string {
    // It may have been removed since the start.
    return unlessThrown(() => process.cwd(), '?');
  }

  readOracle(file: string): boolean {
    return unlessThrown(() => readFileSync(file, 'latin1').startsWith('1'), false);
  }

  environment(): Environment {
    const user = currentUser();
    return environmentOf({
      version: this.#version,
      hostName: hostname(),
      nodeVersion: process.version,
      nodePath: process.execPath,
      temporaryDir: tmpdir(),
      osName: type(),
      osArch: process.arch,
      osVersion: release(),
      userName: user.username,
      userHome: user.homedir,
      workingDir: this.workingDirectory(),
      freeMemoryBytes: freemem(),
      maxMemoryBytes: totalmem(),
      totalMemoryBytes: totalmem(),
    });
  }
}

/**
 * Returns the user of the process. In a container, it may have no entry in /etc/passwd; a JVM shows
 * `?` then.
 */
export function currentUser(): { readonly username: string; readonly homedir: string } {
  return unlessThrown(() => userInfo(), { username: '?', homedir: '?' });
}

/** @throws if no descriptor is free, because the directory would look empty */
function namesIn(dir: string): readonly string[] {
  try {
    return readdirSync(dir);
  } catch (error) {
    if (isOutOfFiles(error as Error)) throw error;
    // A directory that does not exist (yet) contains no files.
    return [];
  }
}
