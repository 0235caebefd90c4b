import { folderOf } from '../../lib/file-path.ts';
import type { Disk } from '../../storage/ports.ts';

/** Files that zkServer.sh executes, in this order. */
const FILE_NAMES: readonly string[] = ['zookeeper-env.sh', 'java.env'];

export type EnvironmentPorts = {
  /** Returns the text of a small file; null if it does not exist. */
  readText(path: string): Promise<string | null>;
  /** Returns an environment variable; undefined if it is not set. */
  environmentVariable(name: string): string | undefined;
  /** Without it, patterns of file names are not followed. */
  readonly disk?: Pick<Disk, 'listDirectory'>;
};

/** A file with variables or flags for a server. */
export type EnvironmentFile =
  | { readonly kind: 'read'; readonly path: string; readonly text: string }
  | { readonly kind: 'unreadable'; readonly path: string; readonly reason: string };

/**
 * Reads zookeeper-env.sh and java.env beside a configuration file, and then those in `$ZOOCFGDIR`,
 * which zkServer.sh uses for any configuration file.
 */
export async function readEnvironmentFiles(
  configFile: string,
  ports: EnvironmentPorts,
): Promise<readonly EnvironmentFile[]> {
  const named = ports.environmentVariable('ZOOCFGDIR');
  const folders = [folderOf(configFile), ...(named ? [named.replace(/\/*$/, '/')] : [])];
  return readFiles(
    folders.flatMap((folder) => FILE_NAMES.map((name) => folder + name)),
    ports,
  );
}

/**
 * Reads the files from which the services of distributions take variables: Debian's `environment`
 * beside a configuration file, and for one in /etc/zookeeper the defaults of that service.
 */
export async function readServiceFiles(
  configFile: string,
  ports: EnvironmentPorts,
): Promise<readonly EnvironmentFile[]> {
  const own = await readFiles([`${folderOf(configFile)}environment`], ports);
  // The path of the configuration can be relative, or lead through a link.
  const isPackaged = own.some((it) => it.kind === 'read' && it.text.includes('=/etc/zookeeper/'));
  const etc = /^(.*\betc)\/zookeeper\//.exec(configFile)?.[1] ?? (isPackaged ? '/etc' : null);
  const defaults = etc === null ? [] : [`${etc}/default/zookeeper`, `${etc}/sysconfig/zookeeper`];
  return [...own, ...(await readFiles(defaults, ports))];
}

/**
 * Reads the start scripts of the installation whose `conf` or `config` directory has a
 * configuration file. Operators add flags to them. Unreadable ones are omitted.
 */
export async function readStartScripts(
  configFile: string,
  ports: EnvironmentPorts,
): Promise<readonly Extract<EnvironmentFile, { kind: 'read' }>[]> {
  const names = configFile.endsWith('.properties')
    ? ['zookeeper-server-start.sh']
    : ['zkEnv.sh', 'zkServer.sh'];
  const paths = names.map((name) => `${folderOf(configFile)}../bin/${name}`);
  return (await readFiles(paths, ports)).filter((file) => file.kind === 'read');
}

/** Reads a file with flags or variables; null if there is no such file. */
export async function readEnvironmentFile(
  path: string,
  ports: EnvironmentPorts,
): Promise<EnvironmentFile | null> {
  try {
    const text = await ports.readText(path);
    return text === null ? null : { kind: 'read', path, text };
  } catch (error) {
    const { code, message } = error as { readonly code?: string; readonly message: string };
    if (code === 'EISDIR' || code === 'ENOTDIR') return null;
    return { kind: 'unreadable', path, reason: message };
  }
}

async function readFiles(
  paths: readonly string[],
  ports: EnvironmentPorts,
): Promise<readonly EnvironmentFile[]> {
  const files: EnvironmentFile[] = [];
  for (const path of new Set(paths)) {
    const file = await readEnvironmentFile(path, ports);
    // Two paths can name one folder.
    const isRead = (it: EnvironmentFile): boolean =>
      it.kind === 'read' && file?.kind === 'read' && it.text === file.text;
    if (file !== null && !files.some(isRead)) files.push(file);
  }
  return files;
}

/** Returns the variables that exist when zkServer.sh executes these files. */
export function inheritedVariables(
  configFile: string,
  { environmentVariable }: Pick<EnvironmentPorts, 'environmentVariable'>,
): (name: string) => string | undefined {
  const folder = folderOf(configFile).slice(0, -1) || '.';
  return (name) => environmentVariable(name) ?? (name === 'ZOOCFGDIR' ? folder : undefined);
}
