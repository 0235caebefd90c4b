import { dirname } from 'node:path';
import { UNWRITABLE_CONFIG_EFFECT } from '../../../config/config-files.ts';
import { isWitness } from '../../../config/read-witnesses.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { namesIn } from '../../../storage/files/newest-data.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import { pendingRestore } from '../../../storage/metadata/restore-record.ts';
import { isWitnessFile } from '../../../storage/metadata/witness-files.ts';
import { clientsWithin } from '../../clients/connection/open-file-limit.ts';
import { AUDIT_FILE_NAME } from '../audit/audit-event.ts';
import { TOKEN_FORM } from '../http/token.ts';
import { checkAddresses } from './check-addresses.ts';
import { checkDataLocation } from './check-data-location.ts';
import { checkDirectories, nearestAbove } from './check-directories.ts';
import { checkPorts } from './check-ports.ts';
import { checkTls } from './check-tls.ts';
import { type Finding, finding, prevents } from './finding.ts';
import type { StartCheck, StartCheckPorts, StartSubject } from './start-check.ts';
import type { StartMachine } from './start-machine.ts';

const TOKEN_TOPIC = 'HTTP';
/** Guesses are not limited, and 16 random hexadecimal digits already have 64 bits. */
const MIN_TOKEN_LENGTH = 16;

/** Number of clients below which there is a warning. */
const MIN_CLIENT_COUNT = 900;

/**
 * All checks before a start. `okapi doctor` runs the same ones, so that it predicts each failure.
 */
const START_CHECKS: readonly StartCheck[] = [
  checkDirectories,
  checkDataLocation,
  checkAddresses,
  checkPorts,
  checkOpenFiles,
  checkTls,
  checkToken,
  checkSessionPasswords,
  checkAudit,
  checkWitness,
  checkConfigFile,
  checkRecovery,
];

/** Runs all checks. Returns the findings in the order of the list. */
export async function checkStart(
  subject: StartSubject,
  ports: StartCheckPorts,
): Promise<readonly Finding[]> {
  const found = await Promise.all(START_CHECKS.map((check) => check(subject, ports)));
  return found.flat();
}

/** Checks that the server can write the file of the audit log, or create it. */
async function checkAudit(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const directory = config?.audit?.directory ?? null;
  if (directory === null) return [];
  const file = `${directory}/${AUDIT_FILE_NAME}`;
  const own = await machine.inspect(file);
  const isNew = own.kind === 'missing';
  const { path, facts } = isNew ? await nearestAbove(file, machine) : { path: file, facts: own };
  const kind = isNew ? 'directory' : 'file';
  if (facts.kind === kind && facts.isWritable) return [];
  const why = facts.kind === kind ? 'not writable by this user' : `not an accessible ${kind}`;
  const remedy = 'make log.dir writable, or remove it to have the audit log on standard output';
  return [prevents('audit log', `cannot write the audit log: ${path} is ${why}`, remedy)];
}

/** Checks whether a server with `reconfigEnabled` can write its members into zoo.cfg. */
async function checkConfigFile(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  if (config === null || config.file === null) return [];
  if (config.ensemble === null || !config.reconfigEnabled) return [];
  const why = await whyIrreplaceable(config.file, machine);
  if (why === null) return [];
  const what = `${config.file} cannot be replaced, because ${why}`;
  return [finding('warning', 'configuration', what, UNWRITABLE_CONFIG_EFFECT)];
}

async function whyIrreplaceable(file: string, machine: StartMachine): Promise<string | null> {
  const folder = await machine.inspect(dirname(file));
  if (folder.kind !== 'directory') return null;
  if (folder.isOnReadOnlyDisk) return 'its directory is on a read-only file system';
  if (!folder.isWritable) return 'its directory is not writable by this user';
  return (await machine.isMountPoint(file)) ? 'it is mounted as a single file' : null;
}

/** Checks that as many clients can connect as the configuration allows. */
async function checkOpenFiles(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const { openFileLimit } = machine;
  if (openFileLimit === null) return [];
  const clientCount = clientsWithin(openFileLimit);
  const wantedCount = config?.maxCnxns || MIN_CLIENT_COUNT;
  if (clientCount >= wantedCount) return [];
  const what = `this process can open ${openFileLimit} files and connections, which is enough for about ${clientCount} clients`;
  const remedy = 'raise the limit (ulimit -Hn, LimitNOFILE of systemd)';
  return [finding('warning', 'open files', what, remedy)];
}

/** Checks that no recovery or restore has left the server with a part of its data. */
async function checkRecovery(
  { dataDir }: StartSubject,
  { disk }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const restore = await pendingRestore(`${dataDir}/version-2`, disk);
  if (restore !== null)
    return [prevents('recovery', `${restore.file} shows that ${restore.problem}`, restore.remedy)];
  if (!(await namesIn(dataDir, disk)).includes(METADATA.dataDir.pendingRecovery)) return [];
  const what = `${dataDir}/${METADATA.dataDir.pendingRecovery} shows that okapi recover has not completed`;
  return [prevents('recovery', what, 'run okapi recover with this zoo.cfg again')];
}

/** Reminds of the key that the guides set for a migration, and that is easy to forget. */
async function checkSessionPasswords({ config }: StartSubject): Promise<readonly Finding[]> {
  if (config?.keepsApachePasswords !== true) return [];
  const what = 'with apacheSessionPasswords=true, any client can close the session of another';
  return [
    finding('warning', 'sessions', what, 'remove the key when you no longer need a rollback'),
  ];
}

/** Checks that the file of `http.tokenFile` has a token that requests can send. */
async function checkToken(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const file = config?.http?.tokenFile ?? null;
  if (file === null) return [];
  const facts = machine.readToken(file);
  if ('problem' in facts) {
    const remedy = `give the server's user a readable file with one line, ${TOKEN_FORM}, or remove the key`;
    return [prevents(TOKEN_TOPIC, `cannot use http.tokenFile=${file}: ${facts.problem}`, remedy)];
  }
  if (facts.token.length >= MIN_TOKEN_LENGTH) return [];
  const what = `the token in ${file} has fewer than ${MIN_TOKEN_LENGTH} characters, and can be guessed`;
  return [finding('warning', TOKEN_TOPIC, what, `replace it by a longer one, ${TOKEN_FORM}`)];
}

/**
 * Checks whether a server with data would start on the directory of a witness. It would vote for
 * servers that lack what the witness has acknowledged, or for itself.
 */
async function checkWitness(
  subject: StartSubject,
  { disk }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const { config } = subject;
  if (config === null) return [];
  if (isWitness(config)) {
    return [finding('note', 'witness', 'this server votes without data, and has no clients', null)];
  }
  const { snapDir } = dataDirectories(subject);
  const file = (await namesIn(snapDir, disk)).find(isWitnessFile);
  if (file === undefined) return [];
  const what = `${snapDir}/${file} shows that this server was a witness, and it has no data`;
  const remedy =
    'add its id to the key witness; or, to give it data, remove the directory while all other servers run and have a leader';
  return [prevents('witness', what, remedy)];
}
