/** The browser's storage. Where its settings forbid that, values last until a reload. */

type Store = 'localStorage' | 'sessionStorage';

export function readStored(store: Store, key: string): string | undefined {
  try {
    return window[store].getItem(key) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Stores a value, or removes it. */
export function writeStored(store: Store, key: string, value: string | undefined): void {
  try {
    if (value === undefined) window[store].removeItem(key);
    else window[store].setItem(key, value);
  } catch {
    // The value then lasts until a reload.
  }
}
