import { hostname } from 'node:os';
import {
  inheritedVariables,
  readEnvironmentFiles,
} from '../../../../config/flags/environment-files.ts';
import { JVM_FLAG_VARIABLES } from '../../../../config/flags/jvm-flags.ts';
import { certainValueOf, ShellVariables } from '../../../../config/flags/shell-variables.ts';
import { withoutSlash } from '../../../../lib/file-path.ts';
import { readTextFile } from '../../../../server/io/text-file.ts';

/** Variables of zookeeper-env.sh and java.env that have an effect. */
const USED: ReadonlySet<string> = new Set([
  'ZOOCFG',
  'ZOOCFGDIR',
  'ZOOPIDFILE',
  'ZOO_LOG_DIR',
  'ZOO_DATADIR_AUTOCREATE_DISABLE',
  ...JVM_FLAG_VARIABLES,
]);

/** Variables that zkServer.sh replaces by a key of zoo.cfg. */
const REPLACED = [
  ['ZOO_DATADIR', 'dataDir'],
  ['ZOO_DATALOGDIR', 'dataLogDir'],
] as const;

/** The variables of zkServer.sh: the environment, after zookeeper-env.sh and java.env. */
export class ScriptVariables {
  readonly #shell: ShellVariables;

  private constructor(shell: ShellVariables) {
    this.#shell = shell;
  }

  /** Reads the scripts of a configuration file, which need not exist. */
  static async of(configFile: string): Promise<ScriptVariables> {
    const ports = {
      readText: readTextFile,
      // Bash sets HOSTNAME, and does not export it.
      environmentVariable: (name: string) =>
        process.env[name] ?? (name === 'HOSTNAME' ? hostname() : undefined),
    };
    const shell = new ShellVariables(inheritedVariables(configFile, ports));
    for (const file of await readEnvironmentFiles(configFile, ports)) {
      if (file.kind === 'read') shell.read(file.text, file.path);
    }
    return new ScriptVariables(shell);
  }

  /** Returns a value; null if it is empty. An assignment that needs a shell does not count. */
  get(name: string): string | null {
    const variable = this.#shell.assigned.get(name);
    return ((variable && certainValueOf(variable)) ?? process.env[name]) || null;
  }

  /** Returns the script whose value of a variable only a shell can evaluate; null if none. */
  uncertainIn(name: string): string | null {
    const variable = this.#shell.assigned.get(name);
    return variable !== undefined && certainValueOf(variable) === null ? variable.source : null;
  }

  /** Returns a line for each variable that looks like a setting, and has no effect. */
  remarks(directories: Readonly<Record<'dataDir' | 'dataLogDir', string>>): readonly string[] {
    const lines: string[] = [];
    for (const name of ['ZOOPIDFILE', 'ZOO_LOG_DIR']) {
      const source = this.uncertainIn(name);
      if (source === null) continue;
      lines.push(
        `${source}: ${name} has no effect: only a shell can evaluate it; assign a plain path`,
      );
    }
    for (const [name, key] of REPLACED) {
      const value = this.get(name);
      const used = directories[key];
      if (value === null || withoutSlash(value) === withoutSlash(used)) continue;
      lines.push(
        `${name}=${value} has no effect, as with zkServer.sh: the directory is ${used}; set ${key} in zoo.cfg`,
      );
    }
    const effective = this.#shell.withInputs([...USED, ...REPLACED.map(([name]) => name)]);
    const unused = new Map<string, string[]>();
    for (const [name, { source }] of this.#shell.assigned) {
      if (effective.has(name)) continue;
      unused.set(source, [...(unused.get(source) ?? []), name]);
    }
    for (const [source, names] of unused) {
      lines.push(`${source}: these variables do not apply to Okapi: ${names.join(', ')}`);
    }
    return lines;
  }
}
