import { REVOCATION_KEYS, type SettingValues } from '../../../config/shared-settings.ts';
import { summarizeLists } from '../../../security/tls/revocation-list.ts';
import type { TlsContext, TlsUse } from '../../../security/tls/tls-settings.ts';

/** What the files with revocation lists of this server revoke, as the members compare it. */
export class Revocations {
  #values: SettingValues = {};
  #onChange: (() => void) | null = null;

  /** By the key that names the file; empty for ports with TLS and without a file. */
  get values(): SettingValues {
    return this.#values;
  }

  /** Sets the function that is called after each change of `values`. */
  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  /** Notes the context with which connections are checked from now on. */
  set(use: TlsUse, { revocation }: Pick<TlsContext, 'revocation'>): void {
    // The AdminServer has the files of the members.
    const key = REVOCATION_KEYS[use === 'admin' ? 'quorum' : use];
    const lists = revocation?.lists ?? [];
    const value = lists.length === 0 ? '' : summarizeLists(lists);
    if (value === this.#values[key]) return;
    this.#values = { ...this.#values, [key]: value };
    this.#onChange?.();
  }
}
