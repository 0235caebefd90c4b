import { pastedWord } from '../../lib/text/shell-word.ts';

/** Writes commands that users paste into a shell of this machine. */
export type ShellSyntax = {
  /** Where the commands are pasted, as in `terminal`. */
  readonly window: string;
  set(variable: string, value: string): string;
  unset(variables: readonly string[]): string;
  /** Defines the command `okapi` as a program with its first arguments. */
  defineOkapi(program: readonly string[]): string;
  kill(pid: number): string;
  startServer(configFile: string): string;
};

export const POSIX_SHELL: ShellSyntax = {
  window: 'terminal',
  set: (variable, value) => `export ${variable}=${pastedWord(value)}`,
  unset: (variables) => `unset ${variables.join(' ')}`,
  defineOkapi: (program) => `okapi() { ${program.map(pastedWord).join(' ')} "$@"; }`,
  kill: (pid) => `kill -9 ${pid}`,
  startServer: (configFile) => `okapi start ${pastedWord(configFile)}`,
};

export const POWERSHELL: ShellSyntax = {
  window: 'PowerShell window',
  set: (variable, value) => `$env:${variable} = ${quoted(value)}`,
  unset: (variables) => `Remove-Item ${variables.map((name) => `env:${name}`).join(', ')}`,
  defineOkapi: (program) => `function okapi { & ${program.map(quoted).join(' ')} @args }`,
  kill: (pid) => `Stop-Process ${pid}`,
  // `okapi start` is not available on Windows.
  startServer: (configFile) => `okapi server ${quoted(configFile)}  # in a window of its own`,
};

/** PowerShell also ends a string at a typographic quote. */
function quoted(text: string): string {
  return `'${text.replace(/['\u2018-\u201b]/g, '$&$&')}'`;
}
