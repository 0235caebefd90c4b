import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../protocol/int64.ts';
import { newestZxidIn } from '../storage/files/newest-data.ts';
import type { Disk } from '../storage/ports.ts';
import type { ParsedConfig } from './config.ts';
import { type ConfigWarning, Findings } from './config-error.ts';
import type { NamedDirectory } from './named-directory.ts';
import { asAscii } from './properties.ts';

/**
 * Finds the data if a value of zoo.cfg can name several directories, so that no server starts empty
 * beside the data of Apache ZooKeeper. Warnings contain the decision and its reason.
 *
 * @throws ConfigError if a directory is not the intended one, and has no data
 */
export async function settleDirectories(
  parsed: ParsedConfig,
  disk: Pick<Disk, 'listDirectory'>,
): Promise<ParsedConfig> {
  const findings = new Findings();
  const used = new Map<NamedDirectory['key'], string>();
  for (const named of parsed.directories) {
    used.set(named.key, await directoryOf(named, disk, findings));
  }
  findings.throwIfAny();
  const { config } = parsed;
  const dataDir = used.get('dataDir') ?? config.dataDir;
  const isApart = config.dataLogDir !== config.dataDir;
  const dataLogDir = used.get('dataLogDir') ?? (isApart ? config.dataLogDir : dataDir);
  const warnings: readonly ConfigWarning[] = [...parsed.warnings, ...findings.warnings];
  return { ...parsed, config: { ...config, dataDir, dataLogDir }, warnings };
}

async function directoryOf(
  named: NamedDirectory,
  disk: Pick<Disk, 'listDirectory'>,
  findings: Findings,
): Promise<string> {
  const { path, inJava, slip } = named;
  const paths = inJava === null ? [path] : [path, inJava.path, inJava.withoutLocale];
  const found: { readonly path: string; readonly zxid: Int64 }[] = [];
  for (const candidate of new Set(paths)) {
    const zxid = await newestZxidIn(candidate, disk);
    if (zxid !== null) found.push({ path: candidate, zxid });
  }
  // The directory with the highest zxid was written last.
  found.sort((a, b) => compareInt64(b.zxid, a.zxid));
  const [newest, ...older] = found.map((it) => it.path);
  const used = newest ?? path;
  if (inJava !== null) warnOfEncoding(named, { used, older }, findings);
  if (slip !== null) await examineSlip(named, newest !== undefined, disk, findings);
  return used;
}

function warnOfEncoding(
  named: NamedDirectory,
  { used, older }: { readonly used: string; readonly older: readonly string[] },
  findings: Findings,
): void {
  const { key, path, inJava } = named;
  const remedy = `write ${key}=${asAscii(used)}, which both servers read the same way`;
  const others = older.length === 0 ? '' : `; there is older data in ${older.join(' and ')}`;
  if (used !== path) {
    const text = `${key}=${path}: the data is in ${used}, as Apache ZooKeeper reads the value, so that directory is used${others}; ${remedy}`;
    findings.warn('ENCODING', named, key, text);
  } else if (inJava?.path !== path || older.length > 0) {
    const text = `${key}=${path}: Apache ZooKeeper reads the file as Latin-1 and would use ${inJava?.path}${others}; ${remedy}`;
    findings.warn('ENCODING', named, key, text);
  }
}

async function examineSlip(
  named: NamedDirectory,
  hasData: boolean,
  disk: Pick<Disk, 'listDirectory'>,
  findings: Findings,
): Promise<void> {
  const { key, path, slip } = named;
  const { meant, why } = slip!;
  const names = `${key} names the directory ${JSON.stringify(path)}`;
  const remedy = meant === null ? '' : `; write ${key}=${asAscii(meant)}`;
  if (hasData) {
    const text = `${names}, which has data and is used: ${why}${remedy} once the directory has that name`;
    findings.warn('VALUE_SLIP', named, key, text);
  } else if (meant !== null && (await isDirectory(meant, disk))) {
    const text = `${names}, which has no data, and there is ${meant}: ${why}${remedy}`;
    findings.error('BAD_VALUE', named, key, text);
  } else {
    findings.warn('VALUE_SLIP', named, key, `${names}: ${why}${remedy}`);
  }
}

async function isDirectory(path: string, disk: Pick<Disk, 'listDirectory'>): Promise<boolean> {
  try {
    return (await disk.listDirectory(path)) !== null;
  } catch (error) {
    return (error as { code?: unknown }).code !== 'ENOTDIR';
  }
}
