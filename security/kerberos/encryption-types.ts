/** Parameters of one of the AES types of RFC 3962 (SHA-1) and RFC 8009 (SHA-2). */
export type EncryptionType = {
  /** Number in messages and keytabs. */
  readonly id: number;
  /** Name that `klist -e` shows. */
  readonly name: string;
  readonly keyBytes: number;
  readonly hash: 'sha1' | 'sha256' | 'sha384';
  /** Length of the truncated HMAC, in ciphertexts and as a checksum. */
  readonly checksumBytes: number;
  /** Number of the checksum type that belongs to keys of this type. */
  readonly checksumType: number;
};

/** The supported types, in the order in which MIT Kerberos prefers them. */
export const ENCRYPTION_TYPES: readonly EncryptionType[] = (
  [
    [18, 'aes256-cts-hmac-sha1-96', 32, 'sha1', 12, 16],
    [17, 'aes128-cts-hmac-sha1-96', 16, 'sha1', 12, 15],
    [20, 'aes256-cts-hmac-sha384-192', 32, 'sha384', 24, 20],
    [19, 'aes128-cts-hmac-sha256-128', 16, 'sha256', 16, 19],
  ] as const
).map(([id, name, keyBytes, hash, checksumBytes, checksumType]) => {
  return { id, name, keyBytes, hash, checksumBytes, checksumType };
});

/** Types that occur in keytabs and tickets, and are not supported. */
const OTHER_NAMES: ReadonlyMap<number, string> = new Map([
  [1, 'des-cbc-crc'],
  [3, 'des-cbc-md5'],
  [16, 'des3-cbc-sha1'],
  [23, 'arcfour-hmac (RC4)'],
  [24, 'arcfour-hmac-exp (RC4)'],
  [25, 'camellia128-cts-cmac'],
  [26, 'camellia256-cts-cmac'],
]);

/** Returns the supported type with this number, or undefined. */
export function findEncryptionType(id: number): EncryptionType | undefined {
  return ENCRYPTION_TYPES.find((type) => type.id === id);
}

/** Returns the name of any type, for messages. */
export function encryptionTypeName(id: number): string {
  return findEncryptionType(id)?.name ?? OTHER_NAMES.get(id) ?? `encryption type ${id}`;
}
