import { lchown, lstat, mkdir, readdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ConfigError } from '../../../../config/config-error.ts';
import { JVM_FLAG_VARIABLES } from '../../../../config/flags/jvm-flags.ts';
import { hasSecret } from '../../../../config/given-settings.ts';
import { JAAS_FILE } from '../../../../config/sasl/build-sasl.ts';
import { exists } from '../../../../lib/io/exists.ts';
import { ProcessMemory } from '../../../../server/io/process-memory.ts';
import { readTextFile } from '../../../../server/io/text-file.ts';
import { makeDirectoryForOther, PARENT_MODE } from '../../../../storage/io/file-access.ts';
import { METADATA } from '../../../../storage/metadata/metadata-names.ts';
import { type Arguments, defineCommand } from '../../../command/command.ts';
import { CommandError, Exit } from '../../../command/exit.ts';
import { printLocalStatus } from '../../../ensemble/status/io/local-status.ts';
import type { Output } from '../../../output/output.ts';
import { readServerConfig } from '../../server/io/server-config.ts';
import {
  type ContainerFacts,
  type ContainerPlan,
  configFileOf,
  planContainer,
  systemPropertiesOf,
} from '../container-plan.ts';
import { containerAction, containerStartText } from '../container-start.ts';
import { isUneditedDraft, toDraft } from '../draft-config.ts';
import { heapMib } from '../heap-size.ts';
import { isYes, readVariables, VariableError, type Variables } from '../image-variables.ts';
import { findContainer } from './find-container.ts';

/** The scripts of the image. */
const SCRIPTS = '/opt/okapi/cli/container/bin';
/** Has the path of the zoo.cfg that the command has named. The health check does not see that. */
const NAMED_CONFIG = '/run/okapi/config-path';

export const containerStart = defineCommand(containerStartText, (args, { out }) =>
  run(args, out).catch((error: Error) => {
    // Also an invalid zoo.cfg has exit code 1 here, and no error shows its stack.
    throw error instanceof VariableError ? error : new CommandError(error.message);
  }),
);

/** Starts the server of this container, or tells about it. */
async function run(args: Arguments<typeof containerStartText>, out: Output): Promise<number> {
  const action = containerAction(args);
  const variables = await readVariables(process.env, readTextFile);
  if (action === 'node-options') {
    out.line(await nodeOptionsOf(variables));
    return Exit.FINE;
  }
  // The server reads these itself, and does not know `<name>_FILE`.
  for (const name of JVM_FLAG_VARIABLES) {
    if (variables.has(name)) process.env[name] = variables.get(name);
    else delete process.env[name];
  }
  // For tests, which keep their user: the directory that stands for `/`.
  const root = variables.get('OKAPI_ROOT') ?? '';
  const operand = args['zoo.cfg'];
  if (action === 'status' || action === 'live' || action === 'health') {
    const named = operand ?? (action === 'health' ? await readTextFile(root + NAMED_CONFIG) : null);
    const { configFile: path } = await findContainer(variables, root, named);
    const properties = systemPropertiesOf(variables, path);
    const { config } = await readServerConfig({ kind: 'file', path }, properties);
    // This asks the server of this container, and no other member.
    return printLocalStatus({ path, config }, action, out);
  }
  await removeDraft(configFileOf('official', variables, root));
  const facts = await findContainer(variables, root, operand);
  if (action === 'draft') return writeDraft(facts);
  await linkScripts(root);
  const plan = await planContainer(facts, readId);
  for (const line of plan.warnings) out.error(`okapi container-start: ${line}`);
  await writeFiles(facts.configFile, plan);
  if (facts.image === 'confluent') await checkJaasFile(facts.configFile, plan);
  if (facts.image === 'bitnami') await checkUsers(facts, plan);
  if (action === 'prepare') return Exit.FINE;
  // The root file system can be read-only.
  if (facts.isNamed) await writeNewFile(root + NAMED_CONFIG, facts.configFile).catch(() => {});
  return startServer(facts.configFile, plan, root === '');
}

/** Commands for the official image call `bin/zkCli.sh` in the working directory, here /data. */
async function linkScripts(root: string): Promise<void> {
  // The name can exist, and the volume can be read-only.
  if (await exists(root + SCRIPTS))
    await symlink(root + SCRIPTS, `${root}/data/bin`).catch(() => {});
}

async function removeDraft(file: string): Promise<void> {
  // A copy that is mounted, or belongs to another user, stays and counts as any other zoo.cfg.
  const text = await readTextFile(file).catch(() => null);
  if (text !== null && isUneditedDraft(text)) await rm(file).catch(() => {});
}

/** Writes the files that a command finds in the official image. The other images have none yet. */
async function writeDraft(facts: ContainerFacts): Promise<number> {
  if (facts.image !== 'official' || facts.configText !== null) return Exit.FINE;
  const plan = await planContainer(facts, readId);
  // The command may restore a backup if it finds the volume empty.
  await writeFiles(facts.configFile, { ...plan, config: toDraft(plan.config!), newId: null });
  return Exit.FINE;
}

/** Creates the directories, and the files that do not exist. */
async function writeFiles(configFile: string, plan: ContainerPlan): Promise<void> {
  const { config, jaas, dataDirs, newId } = plan;
  for (const directory of dataDirs) {
    await makeDirectoryForOther(directory).catch((error: Error) => {
      throw new Error(`cannot create ${directory}: ${error.message}; mount a volume there`);
    });
  }
  if (jaas !== null) await writeNewFile(jaas.path, jaas.text, { isSecret: true });
  if (config !== null) await writeNewFile(configFile, config, { isSecret: hasSecret(config) });
  const [dataDir] = dataDirs;
  if (dataDir === undefined) return;
  // Another program can have written `myid`. A mounted zoo.cfg can have its data elsewhere.
  const isFirst = newId !== null || (config !== null && !(await exists(`${dataDir}/version-2`)));
  // Before `myid` and the data, with which the next start is no longer the first.
  if (isFirst && plan.rootOwners.length > 0) {
    await writeNewFile(`${dataDir}/${METADATA.dataDir.rootUnprotected}`, '');
  }
  if (newId !== null) await writeNewFile(`${dataDir}/myid`, `${newId}\n`);
}

/** @throws VariableError if an existing zoo.cfg keeps `ZOO_ENABLE_AUTH` from having users */
async function checkUsers(
  { configFile, variables }: ContainerFacts,
  plan: ContainerPlan,
): Promise<void> {
  if (plan.config !== null || !isYes(variables.get('ZOO_ENABLE_AUTH'))) return;
  const source = { kind: 'file', path: configFile } as const;
  if ((await readServerConfig(source, plan.systemProperties)).config.sasl.jaas !== null) return;
  throw new VariableError(
    `ZOO_ENABLE_AUTH has no effect: ${configFile} exists, and names no users; set ${JAAS_FILE} in that file, or remove ZOO_ENABLE_AUTH`,
  );
}

/**
 * Checks the JAAS file that a flag names, also if the server is started by a later command.
 *
 * @throws VariableError if the file is not usable
 */
async function checkJaasFile(path: string, { systemProperties }: ContainerPlan): Promise<void> {
  if (!systemProperties.has(JAAS_FILE)) return;
  await readServerConfig({ kind: 'file', path }, systemProperties).catch((error: unknown) => {
    if (!(error instanceof ConfigError)) throw error;
    if (!error.problems.some(({ key }) => key === JAAS_FILE)) throw error;
    throw new VariableError(`the JAAS file of KAFKA_OPTS has no effect: ${error.message}`);
  });
}

/** Runs the server until a signal stops it. */
async function startServer(
  configFile: string,
  plan: ContainerPlan,
  canChangeUser: boolean,
): Promise<number> {
  // Health checks do without the server's modules. The other user may be unable to read them.
  const { runServer } = await import('../../server/io/run-server.ts');
  const { systemProperties, rootOwners, dataDirs, logLevel } = plan;
  const mark = `${dataDirs[0]}/${METADATA.dataDir.rootUnprotected}`;
  const isUnprotected = rootOwners.length > 0 && dataDirs.length > 0 && (await exists(mark));
  const prepare = isUnprotected
    ? (await import('./protect-znodes.ts')).protectZnodes(rootOwners, mark)
    : null;
  if (canChangeUser && process.getuid?.() === 0) await becomeUser(configFile, plan);
  if (logLevel !== null) process.env['OKAPI_LOG_LEVEL'] ??= logLevel;
  const source = { kind: 'file', path: configFile } as const;
  return runServer({ source, systemProperties }, prepare);
}

/** Returns the options of Node.js for the memory of this container; empty if the user sets them. */
async function nodeOptionsOf(variables: Variables): Promise<string> {
  if (/--max[-_]old[-_]space[-_]size/.test(variables.get('NODE_OPTIONS') ?? '')) return '';
  const levels = await new ProcessMemory().levels();
  // The heap alone has a mark of its own.
  const limits = levels.filter(({ lowWaterBytes }) => lowWaterBytes === null);
  const limitBytes = Math.min(...limits.map((level) => level.limitBytes));
  return `--max-old-space-size=${heapMib(variables, limitBytes)}`;
}

async function readId(dataDir: string): Promise<string | null> {
  const file = `${dataDir}/myid`;
  return readTextFile(file).catch((error: Error) => {
    const user = `user ${process.getuid?.()}`;
    const remedy = `give the volume to ${user}, or start the container as root, which does that`;
    throw new Error(`cannot read ${file}: ${error.message}; ${remedy}`);
  });
}

/** Gives the files to the server's user, and continues as that user. */
async function becomeUser(configFile: string, plan: ContainerPlan): Promise<void> {
  const { jaas, dataDirs, user } = plan;
  if (user === null) return;
  // A mounted file can be read-only.
  await giveTo(user.uid, configFile).catch(() => {});
  if (jaas !== null) await giveTo(user.uid, jaas.path).catch(() => {});
  for (const directory of dataDirs) await giveTo(user.uid, directory);
  process.setgroups?.([user.gid]);
  process.setgid?.(user.gid);
  process.setuid?.(user.uid);
}

/**
 * Writes a text file that does not exist yet, with its directory. A container that is killed
 * meanwhile leaves no incomplete file.
 *
 * @param isSecret whether only its owner can read it; otherwise its group can, too
 * @throws Error that names the file and the remedy
 */
export async function writeNewFile(file: string, text: string, { isSecret = false } = {}) {
  try {
    await mkdir(path.dirname(file), { recursive: true, mode: PARENT_MODE });
    await rm(`${file}.new`, { force: true });
    await writeFile(`${file}.new`, text, { flag: 'wx', mode: isSecret ? 0o600 : 0o640 });
    await rename(`${file}.new`, file);
  } catch (error) {
    const user = process.getuid?.() ?? 'of the server';
    const remedy = `mount a directory there that user ${user} can write`;
    throw new Error(`cannot write ${file}: ${(error as Error).message}; ${remedy}`);
  }
}

/**
 * Gives a directory and everything below it to a user. Links are not followed, so that they cannot
 * name files outside.
 */
async function giveTo(uid: number, file: string): Promise<void> {
  const stats = await lstat(file);
  if (stats.uid !== uid) await lchown(file, uid, -1);
  if (!stats.isDirectory()) return;
  for (const name of await readdir(file)) await giveTo(uid, path.join(file, name));
}
