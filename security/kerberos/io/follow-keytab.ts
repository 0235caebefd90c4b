import { FollowedFile } from '../../../lib/io/followed-file.ts';
import { KerberosError } from '../kerberos-error.ts';
import { type KeytabEntry, MAX_KEYTAB_BYTES, parseKeytab, usableKeys } from '../keytab.ts';
import { type Principal, showPrincipal } from '../principal.ts';
import type { KeytabSource } from '../service-keys.ts';

export type FollowKeytabOptions = {
  readonly path: string;
  /** The entries as they were read at the start. */
  readonly entries: readonly KeytabEntry[];
  /** A content without an AES key of this principal is not used; null for any principal. */
  readonly principal: Principal | null;
};

type KeytabLog = Record<'info' | 'warn', (fields: object, message: string) => void>;

/** Returns a source of the keys that a keytab has at each use. `stop` ends its polling. */
export function followKeytab(
  { path, entries, principal }: FollowKeytabOptions,
  log: KeytabLog,
): KeytabSource & { readonly stop: () => void } {
  const ownKeys = (all: readonly KeytabEntry[]): readonly KeytabEntry[] =>
    principal === null ? all : usableKeys(all, principal);
  const file = new FollowedFile<readonly KeytabEntry[]>({
    path,
    initial: entries,
    maxBytes: MAX_KEYTAB_BYTES,
    parse: (bytes) => {
      const parsed = parseKeytab(bytes);
      if (ownKeys(parsed).length > 0) return parsed;
      const whose = principal === null ? '' : ` of ${showPrincipal(principal)}`;
      throw new KerberosError(`the file has no AES key${whose}`);
    },
    onRead: (read, previous) => {
      if (areSameKeys(ownKeys(read), ownKeys(previous))) return;
      const versions = [...new Set(ownKeys(read).map(({ kvno }) => kvno))];
      log.info({ file: path, versions }, 'reloaded the keytab');
    },
    onProblem: (reason) =>
      log.warn(
        { file: path, reason },
        'cannot reload the keytab; the previous keys stay in use; replace the file',
      ),
  });
  return { path, entries: () => file.current(), stop: file.poll() };
}

function areSameKeys(a: readonly KeytabEntry[], b: readonly KeytabEntry[]): boolean {
  return (
    a.length === b.length && a.every(({ key }, index) => key.bytes.equals(b[index]!.key.bytes))
  );
}
