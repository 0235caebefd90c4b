import { spawn } from 'node:child_process';

export type RunOptions = {
  readonly input?: string;
  readonly cwd?: string;
  /** Kills the program. */
  readonly signal?: AbortSignal;
};

/** Resolves with the output of a program. If it fails, rejects with all that it has printed. */
export function runProgram(command: readonly string[], options: RunOptions = {}): Promise<string> {
  const { input = '', ...rest } = options;
  return new Promise((resolve, reject) => {
    const child = spawn(command[0]!, command.slice(1), { ...rest, killSignal: 'SIGKILL' });
    const output: Buffer[] = [];
    const errors: Buffer[] = [];
    child.stdout.on('data', (bytes) => output.push(bytes));
    child.stderr.on('data', (bytes) => errors.push(bytes));
    child.stdin.on('error', (error) => errors.push(Buffer.from(`${error.message}\n`)));
    // An aborted program is awaited, so that the caller can remove its files.
    child.on('error', (error) => options.signal?.aborted || reject(error));
    child.on('close', (code, signal) => {
      if (options.signal?.aborted) return reject(options.signal.reason);
      if (code === 0) return resolve(Buffer.concat(output).toString());
      const printed = Buffer.concat([...output, ...errors]).toString();
      const what = command.join(' ').slice(0, 300);
      reject(
        new Error(`${what}: ${signal ?? `exit code ${code}`}\n${printed.slice(-6000).trim()}`),
      );
    });
    if (input === '') child.stdin.end();
    else child.stdin.end(input);
  });
}

/** Returns the command that runs a script of bash up to its first error. */
export function bash(script: string): readonly string[] {
  return ['bash', '-euo', 'pipefail', '-c', script];
}

/** Tag for a piece of a shell script. Each value becomes one word, and a list several. */
export function sh(
  texts: TemplateStringsArray,
  ...values: readonly (string | readonly string[])[]
): string {
  const quote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
  return String.raw(texts, ...values.map((value) => [value].flat().map(quote).join(' ')));
}
