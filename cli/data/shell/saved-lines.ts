/** Words of a line that has, or may have, a password. */
const SECRET =
  /auth\b|digest|sasl|passw|pwd\s*["']?[=:]|secret|token|credential|key\s*["']?[=:]|:\/\/[^/\s]*:[^/\s]*@/i;

/**
 * Returns whether a line may be saved in the history file. A line is not saved if it begins with a
 * blank, mentions a secret, or names no command: it can be a password that was typed too early.
 */
export function maySave(line: string, isCommand: (name: string) => boolean): boolean {
  return isCommand(line.split(/\s/)[0]!) && !SECRET.test(line) && !/\p{Cc}/u.test(line);
}
