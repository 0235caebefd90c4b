import type { SrvrAnswer } from '../../../health/srvr-answer.ts';
import { pastedWord } from '../../../lib/text/shell-word.ts';
import { TEMPORARY_PREFIX } from '../../../storage/disk/replace-file.ts';
import type { DataDirectories } from '../../../storage/files/data-directories.ts';
import { zxidOfLogFile } from '../../../storage/files/log-file-name.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import { parseSnapshotFileName } from '../../../storage/snapshot/snapshot-format.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { clientAddressOf } from '../client-address.ts';
import { type DataSource, namesIn } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import type { Diagnosis } from './diagnosis.ts';

/** Finds files that a start ignores, and files that change what it does. */
export async function examineFiles(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  await examineNames(dataDirectoriesOf(source), ports, diagnosis);
  const { dataLogDir } = source;
  if ((await namesIn(dataLogDir, ports))?.includes(METADATA.dataLogDir.initialize) === true) {
    const what = `${dataLogDir}/initialize allows a start with an empty database; the next start removes it`;
    diagnosis.note({ topic: 'files', what });
  }
  await examineModes(source, ports, diagnosis);
}

/** Finds data that every user can read, as Apache ZooKeeper and Okapi up to 0.5.0 leave it. */
async function examineModes(
  { dataDir, dataLogDir }: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  for (const dir of new Set([dataDir, dataLogDir])) {
    if (!(await ports.hasOpenData(dir))) continue;
    const what = `every user of this machine can read the data in ${dir}`;
    diagnosis.warn({
      topic: 'files',
      what,
      remedy: `chmod -R o= ${pastedWord(`${dir}/version-2`)}`,
    });
  }
  const { adminToken } = METADATA.dataDir;
  if (!(await ports.isOpenFile(dataDir, adminToken))) return;
  const what = `every user of this machine can read ${dataDir}/${adminToken}`;
  diagnosis.warn({ topic: 'files', what, remedy: 'replace it with okapi token --rotate' });
}

/** Finds files whose names resemble those of snapshots and logs. */
async function examineNames(
  { snapDir, logDir }: DataDirectories,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  for (const dir of new Set([snapDir, logDir])) {
    for (const name of ((await namesIn(dir, ports)) ?? []).toSorted()) {
      const path = `${dir}/${name}`;
      if (isUnread(name)) {
        diagnosis.warn({
          topic: 'files',
          what: `${path} is ignored because of its name, but Apache ZooKeeper would read it`,
          remedy: 'move it away, or restore its name',
        });
      } else if (name.startsWith(TEMPORARY_PREFIX)) {
        const what = `${path} is an unfinished file of a stopped server, and is ignored`;
        diagnosis.note({ topic: 'files', what });
      } else if (isSetAside(name)) {
        diagnosis.note({
          topic: 'files',
          what: `${path} was moved aside by an earlier start`,
          remedy: 'remove it when you no longer need it',
        });
      }
    }
  }
}

/**
 * Whether a start moved this file aside without a folder: version 0.1 made none, and a full disk
 * has no room for one.
 */
function isSetAside(name: string): boolean {
  if (/^replaced-[^.]+\./.test(name)) return true;
  if (name.startsWith('damaged.snapshot.')) return true;
  return name === 'checkpoint.damaged';
}

function isUnread(name: string): boolean {
  if (name.startsWith('snapshot.')) return parseSnapshotFileName(name) === null;
  return name.startsWith('log.') && zxidOfLogFile(name) === null;
}

/**
 * Finds out whether a server is running on this data: an Okapi server by its lock, Apache's by its
 * open log, any server by the client port. The checks of a start find other processes on that port.
 */
export async function examineRunning(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<boolean> {
  const { logDir } = dataDirectoriesOf(source);
  const user = await ports.directoryUser(logDir);
  if (user !== null) {
    diagnosis.note({
      topic: 'running server',
      what: `an Okapi server uses ${logDir} (${user})`,
      remedy: 'a new one starts after it has stopped',
    });
    return true;
  }
  const what = (await serverAtPort(source, ports)) ?? (await writerOf(logDir, ports));
  if (what === null) return false;
  diagnosis.warn({ topic: 'running server', what, remedy: 'stop it before you start Okapi there' });
  return true;
}

async function serverAtPort(source: DataSource, ports: DiskPorts): Promise<string | null> {
  const place = await clientAddressOf(source, ports);
  if (place === null) return null;
  const answer = await ports.machine.askServer(place);
  // An Okapi server with this data would hold its lock, so the port is in use for a start.
  if (answer.kind === 'serving' && answer.facts.isOkapi === true) return null;
  const state = stateOf(answer);
  if (state === null) return null;
  return `a server answers at ${place.host}:${place.port} (${state}): Apache ZooKeeper, or one with other data`;
}

async function writerOf(logDir: string, ports: DiskPorts): Promise<string | null> {
  const pid = await ports.javaWriter(logDir);
  return pid === null ? null : `Apache ZooKeeper writes to ${logDir} (process ${pid})`;
}

/** Returns the state that a ZooKeeper server reports; null if there is none. */
function stateOf(answer: SrvrAnswer): string | null {
  if (answer.kind === 'serving') return `Mode: ${answer.facts.role}`;
  if (answer.kind === 'loading') return 'loading its data';
  const isServer = answer.kind === 'notServing' || answer.kind === 'notWhitelisted';
  return isServer ? 'not serving clients' : null;
}
