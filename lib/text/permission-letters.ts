/** The permissions of an ACL entry, in the order in which zkCli writes their letters. */
export const PERMISSIONS = [
  { bit: 4, letter: 'c', word: 'create' },
  { bit: 8, letter: 'd', word: 'delete' },
  { bit: 1, letter: 'r', word: 'read' },
  { bit: 2, letter: 'w', word: 'write' },
  { bit: 16, letter: 'a', word: 'admin' },
] as const;

/** Returns the letters of permission bits, as in `cdrwa`. Other bits are ignored. */
export function toLetters(perms: number): string {
  return PERMISSIONS.map(({ bit, letter }) => (perms & bit ? letter : '')).join('');
}

/** Returns the bits of the letters of `cdrwa` in a text. Other characters are ignored. */
export function fromLetters(letters: string): number {
  return PERMISSIONS.reduce(
    (sum, { bit, letter }) => sum | (letters.includes(letter) ? bit : 0),
    0,
  );
}
