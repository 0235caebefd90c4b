import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { REPOSITORY } from '../../support/repository.ts';
import { SAMPLES_VARIABLE } from '../samples.ts';
import { parseSamples, type Samples } from './results.ts';

/** Time in which a benchmark can clean up after SIGTERM. */
const GRACE_MS = 5000;

/**
 * Runs a benchmark in a process group and a directory of its own. Nothing of it remains
 * afterwards, so that it cannot disturb the next one.
 *
 * @param command as after `npm run bench --`: the name, and its arguments
 */
export async function runSection(
  command: readonly string[],
  { directory, limitMs }: { readonly directory: string; readonly limitMs: number },
): Promise<Samples> {
  const home = mkdtempSync(path.join(directory, 'okapi-all-'));
  const file = path.join(home, 'samples');
  writeFileSync(file, '');
  // With that variable, Node.js parses all certificates of the system at each start.
  const { NODE_EXTRA_CA_CERTS: _, ...inherited } = process.env;
  const child = spawn(process.execPath, ['dist/test/bench/main.js', ...command], {
    cwd: REPOSITORY,
    env: { ...inherited, TMPDIR: home, [SAMPLES_VARIABLE]: file },
    stdio: ['ignore', 'inherit', 'inherit'],
    detached: true,
  });
  const signalAll = (signal: NodeJS.Signals): void => {
    try {
      process.kill(-child.pid!, signal);
    } catch {
      // All have ended.
    }
  };
  const cleanUp = (): void => {
    signalAll('SIGKILL');
    rmSync(home, { recursive: true, force: true, maxRetries: 10 });
  };
  process.on('exit', cleanUp);
  let isLate = false;
  const timers = [
    setTimeout(() => {
      isLate = true;
      signalAll('SIGTERM');
    }, limitMs),
    setTimeout(() => signalAll('SIGKILL'), limitMs + GRACE_MS),
  ];
  try {
    const [code, signal] = await once(child, 'exit');
    if (isLate) throw new Error(`it did not end within ${limitMs / 1000} s`);
    if (code !== 0) throw new Error(`it ended with ${code ?? signal}`);
    return parseSamples(readFileSync(file, 'utf8'));
  } finally {
    for (const timer of timers) clearTimeout(timer);
    process.off('exit', cleanUp);
    cleanUp();
  }
}
