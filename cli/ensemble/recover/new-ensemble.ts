import { writeFirstState } from '../../../backup/restore/checked-snapshot.ts';
import {
  beginNewHistory,
  readEpochIds,
  tokenWarningOf,
} from '../../../backup/restore/new-history.ts';
import { writeDynamicConfig } from '../../../config/config-files.ts';
import { nextFileOf } from '../../../config/dynamic-config.ts';
import { withoutProperties } from '../../../config/properties.ts';
import {
  electionAddressesOf,
  formatStoredMembers,
  membersFileOf,
} from '../../../config/stored-members.ts';
import { newEpochId } from '../../../election/membership/lineage.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerLine } from '../../../election/membership/server-line.ts';
import { BOOLEAN, objectOf, parseShaped, TEXT } from '../../../lib/json-shape.ts';
import { compactUtcTime } from '../../../lib/utc-time.ts';
import { isThere, removeFolder, removeIfThere } from '../../../storage/disk/disk-promises.ts';
import { readSmallFile } from '../../../storage/disk/read-file.ts';
import { replaceFile } from '../../../storage/disk/replace-file.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import type { Disk } from '../../../storage/ports.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import type { DataSource } from '../../files/data-source.ts';
import { dataDirectoriesOf, loadData } from '../../files/load-data.ts';

/**
 * A recovery has two steps. `prepareRecovery` writes the new data into a folder of its own, and
 * changes nothing else. Once that folder has the name `recovery.pending`, no server starts on the
 * directory, and `completeRecovery` can be repeated until it has moved everything.
 */
export type Recovery = {
  /** Name of the folders, and ending of the copy of zoo.cfg, with the previous files. */
  readonly suffix: string;
  /** Members of the previous ensemble and of the new one, as text. */
  readonly previous: string;
  readonly members: string;
  /** Whether the new ensemble has none of the sessions. */
  readonly expiresSessions: boolean;
};

export type NewEnsemble = {
  /** Data directories of the first member. */
  readonly target: DataSource;
  readonly own: ServerLine;
  /** Data with which the ensemble begins; can be that in `target`. */
  readonly source: DataSource;
  /** Highest epoch that a survivor knows. */
  readonly epoch: number;
  readonly previous: QuorumConfig;
  /**
   * Whether writes may be lost. A client must then not continue its session, whose ephemerals and
   * writes may be missing.
   */
  readonly expiresSessions: boolean;
  /** See `NewHistoryOptions`. */
  readonly areClientsStopped: boolean;
};

/** Where the previous files are. */
export type KeptFiles = {
  /** Null if no copy could be written. */
  readonly configFile: string | null;
  readonly directories: readonly string[];
};

const PLAN_FILE = 'plan';
const PLAN = objectOf<Recovery>({
  suffix: TEXT,
  previous: TEXT,
  members: TEXT,
  expiresSessions: BOOLEAN,
});

/**
 * Writes the data of a new ensemble with one member beside the present data.
 *
 * @param check called when everything is written; if it rejects, nothing remains
 * @throws RecoveryError, CommandError, the disk's errors
 */
export async function prepareRecovery(
  ensemble: NewEnsemble,
  check: () => Promise<void>,
  ports: DiskPorts,
): Promise<Recovery> {
  const { disk } = ports;
  const { dataDir } = ensemble.target;
  const work = `${dataDir}/${METADATA.dataDir.unfinishedRecovery}`;
  await removeFolder(disk, work);
  let recovery: Recovery;
  try {
    recovery = await writeState(ensemble, work, ports);
    await replaceFile(disk, `${work}/${PLAN_FILE}`, Buffer.from(JSON.stringify(recovery)));
    await check();
  } catch (error) {
    // The next run removes what remains.
    await removeFolder(disk, work).catch(() => {});
    throw error;
  }
  await disk.rename(work, `${dataDir}/${METADATA.dataDir.pendingRecovery}`);
  return recovery;
}

async function writeState(
  ensemble: NewEnsemble,
  work: string,
  ports: DiskPorts,
): Promise<Recovery> {
  const { source, target, own, previous, expiresSessions } = ensemble;
  const { disk } = ports;
  const { database } = await loadData(source, ports, { placesHold: false });
  const { epoch } = beginNewHistory(database, {
    highestEpoch: ensemble.epoch,
    keepsSessions: !expiresSessions,
    areClientsStopped: ensemble.areClientsStopped,
  });
  const warning = tokenWarningOf(epoch);
  if (warning !== null) ports.out.error(`warning: ${warning}`);
  const dir = `${work}/version-2`;
  await disk.makeDirectory(dir);
  // Two recoveries form two ensembles, even from the same state.
  const id = newEpochId(ports.hashSeed / 0x1_0000_0000);
  // The earlier epochs get the new id, too, so that no epoch is common to both ensembles.
  const ids = await readEpochIds(dataDirectoriesOf(source).snapDir, disk);
  await writeFirstState(database, { dir, epochs: { epoch, id, earlier: [...ids.keys()] } }, ports);
  // The passwords of the sessions that continue derive from these keys.
  const keysIn = (snapDir: string): string => `${snapDir}/${METADATA.snapDir.sessionKeys}`;
  const keys = await readSmallFile(disk, keysIn(dataDirectoriesOf(source).snapDir));
  if (keys !== null) await replaceFile(disk, keysIn(dir), keys);
  // The line replaces `clientPortAddress`, so it must not open the port on all addresses.
  const host = own.client?.host ?? target.config?.clientPortAddress ?? null;
  const client = own.client === null ? null : { ...own.client, host };
  const committed = new QuorumConfig({
    // A counter above 0 marks a change, which no older zoo.cfg overrides.
    version: { hi: epoch, lo: 1 },
    servers: [{ ...own, role: 'participant', client }],
    hierarchy: null,
  });
  const earlier = target.config?.ensemble?.stored?.firstAddresses ?? [];
  const firstAddresses = [
    ...new Set([...earlier, ...electionAddressesOf(previous.servers.values())]),
  ];
  const stored = formatStoredMembers({ committed, proposed: null, firstAddresses });
  await replaceFile(disk, membersFileOf(work), Buffer.from(stored));
  const suffix = `before-recovery-${compactUtcTime(ports.time.nowMs())}`;
  return { suffix, previous: previous.text, members: committed.text, expiresSessions };
}

/**
 * Returns the recovery that was prepared in a data directory and is not complete; null if there is
 * none.
 *
 * @throws CommandError if its plan cannot be read
 */
export async function pendingRecovery(dataDir: string, ports: DiskPorts): Promise<Recovery | null> {
  const folder = `${dataDir}/${METADATA.dataDir.pendingRecovery}`;
  if ((await ports.disk.listDirectory(folder)) === null) return null;
  const plan = parseShaped((await ports.readText(`${folder}/${PLAN_FILE}`)) ?? '', PLAN);
  if (plan !== null) return plan;
  throw new CommandError(
    `cannot complete an interrupted recovery: ${folder}/${PLAN_FILE} is missing or damaged; move version-2 back from any before-recovery-<time> directory of that run, remove ${folder}, and run the command again`,
  );
}

/**
 * Puts the prepared data in place, and writes the new members into zoo.cfg, unless that has
 * `declaredSize`. The previous files are moved aside, where nothing removes them.
 *
 * @param configFile absolute path of zoo.cfg
 * @returns also the reason why zoo.cfg could not be changed; null if it was
 * @throws the disk's errors
 */
export async function completeRecovery(
  recovery: Recovery,
  { target, configFile }: { readonly target: DataSource; readonly configFile: string },
  { disk }: DiskPorts,
): Promise<{ readonly kept: KeptFiles; readonly configProblem: string | null }> {
  const { dataDir, dataLogDir } = target;
  const pending = `${dataDir}/${METADATA.dataDir.pendingRecovery}`;
  const places = [...new Set([dataLogDir, dataDir])];
  if (await isThere(disk, `${pending}/version-2`)) {
    for (const dir of places) await moveAside(dir, recovery.suffix, disk);
    await disk.rename(`${pending}/version-2`, `${dataDir}/version-2`);
  }
  await disk.makeDirectory(`${dataLogDir}/version-2`);
  const keptFile = `${configFile}.${recovery.suffix}`;
  const members = QuorumConfig.parse(recovery.members);
  const written = target.config?.ensemble?.declared
    ? Promise.resolve()
    : writeConfig(configFile, { members, keptFile }, disk);
  const configProblem = await written.then(
    () => null,
    (error: Error) => error.message,
  );
  const directories: string[] = [];
  for (const dir of places) {
    const names = ((await disk.listDirectory(dir)) ?? []).map(({ name }) => name).sort();
    directories.push(
      ...names.filter((it) => it.startsWith(recovery.suffix)).map((it) => `${dir}/${it}`),
    );
  }
  const hasCopy = (await readSmallFile(disk, keptFile, 1)) !== null;
  const work = `${dataDir}/${METADATA.dataDir.unfinishedRecovery}`;
  await disk.rename(pending, work);
  await removeFolder(disk, work);
  return { kept: { configFile: hasCopy ? keptFile : null, directories }, configProblem };
}

async function moveAside(dir: string, suffix: string, disk: Disk): Promise<void> {
  if (!(await isThere(disk, `${dir}/version-2`))) return;
  let aside = `${dir}/${suffix}`;
  // Apache's server may have been started after an interruption, and has created the directory.
  for (let n = 2; await isThere(disk, `${aside}/version-2`); n++) aside = `${dir}/${suffix}-${n}`;
  await disk.makeDirectory(aside);
  await disk.rename(`${dir}/version-2`, `${aside}/version-2`);
}

/** Settings of an ensemble that begins with one member. */
export const CHANGEABLE: readonly string[] = ['reconfigEnabled=true', 'standaloneEnabled=false'];

/** Copies zoo.cfg, and makes it that of a single member to which others can be added. */
async function writeConfig(
  configFile: string,
  { members, keptFile }: { readonly members: QuorumConfig; readonly keptFile: string },
  disk: Disk,
): Promise<void> {
  if ((await readSmallFile(disk, keptFile, 1)) === null) {
    await replaceFile(
      disk,
      keptFile,
      (await readSmallFile(disk, configFile)) ?? Buffer.of(),
      configFile,
    );
  }
  await removeIfThere(disk, nextFileOf(configFile));
  const edit = (text: string): string => {
    const others = withoutProperties(text, (key) =>
      CHANGEABLE.some((it) => it.startsWith(`${key}=`)),
    );
    const separator = others === '' || /[\r\n]$/.test(others) ? '' : '\n';
    return `${others}${separator}${CHANGEABLE.join('\n')}\n`;
  };
  const [own] = members.servers.values();
  await writeDynamicConfig(configFile, members, { own, edit }, disk);
}
