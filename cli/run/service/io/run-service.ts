import { chown, realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import {
  checkpointDirectory,
  dataDirectories,
} from '../../../../storage/files/data-directories.ts';
import { makeDirectoryForOther } from '../../../../storage/io/file-access.ts';
import { defineCommand } from '../../../command/command.ts';
import type { DiskPorts } from '../../../command/disk-ports.ts';
import { Exit, InvocationError } from '../../../command/exit.ts';
import { findConfigFile } from '../../../connect/config/io/config-file.ts';
import { readOwnConfig } from '../../../connect/members/read-hints.ts';
import { findDataSource } from '../../../files/data-source.ts';
import { PidFile } from '../../control/io/pid-file.ts';
import { checkFlagsOfShell } from '../flags-of-shell.ts';
import { installService, uninstallService } from '../install-service.ts';
import { serviceCheckText, serviceInstallText, serviceUninstallText } from '../service-text.ts';
import { systemdUnit } from '../systemd-unit.ts';
import { readUnitName } from '../unit-name.ts';
import { findLinkedUnit, uninstallVip } from '../vip-service.ts';
import { type WrittenDirectories, writtenDirectories } from '../written-directories.ts';
import { idsOf, runId, runProgram, SYSTEM_SERVICES, startsAtBoot } from './system-service.ts';
import { catchingSignals, VIP_SERVICES } from './vip-services.ts';

const DEFAULT_NAME = 'okapi';
const APACHE_NAME = 'zookeeper';

export const serviceCheck = defineCommand(serviceCheckText, async (args, context) => {
  const ports = await context.openDisk();
  const configFile = await findConfigFile(args['zoo.cfg']);
  const other = await findOther(configFile, ports);
  if (other === null) return Exit.FINE;
  context.out.line(other);
  return Exit.FOUND_PROBLEM;
});

export const serviceUninstall = defineCommand(serviceUninstallText, async (args, { out }) => {
  const name = readUnitName(args.name ?? DEFAULT_NAME);
  const isVip = (await findLinkedUnit(SYSTEM_SERVICES)) === name;
  // The signals are only caught: after the first step, the remaining ones must follow.
  const notes = isVip ? await catchingSignals(() => uninstallVip(name, VIP_SERVICES)) : [];
  if (!isVip) await uninstallService(name, SYSTEM_SERVICES);
  out.line(`The service ${name} is stopped, and ${SYSTEM_SERVICES.unitPath(name)} is removed.`);
  for (const note of notes) out.line(note);
  return Exit.FINE;
});

export const serviceInstall = defineCommand(serviceInstallText, async (args, context) => {
  const name = readUnitName(args.name ?? DEFAULT_NAME);
  const ports = await context.openDisk();
  const { out } = context;
  const configFile = await findConfigFile(args['zoo.cfg']);
  const source = await findDataSource(configFile, { systemProperties: new Map() }, ports);
  await checkFlagsOfShell(configFile, source.config?.given ?? [], ports);
  const written = writtenDirectories(configFile, source);
  const places = [...written.data, ...written.audit];
  const user = args.user ?? (await ownerOf(source.dataDir));
  const main = path.resolve(process.argv[1] ?? '');
  const unitOf = async (): Promise<string> =>
    systemdUnit({
      command: [process.execPath, main, 'server', configFile],
      user,
      dataDirectories: await realDirectories(written),
      workingDirectory: places.every((it) => path.isAbsolute(it)) ? null : process.cwd(),
    });
  if (args.print) {
    out.line((await unitOf()).trimEnd());
    return Exit.FINE;
  }
  const ids = await idsOf(user);
  const unitPath = await installService(
    {
      name,
      unit: unitOf,
      examine: async () => {
        for (const place of places) {
          if (await makeDirectoryForOther(place)) await chown(place, ids.uid, ids.gid);
        }
        return runProgram(process.execPath, [main, 'doctor', configFile], ids);
      },
      findOther: () => findOther(configFile, ports),
    },
    SYSTEM_SERVICES,
  );
  out.line(`The service ${name} runs as ${user}. Its unit is ${unitPath}.`);
  out.line(`Log: journalctl -u ${name}. Remove it: okapi service uninstall --name ${name}`);
  if (name !== APACHE_NAME && (await startsAtBoot(APACHE_NAME))) {
    out.error(
      `The service ${APACHE_NAME} starts at boot, too; if ${name} replaces it, run systemctl disable ${APACHE_NAME}`,
    );
  }
  return Exit.FINE;
});

/**
 * Returns the real paths of the directories that the server writes to. `version-2`, and the
 * checkpoint in it, can be links to other disks.
 */
async function realDirectories({ data, audit, config }: WrittenDirectories): Promise<string[]> {
  const found = new Set<string>();
  for (const place of [...data, ...audit, ...config]) {
    found.add(await realpath(place).catch(() => path.resolve(place)));
  }
  for (const inner of data.flatMap((it) => [path.join(it, 'version-2'), checkpointDirectory(it)])) {
    const full = await realpath(inner).catch(() => null);
    if (full !== null && ![...found].some((it) => full.startsWith(`${it}/`))) found.add(full);
  }
  return [...found];
}

async function ownerOf(directory: string): Promise<string> {
  try {
    const { uid } = await stat(directory);
    return await runId('-un', String(uid)).catch(() => String(uid));
  } catch {
    throw new InvocationError(
      `${directory} does not exist yet, so it has no owner; name the user of the server, as in --user zookeeper`,
    );
  }
}

/** Describes a server that runs with this configuration; null if there is none. */
async function findOther(configFile: string, ports: DiskPorts): Promise<string | null> {
  // The ports can stand in the server line that `myid` selects.
  const config = await readOwnConfig(configFile, { systemProperties: new Map() }, ports);
  const { dataDir, dataLogDir, clientPortAddress, clientPort, secureClient } = config;
  const pid =
    (await new PidFile({ configFile, dataDir, dataLogDir }).lockHolder()) ??
    (await ports.javaWriter(dataDirectories(config).logDir));
  if (pid !== null) return `process ${pid} serves the data of ${configFile}`;
  for (const place of [{ address: clientPortAddress, port: clientPort }, secureClient]) {
    if (place === null || place.port <= 0) continue;
    if ((await ports.machine.tryListening(place.address, place.port)) === 'in use') {
      return `another server uses ${place.address ?? 'localhost'}:${place.port}`;
    }
  }
  return null;
}
