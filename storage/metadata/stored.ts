/** The state of one kind of metadata on disk. */
export type Stored<Value> =
  | { readonly kind: 'absent' }
  | { readonly kind: 'valid'; readonly value: Value }
  /** Corrupt, lost by the disk, or of a later format. Without an error, it reads as absent. */
  | { readonly kind: 'invalid'; readonly error: Error | null }
  /** The disk has reported an error, such as EACCES, so the content may be intact. */
  | { readonly kind: 'unreadable'; readonly error: Error };

/** Returns the state of a file that a server can do without. `value` is null if it is invalid. */
export function optional<Value>(value: Value | null): Stored<Value> {
  return value === null ? { kind: 'invalid', error: null } : { kind: 'valid', value };
}

/** Returns the value; null in any other state. */
export function validValue<Value>(stored: Stored<Value>): Value | null {
  return stored.kind === 'valid' ? stored.value : null;
}

/**
 * Returns the value; null if it is absent, or invalid without an error.
 *
 * @throws the error of an invalid or unreadable file
 */
export function storedValue<Value>(stored: Stored<Value>): Value | null {
  if (stored.kind === 'valid') return stored.value;
  if (stored.kind === 'absent' || stored.error === null) return null;
  throw stored.error;
}
