import { randomInt } from 'node:crypto';
import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { openScratchFile } from '../../../lib/io/scratch-file.ts';
import { setV8Flags } from '../../../lib/io/v8-flags.ts';
import type { Log } from '../../../lib/log.ts';
import { SystemClock } from '../../../server/io/system-clock.ts';
import { readTextFile } from '../../../server/io/text-file.ts';
import { askCommits } from '../../../storage/io/commit-socket.ts';
import { DirectoryLock } from '../../../storage/io/directory-lock.ts';
import { hasOpenData, isOpenFile } from '../../../storage/io/file-access.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import { findJavaWriter } from '../../../storage/io/java-writer.ts';
import { LmdbCheckpointStore } from '../../../storage/io/lmdb-checkpoint-store.ts';
import { NodeGzip } from '../../../storage/io/snapshot-gzip.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { Environment } from '../../command/environment.ts';
import { findConfigFile } from '../../connect/config/io/config-file.ts';
import type { Output } from '../../output/output.ts';
import { NodeMachine } from './node-machine.ts';

/** Prepares this process for reading large files, and returns the ports of this machine. */
export function openDisk(environment: Environment): DiskPorts {
  setV8Flags();
  return systemDiskPorts(environment);
}

/** Returns the ports of this machine. */
export function systemDiskPorts(environment: Environment): DiskPorts {
  return {
    ...environment,
    disk: new FileDisk({ isPrivate: true }),
    clock: new SystemClock(),
    log: plainLog(environment.out),
    gzip: new NodeGzip(),
    openScratch: () => openScratchFile(),
    checkpoints: (directory, { readOnly, isUnused }) => {
      // Only the lock of Linux proves that no server runs: that of macOS can be lost.
      const isKnown = process.platform === 'linux' && isUnused === true;
      const reading = isKnown ? 'read unshared' : 'read';
      return new LmdbCheckpointStore(directory, readOnly ? reading : 'write');
    },
    // AWS's SDK costs time and memory, so only this call loads it.
    openBucket: async (url) => (await import('./open-bucket.ts')).openBucket(url),
    hashSeed: randomInt(0x1_0000_0000),
    directoryUser: (directory) =>
      DirectoryLock.holder(directory).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOLCK') throw error;
        // Tools that only read can continue, with the precautions for a running server.
        return `perhaps a process; ${error.message}`;
      }),
    javaWriter: findJavaWriter,
    askCommits,
    modifiedMs: (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? null,
    hasOpenData,
    isOpenFile,
    hostName: hostname(),
    machine: new NodeMachine(),
    readText: readTextFile,
    defaultConfigFile: () => findConfigFile(null),
  };
}

/** Returns a log that prints lines for people. */
function plainLog(out: Output): Log {
  const print =
    (level: string) =>
    (fields: object, message: string): void => {
      const facts = Object.entries(fields).map(([name, value]) => `${name} ${String(value)}`);
      out.error(`${level}: ${message}${facts.length === 0 ? '' : ` (${facts.join(', ')})`}`);
    };
  return { debug: () => {}, info: () => {}, warn: print('warning'), error: print('error') };
}
