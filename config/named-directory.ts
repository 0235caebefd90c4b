import type { SourceLocation } from './config-error.ts';
import { parseProperties, unescapedByJava } from './properties.ts';
import type { Settings } from './settings.ts';
import { findSlipOfPath, type ValueSlip } from './value-slip.ts';

/** A directory that zoo.cfg names, with all other readings of the value. */
export type NamedDirectory = SourceLocation & {
  readonly key: 'dataDir' | 'dataLogDir';
  /** The value. */
  readonly path: string;
  /**
   * The directory that Apache ZooKeeper reads from the same bytes; null if it is the same. Java
   * decodes the file as Latin-1, and releases up to 3.5 replace characters that the locale of the
   * process lacks by question marks. Later releases do not start.
   */
  readonly inJava: { readonly path: string; readonly withoutLocale: string } | null;
  readonly slip: ValueSlip | null;
};

/**
 * Finds the directories in the settings of a file. Arguments and `-D` properties have only one
 * reading.
 *
 * @param asLatin1 the file as Java decodes it, see `DecodedText`; null if it does not matter
 */
export function namedDirectories(
  settings: Settings,
  asLatin1: string | null,
): readonly NamedDirectory[] {
  const { properties } = parseProperties(asLatin1 ?? '');

  return (['dataDir', 'dataLogDir'] as const).flatMap((key) => {
    const setting = settings.get(key);
    const path = settings.text(key);
    if (setting === undefined || path === null || setting.source === null) return [];
    if (setting.line === null) return [];
    const { source, line, raw } = setting;
    const rawInJava = properties.find((property) => property.line === line)?.raw;
    const inJava = rawInJava === undefined ? null : pathInJava(rawInJava);
    return [{ key, source, line, path, inJava, slip: findSlipOfPath(raw) }];
  });
}

function pathInJava(raw: string): NamedDirectory['inJava'] {
  const path = unescapedByJava(raw);
  const withoutLocale = path.replace(/[^\0-\x7f]/gu, '?');
  return withoutLocale === path ? null : { path, withoutLocale };
}
