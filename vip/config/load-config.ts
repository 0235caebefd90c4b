import { buildConfig } from './blocks/build-config.ts';
import type { ConfigFiles } from './config-files.ts';
import { type Diagnostic, Diagnostics } from './diagnostics.ts';
import type { VipConfig } from './model.ts';
import { replaceParameters } from './parameters.ts';
import { readSourceLines } from './source-lines.ts';
import { parseStatements } from './syntax-tree.ts';

export type LoadedConfig = {
  readonly config: VipConfig;
  /** By file and line. */
  readonly diagnostics: readonly Diagnostic[];
  /** Whether no diagnostic is an error. Otherwise `config` is only for display. */
  readonly canStart: boolean;
  /** Paths of the files, in the order in which they were read. */
  readonly files: readonly string[];
  /** Configuration ids that lines depend on, as in `@ka1 priority 100`. */
  readonly ids: readonly string[];
};

export type LoadOptions = {
  readonly hostName: string;
  /** Value of `-i`; by default the host name up to its first dot. */
  readonly configId?: string | undefined;
  readonly files: ConfigFiles;
  /** Returns an environment variable; undefined if it is not set. */
  readonly environmentVariable: (name: string) => string | undefined;
};

/** Reads a `keepalived.conf` as keepalived 2.2 does. Never rejects because of its content. */
export async function loadConfig(file: string, options: LoadOptions): Promise<LoadedConfig> {
  const { files, environmentVariable, hostName } = options;
  const configId = options.configId ?? hostName.split('.')[0]!;
  const diagnostics = new Diagnostics();
  const source = await readSourceLines(file, { configId, files, diagnostics });
  const lines = replaceParameters(source.lines, { configId, environmentVariable, diagnostics });
  const statements = parseStatements(lines, diagnostics);
  const config = buildConfig(statements, { okapiLines: source.okapiLines, hostName, diagnostics });
  const all = diagnostics.sorted(source.files);
  // Of a file that cannot be read, nothing else needs to be said.
  const sorted = all.filter(({ severity }) => source.files.length > 0 || severity === 'error');
  const canStart = sorted.every(({ severity }) => severity !== 'error');
  return { config, diagnostics: sorted, canStart, files: source.files, ids: source.ids };
}
