import { dirname } from 'node:path';
import { dataDirectories, zxidOfDataFile } from '../../../storage/files/data-directories.ts';
import { namesIn } from '../../../storage/files/newest-data.ts';
import { type Finding, finding, prevents } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';
import type { PathAccess, PathFacts, StartMachine } from './start-machine.ts';

const TOPIC = 'directories';
export const CHANGE_OWNER =
  'change the owner to the user of the server (chown -R), or run this command as that user';

/** Checks that the server can use its directories, or create them. */
export async function checkDirectories(
  subject: StartSubject,
  ports: StartCheckPorts,
): Promise<readonly Finding[]> {
  const { snapDir, logDir } = dataDirectories(subject);
  const mayMake = subject.config?.datadirAutocreate ?? true;
  const found: Finding[] = [];
  for (const dir of new Set([snapDir, logDir])) {
    found.push(...(await checkDirectory(dir, mayMake, ports)));
  }
  return found;
}

async function checkDirectory(
  dir: string,
  mayMake: boolean,
  ports: StartCheckPorts,
): Promise<readonly Finding[]> {
  const { machine } = ports;
  const facts = await machine.inspect(dir);
  if (facts.kind === 'directory') {
    const problem = accessProblem(dir, facts, machine);
    return problem === null ? checkFiles(dir, ports) : [problem];
  }
  if (facts.kind !== 'missing') return [notADirectory(dir, facts)];
  const above = await nearestAbove(dir, machine);
  if (above.facts.kind !== 'directory') return [notADirectory(above.path, above.facts)];
  if (!mayMake) {
    const what = `${dir} does not exist, and datadir.autocreate is false`;
    return [prevents(TOPIC, what, 'create the directory, or mount the missing disk')];
  }
  if (above.facts.isWritable) return [finding('note', TOPIC, `${dir} will be created`, null)];
  const why = above.facts.isOnReadOnlyDisk
    ? `${above.path} is on a read-only file system`
    : `this user cannot create it in ${above.path}`;
  const remedy = above.facts.isOnReadOnlyDisk
    ? 'mount it for writing, or name another directory'
    : 'create the directory for the user of the server, or run this command as that user';
  return [prevents(TOPIC, `${dir} does not exist, and ${why}`, remedy)];
}

type Above = { readonly path: string; readonly facts: PathFacts };

/** Finds the nearest existing path above a path. */
export async function nearestAbove(path: string, machine: StartMachine): Promise<Above> {
  const above = dirname(path);
  const facts = await machine.inspect(above);
  if (facts.kind !== 'missing' || above === path) return { path: above, facts };
  return nearestAbove(above, machine);
}

function notADirectory(path: string, facts: PathFacts): Finding {
  if (facts.kind === 'dangling link') {
    const what = `${path} is a link to ${facts.target}, which does not exist`;
    return prevents(TOPIC, what, 'mount the disk with this directory, or create it');
  }
  if (facts.kind === 'hidden')
    return prevents(TOPIC, `${path} is not accessible by this user`, CHANGE_OWNER);
  return prevents(TOPIC, `${path} is a file, but a directory is needed`, 'name another directory');
}

function accessProblem(dir: string, facts: PathAccess, { userId }: StartMachine): Finding | null {
  const { isReadable, isWritable, isOnReadOnlyDisk, owner } = facts;
  if (isOnReadOnlyDisk) {
    const remedy = 'mount it for writing; if it became read-only by itself, the disk has failed';
    return prevents(TOPIC, `${dir} is on a read-only file system`, remedy);
  }
  if (!isReadable || !isWritable) {
    const lacks = isReadable ? 'writable' : 'readable';
    const what = `${dir} is not ${lacks} by this user (${userId ?? '?'}); it belongs to user ${owner}`;
    return prevents(TOPIC, what, CHANGE_OWNER);
  }
  if (userId !== 0 || owner === 0) return null;
  const what = `${dir} belongs to user ${owner}, but this process is root, whose files that user cannot change later`;
  return finding('warning', TOPIC, what, `run the server as user ${owner}`);
}

/**
 * Checks the files of a directory. Files that root has created are the usual reason why a service
 * no longer starts.
 */
async function checkFiles(
  dir: string,
  { machine, disk }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const names = (await namesIn(dir, disk)).filter((name) => zxidOfDataFile(name) !== null);
  const closed: string[] = [];
  for (const name of names) {
    const facts = await machine.inspect(`${dir}/${name}`);
    const isOpen = facts.kind === 'file' && facts.isReadable && facts.isWritable;
    if (!isOpen && facts.kind !== 'missing') closed.push(name);
  }
  const [first, ...others] = closed;
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  const what = `${dir}/${first}${more}: this user cannot read and write it`;
  return [finding('error', TOPIC, what, CHANGE_OWNER)];
}
