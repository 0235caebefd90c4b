import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../protocol/int64.ts';
import { newestZxidIn } from '../storage/files/newest-data.ts';
import type { Disk } from '../storage/ports.ts';
import { type ConfigWarning, Findings, type SourceLocation } from './config-error.ts';
import { asAscii, unescapedByJava } from './properties.ts';
import type { Settings } from './settings.ts';
import { findSlipOfPath } from './value-slip.ts';

/** A directory that a line of zoo.cfg names. */
export type NamedDirectory = SourceLocation & {
  readonly key: 'dataDir' | 'dataLogDir';
  readonly path: string;
  /** The value as written, with its escapes. */
  readonly raw: string;
};

/** Finds the directories in a file. Arguments and `-D` properties cannot be misread. */
export function namedDirectories(settings: Settings): readonly NamedDirectory[] {
  return (['dataDir', 'dataLogDir'] as const).flatMap((key) => {
    const setting = settings.get(key);
    const path = settings.value(key);
    if (setting === undefined || path === null || setting.source === null) return [];
    const { source, line, raw } = setting;
    return line === null ? [] : [{ key, source, line, path, raw }];
  });
}

/**
 * Keeps a server from starting empty beside its data. Returns warnings about values that may not
 * name the intended directory.
 *
 * @throws ConfigError if the data is in a directory that the value does not name
 */
export async function checkDirectories(
  directories: readonly NamedDirectory[],
  disk: Pick<Disk, 'listDirectory'>,
): Promise<readonly ConfigWarning[]> {
  const findings = new Findings();
  for (const named of directories) {
    await checkEncoding(named, disk, findings);
    await checkSlip(named, disk, findings);
  }
  findings.throwIfAny();
  return findings.warnings;
}

/**
 * Apache ZooKeeper reads zoo.cfg as Latin-1, and its releases up to 3.5 replace characters that the
 * locale lacks by question marks. It thus keeps the data of a non-ASCII path under another name.
 */
async function checkEncoding(
  named: NamedDirectory,
  disk: Pick<Disk, 'listDirectory'>,
  findings: Findings,
): Promise<void> {
  const { key, path, raw } = named;
  const inJava = unescapedByJava(Buffer.from(raw).toString('latin1'));
  const withoutLocale = [path, inJava].map((it) => it.replace(/[^\0-\x7f]/gu, '?'));
  const names = new Set([path, inJava, ...withoutLocale]);
  if (names.size === 1) return;
  let newest: { readonly name: string; readonly zxid: Int64 } | null = null;
  for (const name of names) {
    const zxid = await newestZxidIn(name, disk);
    if (zxid !== null && (newest === null || compareInt64(zxid, newest.zxid) > 0)) {
      newest = { name, zxid };
    }
  }
  const meant = newest?.name ?? path;
  const remedy = `write ${key}=${asAscii(meant)}, which both servers read the same way`;
  if (meant !== path) {
    const text = `${key}=${path}: the newest data is in ${meant}, as Apache ZooKeeper reads the value; ${remedy}`;
    findings.error('BAD_VALUE', named, key, text);
  } else if (inJava !== path) {
    const text = `${key}=${path}: Apache ZooKeeper reads the file as Latin-1 and would use ${inJava}; ${remedy}`;
    findings.warn('ENCODING', named, key, text);
  }
}

async function checkSlip(
  named: NamedDirectory,
  disk: Pick<Disk, 'listDirectory'>,
  findings: Findings,
): Promise<void> {
  const { key, path, raw } = named;
  const slip = findSlipOfPath(raw);
  if (slip === null) return;
  const { meant, why } = slip;
  const names = `${key} names the directory ${JSON.stringify(path)}`;
  const remedy = meant === null ? '' : `; write ${key}=${asAscii(meant)}`;
  if ((await newestZxidIn(path, disk)) !== null) {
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
