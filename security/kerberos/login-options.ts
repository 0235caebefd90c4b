import type { LoginModule } from '../jaas-file.ts';

/** Login module of Kerberos, and its flag. */
export const KERBEROS_MODULE = 'com.sun.security.auth.module.Krb5LoginModule required';

/**
 * What a `Krb5LoginModule` of a JAAS file says. Its other options (`storeKey`, `doNotPrompt`,
 * `renewTGT`, `isInitiator`, `debug`) do not decide whose keys or tickets are used.
 */
export type LoginOptions = {
  /** As written: the realm can be missing, and `*` means every principal of the keytab. */
  readonly principal: string | null;
  readonly usesKeytab: boolean;
  /** Path of the keytab; null for the default one. */
  readonly keytab: string | null;
  readonly usesTicketCache: boolean;
  /** Name of the ticket cache; null for the default one. */
  readonly ticketCache: string | null;
};

/** Whether a module is the `Krb5LoginModule` of OpenJDK or of IBM's Java. */
export function isKerberosModule({ className }: LoginModule): boolean {
  return /Krb5LoginModule$/i.test(className);
}

/** Reads the options of a module for which `isKerberosModule` holds. */
export function loginOptionsOf({ className, options }: LoginModule): LoginOptions {
  const text = (key: string): string | null => options.get(key) || null;
  const isOn = (key: string): boolean => text(key)?.toLowerCase() === 'true';
  const principal = text('principal');
  // IBM's module has the files in the options that switch them on.
  const isIbm = className.startsWith('com.ibm.');
  const keytab = text(isIbm ? 'useKeytab' : 'keyTab');
  const ticketCache = text(isIbm ? 'useCcache' : 'ticketCache');
  return {
    principal,
    usesKeytab: isIbm ? keytab !== null || isOn('useDefaultKeytab') : isOn('useKeyTab'),
    keytab: keytab && pathOfFileName(keytab),
    usesTicketCache: isIbm
      ? ticketCache !== null || isOn('useDefaultCcache')
      : isOn('useTicketCache'),
    ticketCache,
  };
}

/** Returns the path in the name of a keytab or cache: `path`, `FILE:path`, or `file:///path`. */
export function pathOfFileName(name: string): string {
  return name.replace(/^(?:WR)?FILE:(?:\/\/(?=\/))?/i, '');
}
