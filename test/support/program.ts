import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import type { TestContext } from 'node:test';

/** A client program that a test runs until it exits. */
export type Program = {
  readonly command: string;
  readonly args: readonly string[];
  /** Additional environment variables. */
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** Text for stdin, which is then closed. Empty by default. */
  readonly input?: string;
  /** Time limit in ms, after which the program is killed. */
  readonly timeoutMs: number;
};

export type ProgramResult = {
  /** Null if a signal ended the program, for example after the time limit. */
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

/** Runs a program until it exits. Rejects only if it cannot be started. */
export function runProgram(program: Program): Promise<ProgramResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(program.command, program.args, {
      cwd: program.cwd,
      env: { ...process.env, ...program.env },
      stdio: ['pipe', 'pipe', 'pipe'],
      timeout: program.timeoutMs,
      killSignal: 'SIGKILL',
    });
    const endNow = (): void => {
      child.kill('SIGKILL');
    };
    process.once('exit', endNow);
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text;
    });
    child.on('error', reject);
    // The event is 'close' and not 'exit', because all output has been read then.
    child.on('close', (exitCode) => {
      process.off('exit', endNow);
      resolve({ exitCode, stdout, stderr });
    });
    // The exit code of a program decides, not the broken pipe if it exits before it has read all
    // its input.
    child.stdin.on('error', () => undefined);
    child.stdin.end(program.input ?? '');
  });
}

/**
 * Runs a client program that reports every check as `ok - name` or `not ok - name: why`, and
 * creates a subtest for each. The program must report at least one check and must not be killed,
 * and its exit code must match its output.
 */
export async function runChecks(t: TestContext, program: Program): Promise<void> {
  const result = await runProgram(program);
  const lines = [...result.stdout.matchAll(/^(not )?ok - ([^:\n]+)(?:: (.*))?$/gm)];
  for (const [, not, name = '', why] of lines) {
    await t.test(name, () => {
      assert.equal(not, undefined, why);
    });
  }
  const failed = lines.some(([, not]) => not !== undefined);
  assert.ok(
    lines.length > 0 && (result.exitCode === 0) === !failed,
    `${program.command} ended with ${result.exitCode ?? 'a signal'} after ${lines.length} checks\n` +
      `${result.stdout.slice(-4000)}\n${result.stderr.slice(-4000)}`,
  );
  // The report names this file for the subtests. This failure makes it name the test's own, too.
  assert.ok(!failed, `checks of ${program.command} have failed`);
}

/**
 * Returns the `skip` of a test that needs `present`. With CI=true it is always false, so that no
 * test is skipped unnoticed.
 */
export function skipUnless(present: boolean, reason: string): string | false {
  const { CI } = process.env;
  return present || CI === 'true' ? false : reason;
}
