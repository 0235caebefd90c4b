import { basename, dirname, isAbsolute, join } from 'node:path';
import { withSlashes } from '../../../lib/file-path.ts';
import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { zxidOfDataFile } from '../../../storage/files/data-directories.ts';
import { zxidOfLogFile } from '../../../storage/files/log-file-name.ts';
import { namesIn, newestZxidIn } from '../../../storage/files/newest-data.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import { type Finding, finding, prevents } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';

const TOPIC = 'data';
/** Limit of directories in a dataDir that are examined. */
const MAX_CHILDREN = 100;
const ARCHIVE_NAME = /^okapi-.+-linux-\w+$/;
const FOR_EMPTY_SERVER = 'for an empty server, create the file';

/**
 * Checks whether a server without data would start beside existing data: with a dataDir one level
 * too high, for example, or without the disk of its logs.
 */
export async function checkDataLocation(
  subject: StartSubject,
  ports: StartCheckPorts,
): Promise<readonly Finding[]> {
  const { dataDir, dataLogDir, config } = subject;
  const { disk } = ports;
  const inLogDir = await namesIn(dataLogDir, disk);
  if (inLogDir.includes(METADATA.dataLogDir.initialize)) return [];
  const newest = await newestZxidIn(dataDir, disk);
  if (newest !== null) {
    const elsewhere = await logsNearby(subject, ports);
    if (elsewhere !== null) return [elsewhere];
    // Until the second snapshot, all writes are in the logs. The first start creates version-2.
    const isNew = compareInt64(newest, INT64_ZERO) <= 0 && inLogDir.includes('version-2');
    return dataLogDir === dataDir || isNew ? [] : checkLogs(subject, ports);
  }
  if (dataLogDir !== dataDir && (await newestZxidIn(dataLogDir, disk)) !== null) return [];
  const nearby =
    (await filesOutside(dataDir, dataLogDir, ports)) ?? (await inChild(subject, ports));
  if (nearby !== null) return [nearby];
  for (const place of await placesMeant(dataDir, config?.file ?? null, disk)) {
    if ((await newestZxidIn(place, disk)) !== null) return [foundElsewhere(place, subject)];
  }
  const above = parentOf(dataDir);
  if (above === null || (await newestZxidIn(above, disk)) === null) return [];
  const what = `there is no data in ${dataDir}, but there is in ${above}`;
  const remedy = `write dataDir=${withSlashes(above)} if the server should use that data`;
  return [finding('warning', TOPIC, what, remedy)];
}

function foundElsewhere(place: string, { dataDir, dataLogDir }: StartSubject): Finding {
  const what = `there is no data in ${dataDir}, but there is in ${place}`;
  const remedy = `write dataDir=${withSlashes(place)}; or, ${FOR_EMPTY_SERVER} ${dataLogDir}/initialize`;
  return prevents(TOPIC, what, remedy);
}

/**
 * Checks snapshots without any logs: the disk of the logs can be missing, and with it the latest
 * writes.
 */
async function checkLogs(
  { dataDir, dataLogDir }: StartSubject,
  { disk, machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  if ((await newestZxidIn(dataLogDir, disk)) !== null) return [];
  const { kind } = await machine.inspect(dataLogDir);
  const what = `${dataDir} has snapshots, but dataLogDir=${dataLogDir}`;
  if (kind === 'missing') {
    const remedy = `mount the missing disk; or, for data that was restored without logs, create the directory`;
    return [prevents(TOPIC, `${what} does not exist: the latest writes would be missing`, remedy)];
  }
  if (kind !== 'directory') return [];
  const remedy = 'check that its disk is mounted; restored data has no logs';
  return [finding('warning', TOPIC, `${what} has no logs`, remedy)];
}

/**
 * Finds the logs of snapshots that have none, in a directory inside or beside dataDir or
 * dataLogDir: that key was forgotten or changed. The directory can belong to another server if it
 * is near dataLogDir only, or if other snapshots lack their logs, too. Then the server starts.
 */
async function logsNearby(
  { dataDir, dataLogDir }: StartSubject,
  { disk }: StartCheckPorts,
): Promise<Finding | null> {
  const kindsIn = async (place: string): Promise<{ logs: boolean; snapshots: boolean }> => {
    const names = await namesIn(`${place}/version-2`, disk);
    const logs = names.some((name) => zxidOfLogFile(name) !== null);
    return { logs, snapshots: names.some((name) => /^(snapshot\.|checkpoint$)/.test(name)) };
  };
  // Recovery refuses logs in dataDir if dataLogDir is another directory.
  if ((await kindsIn(dataLogDir)).logs || (await kindsIn(dataDir)).logs) return null;
  const own = [dataDir, dataLogDir].map((path) => withSlashes(path).replace(/\/+$/, ''));
  const nearData = await placesNear(own[0]!, disk);
  const places = new Set([...nearData, ...(await placesNear(own[1]!, disk))]);
  const withLogs: string[] = [];
  let isShared = false;
  for (const place of places) {
    if (own.some((path) => path === place || path === `./${place}`)) continue;
    const { logs, snapshots } = await kindsIn(place);
    if (logs && !snapshots) withLogs.push(place);
    isShared ||= snapshots && !logs;
  }
  if (withLogs.length === 0) return null;
  const what = `${dataDir} has snapshots, and ${dataLogDir} has no transaction logs, but ${withLogs.join(' and ')} has`;
  const line = `write dataLogDir=${withLogs.length === 1 ? withLogs[0] : '<directory>'}`;
  if (isShared || !withLogs.some((place) => nearData.includes(place)))
    return finding('warning', TOPIC, what, `${line} if they are those of this server`);
  const remedy = `${line}; or, if they are not those of this server, create the file ${dataLogDir}/initialize`;
  return prevents(TOPIC, `${what}: the latest writes would be missing`, remedy);
}

/** Returns the parent of a directory, and what is in these two. */
async function placesNear(path: string, disk: StartCheckPorts['disk']): Promise<readonly string[]> {
  const places: string[] = [];
  for (const folder of [path, parentOf(path) ?? '.']) {
    const prefix = folder === '.' ? '' : folder.replace(/\/?$/, '/');
    const names = (await namesIn(folder, disk)).slice(0, MAX_CHILDREN);
    places.push(folder, ...names.map((name) => prefix + name));
  }
  return places;
}

/** Finds logs or snapshots that are not in `version-2` below dataDir. */
async function filesOutside(
  dataDir: string,
  dataLogDir: string,
  { disk }: StartCheckPorts,
): Promise<Finding | null> {
  const file = (await namesIn(dataDir, disk)).find((name) => zxidOfDataFile(name) !== null);
  if (file === undefined) return null;
  const what = `${dataDir}/${file} is ignored, because a server reads only the directory version-2 of dataDir`;
  const parent = /^(.*)\/version-2\/?$/.exec(withSlashes(dataDir))?.[1];
  const remedy =
    parent === undefined
      ? `move it to ${dataDir}/version-2`
      : `write dataDir=${parent === '' ? '/' : parent}`;
  return prevents(TOPIC, what, `${remedy}; or, ${FOR_EMPTY_SERVER} ${dataLogDir}/initialize`);
}

/** Finds data one level below dataDir, as on a volume that is mounted one level too high. */
async function inChild(subject: StartSubject, { disk }: StartCheckPorts): Promise<Finding | null> {
  const { dataDir } = subject;
  for (const name of (await namesIn(dataDir, disk)).slice(0, MAX_CHILDREN)) {
    const place = `${dataDir}/${name}`;
    if (name !== 'version-2' && (await newestZxidIn(place, disk)) !== null)
      return foundElsewhere(place, subject);
  }
  return null;
}

/**
 * Returns the targets of a relative dataDir if the server is started in the directory of zoo.cfg,
 * in its parent, or in the archive of another release beside that.
 */
async function placesMeant(
  dataDir: string,
  file: string | null,
  disk: StartCheckPorts['disk'],
): Promise<readonly string[]> {
  const folder = isAbsolute(dataDir) || file === null ? null : parentOf(file);
  if (folder === null) return [];
  const home = parentOf(folder);
  const folders = home === null ? [folder] : [folder, home];
  if (home !== null && ARCHIVE_NAME.test(basename(home))) {
    const names = (await namesIn(dirname(home), disk)).filter((name) => ARCHIVE_NAME.test(name));
    folders.push(...names.map((name) => join(dirname(home), name)));
  }
  return folders.map((it) => withSlashes(join(it, dataDir)));
}

/** Returns the parent directory; null if it is the working directory, or there is none. */
function parentOf(path: string): string | null {
  const parent = dirname(path);
  return parent === '.' || parent === path ? null : parent;
}
