/** Reads the krb5.conf and the keytabs that the configuration of a server names. */

import type { LoginModule } from '../../security/jaas-file.ts';
import { KerberosError } from '../../security/kerberos/kerberos-error.ts';
import {
  isUsable,
  type KeytabEntry,
  MAX_KEYTAB_BYTES,
  parseKeytab,
} from '../../security/kerberos/keytab.ts';
import {
  DEFAULT_KRB5_CONF,
  EMPTY_KRB5_CONF,
  type Krb5Conf,
  Krb5ConfError,
  readKrb5Conf,
} from '../../security/kerberos/krb5-conf.ts';
import { loginOptionsOf, pathOfFileName } from '../../security/kerberos/login-options.ts';
import {
  isSameIgnoringCase,
  type Principal,
  parsePrincipal,
  showPrincipal,
} from '../../security/kerberos/principal.ts';
import { listPrincipals, listTypes } from '../../security/kerberos/service-keys.ts';
import { readSmallFile } from '../../storage/disk/read-file.ts';
import type { Findings } from '../config-error.ts';
import type { KeytabLogin, Krb5Source } from '../config-type.ts';
import { JAAS_FILE, KRB5_FILE } from './build-sasl.ts';
import type { SaslFiles, SectionLocation } from './jaas-section.ts';

/**
 * Returns the configuration of Kerberos, with `java.security.krb5.realm` and `.kdc` applied. It is
 * empty if no file is named and the default one does not exist. Null after an error.
 */
export async function readKerberosConf(
  { file, realm, kdcs }: Krb5Source,
  { readText, disk }: SaslFiles,
  findings: Findings,
): Promise<Krb5Conf | null> {
  const place = file ?? { source: null, line: null };
  let conf: Krb5Conf | null;
  try {
    conf = await readKrb5Conf([file?.path ?? DEFAULT_KRB5_CONF], {
      readText,
      list: async (path) =>
        (await disk.listDirectory(path))
          ?.filter((it) => it.kind !== 'directory')
          .map((it) => it.name) ?? null,
    });
  } catch (error) {
    if (!(error instanceof Krb5ConfError)) throw error;
    findings.error('UNREADABLE', place, KRB5_FILE, error.message);
    return null;
  }
  if (conf === null && file !== null) {
    const text = `cannot read ${file.path}: it does not exist; ${KRB5_FILE} must name a krb5.conf`;
    findings.error('UNREADABLE', place, KRB5_FILE, text);
    return null;
  }
  conf ??= EMPTY_KRB5_CONF;
  const defaultRealm = realm ?? conf.defaultRealm;
  if (defaultRealm === null || kdcs.length === 0) return { ...conf, defaultRealm };
  return { ...conf, defaultRealm, kdcs: new Map([...conf.kdcs, [defaultRealm, kdcs]]) };
}

/**
 * Returns the principal and the keytab of a `Krb5LoginModule`. Null after an error, also if the
 * keytab has no usable key of the principal.
 */
export async function readKeytabLogin(
  module: LoginModule,
  { place, conf }: { readonly place: SectionLocation; readonly conf: Krb5Conf },
  files: SaslFiles,
  findings: Findings,
): Promise<KeytabLogin | null> {
  try {
    const { principal: name, usesKeytab, keytab } = loginOptionsOf(module);
    if (name === null) throw new KerberosError('it has no principal; add principal="name/host"');
    const principal = name === '*' ? null : principalOf(name, conf);
    const { defaultKeytabName } = conf;
    const path = keytab ?? (defaultKeytabName && pathOfFileName(defaultKeytabName));
    if (!usesKeytab || path === null) {
      throw new KerberosError('a server needs a keytab; write useKeyTab=true keyTab="<file>"');
    }
    const login = { principal, path, entries: await readKeytab(path, files) };
    checkKeys(login, conf);
    return login;
  } catch (error) {
    if (!(error instanceof KerberosError)) throw error;
    const text = `cannot use Kerberos in the section ${place.section}: ${error.message}`;
    findings.error('BAD_VALUE', { source: place.path, line: module.line }, JAAS_FILE, text);
    return null;
  }
}

function principalOf(name: string, { defaultRealm }: Krb5Conf): Principal {
  try {
    return parsePrincipal(name, defaultRealm);
  } catch (cause) {
    if (!(cause instanceof KerberosError)) throw cause;
    throw new KerberosError(`${cause.message}; write principal="name/host@REALM"`, { cause });
  }
}

async function readKeytab(path: string, { disk }: SaslFiles): Promise<readonly KeytabEntry[]> {
  const failure = (why: string, remedy: string): KerberosError =>
    new KerberosError(`cannot read the keytab ${path}: ${why}; ${remedy}`);
  const bytes = await readSmallFile(disk, path, MAX_KEYTAB_BYTES + 1).catch((error: Error) => {
    throw failure(error.message, 'make the file readable for the user of the server');
  });
  if (bytes === null) throw failure('it does not exist', 'put it there, or correct keyTab');
  try {
    return parseKeytab(bytes);
  } catch (error) {
    if (!(error instanceof KerberosError)) throw error;
    throw failure(error.message, 'export the keys again, and copy the file unchanged');
  }
}

function checkKeys({ principal, path, entries }: KeytabLogin, conf: Krb5Conf): void {
  const own = entries.filter(
    (it) => principal === null || isSameIgnoringCase(it.principal, principal),
  );
  const whose = principal === null ? '' : ` of ${showPrincipal(principal)}`;
  if (own.length === 0) {
    const others = entries.length === 0 ? '' : `, only keys of ${listPrincipals(entries)}`;
    const remedy = principal?.components.includes('_HOST')
      ? 'write the host name: _HOST is not replaced in a JAAS file'
      : 'correct the principal, or export its keys';
    throw new KerberosError(`the keytab ${path} has no key${whose}${others}; ${remedy}`);
  }
  const usable = own.filter(isUsable);
  const types = `the keys${whose} in ${path} have the encryption types ${listTypes(own)}`;
  if (usable.length === 0) {
    const remedy = 'enable AES for the principal, and export its keys again';
    throw new KerberosError(`${types}, and only AES is supported; ${remedy}`);
  }
  if (!usable.some(({ key }) => conf.permittedEnctypes.includes(key.type))) {
    throw new KerberosError(`${types}; add an AES type of them to permitted_enctypes in krb5.conf`);
  }
}
