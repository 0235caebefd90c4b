/**
 * Returns a command line as systemd reads it. It starts no program whose path has quotes or
 * backslashes, but others can.
 */
export function unitCommand([program = '', ...args]: readonly string[]): string {
  const words = /["'\\]/.test(program) ? ['/usr/bin/env', program, ...args] : [program, ...args];
  const [first, ...rest] = words.map(unitWord);
  // Variables are not replaced in the first word.
  return [first, ...rest.map((word) => word.replaceAll('$', '$$$$'))].join(' ');
}

/** Quotes a word of a list (systemd.syntax). */
export function unitWord(word: string): string {
  const escaped = withoutSpecifiers(word).replace(/["\\]/g, '\\$&');
  return /[\s"'\\;]/.test(word) ? `"${escaped}"` : escaped;
}

export function withoutSpecifiers(text: string): string {
  return text.replaceAll('%', '%%');
}
