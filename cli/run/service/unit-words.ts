/**
 * Returns a command line as systemd reads it. It starts no program whose path has quotes or
 * backslashes, but others can.
 */
export function unitCommand([program = '', ...args]: readonly string[]): string {
  const isSafe = !/["'\\]/.test(program);
  const words = args.map((arg) => unitWord(arg).replaceAll('$', '$$$$'));
  // Variables are not replaced in the first word.
  return isSafe
    ? [unitWord(program), ...words].join(' ')
    : ['/usr/bin/env', unitWord(program).replaceAll('$', '$$$$'), ...words].join(' ');
}

/** Quotes a word of a list (systemd.syntax). */
export function unitWord(word: string): string {
  const escaped = withoutSpecifiers(word).replace(/["\\]/g, '\\$&');
  return /[\s"'\\;]/.test(word) ? `"${escaped}"` : escaped;
}

export function withoutSpecifiers(text: string): string {
  return text.replaceAll('%', '%%');
}
