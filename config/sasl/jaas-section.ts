import { DIGEST_MODULE, type LoginModule } from '../../security/jaas-file.ts';
import type { Disk } from '../../storage/ports.ts';
import type { Findings } from '../config-error.ts';
import { JAAS_FILE } from './build-sasl.ts';

/** The modules of a JAAS file, by section. */
export type Sections = ReadonlyMap<string, readonly LoginModule[]>;

const USER_PREFIX = 'user_';

/** Access to the JAAS file, and to the krb5.conf and the keytabs. */
export type SaslFiles = {
  /** Returns the text of a small file; null if it does not exist. */
  readonly readText: (path: string) => Promise<string | null>;
  readonly disk: Pick<Disk, 'openForReading' | 'listDirectory'>;
};

/** A section, and the path of its JAAS file. */
export type SectionLocation = { readonly path: string; readonly section: string };

/** Returns the passwords by user. */
export function usersOf(
  modules: readonly LoginModule[],
  place: SectionLocation,
  findings: Findings,
): Map<string, string> {
  const users = new Map<string, string>();
  const areUsable = modules.map((module) => checkValues(module, place, findings));
  for (const { options } of modules) {
    for (const [key, password] of options) {
      if (key.startsWith(USER_PREFIX)) users.set(key.slice(USER_PREFIX.length), password);
    }
  }
  if (users.size === 0 && modules.length > 0 && areUsable.every(Boolean)) {
    const text = `the section ${place.section} has no users, so that nobody can authenticate`;
    const remedy = `add ${USER_PREFIX}bob="password"`;
    const file = { source: place.path, line: null };
    const foreign = modules.find(({ className }) => !className.endsWith('.DigestLoginModule'));
    if (foreign === undefined) findings.warn('AS_APACHE', file, JAAS_FILE, `${text}; ${remedy}`);
    else {
      const why = `Okapi cannot run the Java class ${foreign.className}`;
      findings.error('BAD_VALUE', file, JAAS_FILE, `${text}: ${why}; ${remedy}, or use Kerberos`);
    }
  }
  return users;
}

/** Reports a value that Java would expand. Returns whether there is none. */
export function checkValues(
  { options, line }: LoginModule,
  { path: source }: SectionLocation,
  findings: Findings,
): boolean {
  const expanded = [...options].find(([, value]) => /\$\{(?!\{)/.test(value));
  if (expanded === undefined) return true;
  const text = `the value of ${expanded[0]} has a property of Java in \${…}; write the value itself`;
  findings.error('BAD_VALUE', { source, line }, JAAS_FILE, text);
  return false;
}

/** Returns a section with one user, for messages. */
export function exampleOf(section: string): string {
  return `${section} { ${DIGEST_MODULE} user_bob="password"; };`;
}
