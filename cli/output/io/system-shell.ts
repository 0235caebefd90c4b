import { POSIX_SHELL, POWERSHELL, type ShellSyntax } from '../shell-syntax.ts';

/** The syntax of the usual shell of this system. */
export const SYSTEM_SHELL: ShellSyntax = process.platform === 'win32' ? POWERSHELL : POSIX_SHELL;
