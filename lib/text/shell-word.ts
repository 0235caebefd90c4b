/** Returns `text` as one word of a shell command. */
export function shellWord(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Returns a word of a shell command, with quotes only if it needs them. */
export function pastedWord(word: string): string {
  return /^[\w/.,:@=+-]+$/.test(word) ? word : shellWord(word);
}
