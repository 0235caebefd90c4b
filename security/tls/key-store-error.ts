export type KeyStoreErrorCode =
  /** The password is wrong; or the file is damaged, if nothing in it is encrypted. */
  | 'WRONG_PASSWORD'
  /** The file is incomplete, or its bytes have changed. */
  | 'DAMAGED'
  /** The format or an algorithm is not supported. */
  | 'UNSUPPORTED'
  /** The file contains no private key, no certificate for it, or no trusted certificate. */
  | 'INCOMPLETE'
  /** The file cannot be opened. */
  | 'UNREADABLE'
  /** The content is valid, but TLS cannot use it. */
  | 'UNUSABLE';

/**
 * A key store or trust store cannot be used. The message contains the file, the reason and the
 * remedy, but never a password.
 */
export class KeyStoreError extends Error {
  override readonly name: string = 'KeyStoreError';
  readonly code: KeyStoreErrorCode;
  readonly reason: string;
  readonly remedy: string;

  /** @param what the file, as the message names it */
  constructor(code: KeyStoreErrorCode, reason: string, remedy: string, what = 'a key store') {
    super(`cannot read ${what}: ${reason}; ${remedy}`);
    this.code = code;
    this.reason = reason;
    this.remedy = remedy;
  }

  /** Returns the same error with the name of the file. */
  in(what: string): KeyStoreError {
    return new KeyStoreError(this.code, this.reason, this.remedy, what);
  }
}

export function wrongPassword(reason = 'the password is wrong'): KeyStoreError {
  return new KeyStoreError('WRONG_PASSWORD', reason, 'correct the password in the configuration');
}

export function damaged(reason: string): KeyStoreError {
  return new KeyStoreError('DAMAGED', reason, 'create the file again, or use a copy of it');
}

/** Reports a format or an algorithm that is not supported. */
export function unsupported(what: string): KeyStoreError {
  const remedy = 'convert the file to PKCS12 with keytool -importkeystore or with openssl';
  return new KeyStoreError('UNSUPPORTED', `${what} is not supported`, remedy);
}
