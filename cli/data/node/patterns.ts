import { InvocationError } from '../../command/exit.ts';

/** Compiles a regular expression of the user. @throws InvocationError */
export function regularExpression(source: string, flags: string): RegExp {
  const classes = source.replace(/\[:(\w+):\]/g, (all, name) => POSIX_CLASSES.get(name) ?? all);
  try {
    return new RegExp(classes, flags);
  } catch (error) {
    const reason = (error as Error).message.replace(/^.*: /s, '').toLowerCase();
    throw new InvocationError(
      `the pattern ${source} is invalid: ${reason}; write \\ before a special character`,
    );
  }
}

/** Compiles a pattern of a shell, which matches a whole name. @throws InvocationError */
export function globPattern(glob: string, flags: string): RegExp {
  const source = glob.replace(/\*+|\[[!^]?[^\]]+\]|\\?./gsu, (part) => {
    if (part.startsWith('*')) return '.*';
    if (part === '?') return '.';
    if (part.startsWith('[') && part.length > 1) return part.replace(/^\[!/, '[^');
    return literalPattern(part.replace(/^\\(?=.)/s, ''));
  });
  return regularExpression(`^${source}$`, `su${flags}`);
}

/** Returns the source of a regular expression that matches exactly this text. */
export function literalPattern(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
}

/** JavaScript would read these classes of grep as lists of letters. */
const POSIX_CLASSES: ReadonlyMap<string, string> = new Map([
  ['alnum', 'a-zA-Z0-9'],
  ['alpha', 'a-zA-Z'],
  ['blank', ' \\t'],
  ['digit', '0-9'],
  ['lower', 'a-z'],
  ['space', '\\s'],
  ['upper', 'A-Z'],
  ['xdigit', '0-9a-fA-F'],
]);
