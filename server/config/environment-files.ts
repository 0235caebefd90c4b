import type { DecodedText } from '../../lib/decode-text.ts';

/** Files that zkServer.sh executes, in this order. */
const FILE_NAMES: readonly string[] = ['zookeeper-env.sh', 'java.env'];

export type EnvironmentPorts = {
  /** Returns the text of a small file in any encoding; null if it does not exist. */
  readText(path: string): Promise<DecodedText | null>;
  /** Returns an environment variable; undefined if it is not set. */
  environmentVariable(name: string): string | undefined;
};

/** A script that zkServer.sh executes before it starts a server. */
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
  const files: EnvironmentFile[] = [];
  for (const path of folders.flatMap((folder) => FILE_NAMES.map((name) => folder + name))) {
    try {
      const text = (await ports.readText(path))?.text;
      // Two paths can name one folder.
      const isRead = files.some((file) => file.kind === 'read' && file.text === text);
      if (text !== undefined && !isRead) files.push({ kind: 'read', path, text });
    } catch (error) {
      const reason = (error as Error).message;
      if (!files.some((it) => it.path === path)) files.push({ kind: 'unreadable', path, reason });
    }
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

function folderOf(file: string): string {
  return file.slice(0, file.lastIndexOf('/') + 1);
}
