import { onceSignal } from '../../../lib/io/once-signal.ts';
import type { Progress } from '../../../storage/ports.ts';
import { SYSTEM_TIME } from '../../output/io/system-time.ts';
import type { Output } from '../../output/output.ts';
import type { Environment } from '../environment.ts';

/** Returns the environment of this process. Its functions load their modules at the first call. */
export function systemEnvironment(out: Output, progress: Progress): Environment {
  const { stdout, env } = process;
  return {
    out,
    progress,
    style: {
      // A terminal whose size was never set has 0 columns.
      get width() {
        return stdout.columns || 80;
      },
      isTerminal: stdout.isTTY === true,
      // https://no-color.org
      hasColor: stdout.isTTY === true && (env['NO_COLOR'] ?? '') === '' && env['TERM'] !== 'dumb',
    },
    time: SYSTEM_TIME,
    pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    environmentVariable: (name) => env[name],
    readInput: async () => (await import('node:stream/consumers')).buffer(process.stdin),
    canAsk,
    confirm: (question) => {
      progress.end();
      out.flush();
      return confirm(question);
    },
    askPassword: async (prompt) => (await import('./ask-password.ts')).askPassword(prompt),
    stopSignal,
    readText,
    writeNewFile,
    exists: (path) => process.getBuiltinModule('node:fs').existsSync(path),
  };
}

function canAsk(): boolean {
  return process.stdin.isTTY === true && process.stderr.isTTY === true;
}

async function confirm(question: string): Promise<boolean> {
  if (!canAsk()) return false;
  const { createInterface } = await import('node:readline');
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C and Ctrl-D close the interface without an answer.
  const answer = await new Promise<string | null>((resolve) => {
    terminal.once('close', () => resolve(null));
    terminal.question(`${question} [yes/no] `, resolve);
  });
  terminal.close();
  if (answer === null) process.stderr.write('\n');
  return /^y(es)?$/i.test(answer?.trim() ?? '');
}

function stopSignal(): AbortSignal {
  const stop = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) onceSignal(signal, () => stop.abort());
  return stop.signal;
}

async function readText(file: string): Promise<string | null> {
  const { readTextFile } = await import('../../../server/io/text-file.ts');
  return readTextFile(file);
}

async function writeNewFile(file: string, text: string): Promise<void> {
  const { mkdir, writeFile } = await import('node:fs/promises');
  const { dirname } = await import('node:path');
  const { hasSecret } = await import('../../../config/given-settings.ts');
  const { PARENT_MODE } = await import('../../../storage/io/file-access.ts');
  await mkdir(dirname(file), { recursive: true, mode: PARENT_MODE });
  await writeFile(file, text, { flag: 'wx', mode: hasSecret(text) ? 0o600 : 0o644 });
}
