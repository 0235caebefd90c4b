import path from 'node:path';
import type { DiagnosticText } from '../config/diagnostics.ts';
import type { Command } from '../config/model.ts';
import type { MachineFacts } from './machine-facts.ts';

/** Why a program cannot run, and what to do about it. */
export type ScriptProblem = { readonly what: string; readonly remedy: string };

export type ProgramSearch = {
  /** Returns what `find` has returned for a key before, see `remembering`. */
  readonly once?: <R>(key: string, find: () => R) => R;
  readonly facts: MachineFacts;
  /** Value of `PATH`. */
  readonly searchPath: string;
};

const ANY_EXECUTE = 0o111;
const GROUP_WRITE = 0o020;
const OTHERS_WRITE = 0o002;
const STICKY = 0o1000;
/** User of scripts that name none, if it exists. */
export const DEFAULT_USER = 'keepalived_script';

/**
 * Returns why keepalived disables a command until the next reload; null if it tries the command.
 * The same rules apply in lint and at the start.
 */
export async function findScriptProblem(
  { argv, user }: Command,
  options: ProgramSearch & { readonly enableScriptSecurity: boolean },
): Promise<ScriptProblem | null> {
  const { facts, enableScriptSecurity } = options;
  const [program = ''] = argv;
  if (user !== null && !(await facts.hasUser(user.user))) {
    return {
      what: `the user ${user.user} of ${program} does not exist`,
      remedy: `create it with useradd --system ${user.user}, or name another one`,
    };
  }
  const found = await findProgram(program, options);
  const file = found === null ? null : await facts.file(found);
  if (found === null || file === null) {
    return {
      what: `${program} does not exist on this machine`,
      remedy: program.includes('/') ? 'correct the path' : `install ${program}`,
    };
  }
  if (file.isFolder) return { what: `${program} is a folder`, remedy: 'name a program in it' };
  if ((file.mode & ANY_EXECUTE) === 0) {
    return { what: `${program} is not executable`, remedy: `run chmod +x ${found}` };
  }
  const runsAsRoot = user === null ? !(await facts.hasUser(DEFAULT_USER)) : user.user === 'root';
  return enableScriptSecurity && runsAsRoot ? findUnsafePart(found, facts) : null;
}

/**
 * Returns the path of a program without links; null if it does not exist. A relative path begins in
 * the working directory, or else in `/`, where keepalived runs as a service.
 */
export async function findProgram(
  program: string,
  { facts, searchPath }: ProgramSearch,
): Promise<string | null> {
  if (program.includes('/')) {
    return (await facts.realPath(program)) ?? facts.realPath(path.posix.join('/', program));
  }
  let unusable: string | null = null;
  for (const folder of searchPath.split(':')) {
    const found = await facts.realPath(path.posix.join(folder, program));
    const file = found === null ? null : await facts.file(found);
    if (file !== null && !file.isFolder && (file.mode & ANY_EXECUTE) !== 0) return found;
    unusable ??= found;
  }
  return unusable;
}

/** Returns what is wrong with the first line of a script, or null. The script is tried anyway. */
export async function findInterpreterProblem(
  { argv: [program = ''] }: Command,
  search: ProgramSearch,
): Promise<DiagnosticText | null> {
  const file = await findProgram(program, search);
  const start = file === null ? '' : ((await search.facts.file(file))?.start ?? '');
  // Empty if only root can read it.
  if (start === '' || start.startsWith('\x7fELF')) return null;
  const [line = ''] = start.split('\n', 1);
  if (!line.startsWith('#!')) {
    const hasMark = line.startsWith('\xef\xbb\xbf');
    return {
      what: `${file} ${hasMark ? 'begins with a byte order mark' : 'does not name its interpreter'}`,
      instead: '/bin/sh runs it, and its exit code counts',
      keepalived: 'counts it as good without running it, unless it was built with libmagic',
      remedy: hasMark
        ? `run sed -i '1s/^\\xef\\xbb\\xbf//' ${file}`
        : 'write #!/bin/sh in its first line',
    };
  }
  const [interpreter = ''] = line
    .slice(2)
    .replace(/^[ \t]+/, '')
    .split(/[ \t]/);
  const exists = (await search.facts.realPath(path.posix.join('/', interpreter))) !== null;
  const notStarted = 'it cannot start, and a check that cannot start counts as good';
  if (line.endsWith('\r')) {
    return {
      what: `${file} has the line ends of Windows`,
      instead: exists ? 'its interpreter will probably fail' : notStarted,
      remedy: `run sed -i 's/\\r$//' ${file}`,
    };
  }
  if (exists) return null;
  return {
    what: `the interpreter ${interpreter} of ${file} does not exist`,
    instead: notStarted,
    remedy: 'install it, or correct the first line',
  };
}

/** Finds the folder or file on a path that non-root users can change. */
async function findUnsafePart(file: string, facts: MachineFacts): Promise<ScriptProblem | null> {
  const names = file.split('/').filter((name) => name !== '');
  for (let count = 0; count <= names.length; count++) {
    const part = `/${names.slice(0, count).join('/')}`;
    const found = await facts.file(part);
    if (found === null) return null;
    const { uid, gid, mode, isFolder } = found;
    const what = `${part} can be changed by others than root, and enable_script_security is on`;
    if (uid !== 0) return { what, remedy: `run chown root ${part}` };
    // In a folder such as /tmp users cannot replace each other's files.
    if (isFolder && (mode & STICKY) !== 0) continue;
    if ((mode & OTHERS_WRITE) !== 0) return { what, remedy: `run chmod go-w ${part}` };
    if (gid !== 0 && (mode & GROUP_WRITE) !== 0) {
      return { what, remedy: `run chmod g-w ${part}` };
    }
  }
  return null;
}

/** Returns a search that looks at each file and user once: many instances name the same scripts. */
export function remembering<T extends ProgramSearch>(search: T): T {
  const known = new Map<string, unknown>();
  const once = <R>(key: string, find: () => R): R => {
    if (!known.has(key)) known.set(key, find());
    return known.get(key) as R;
  };
  const { facts } = search;
  const remembered: MachineFacts = {
    interfaces: () => facts.interfaces(),
    addresses: () => facts.addresses(),
    sysctl: (name) => once(`sysctl ${name}`, () => facts.sysctl(name)),
    file: (path) => once(`file ${path}`, () => facts.file(path)),
    realPath: (path) => once(`real ${path}`, () => facts.realPath(path)),
    hasUser: (name) => once(`user ${name}`, () => facts.hasUser(name)),
  };
  return { ...search, facts: remembered, once };
}
