/**
 * Prints a line on standard error. Errors of standard error, as on a full disk, are ignored and do
 * not change the exit code.
 */
export function printError(text: string): void {
  process.stderr.off('error', ignore).on('error', ignore);
  process.stderr.write(`${text}\n`);
}

function ignore(): void {}
