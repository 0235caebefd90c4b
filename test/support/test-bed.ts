/** What the imitations of other systems have in common. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import type { TestContext } from 'node:test';
import { type Program, type ProgramResult, runProgram } from './program.ts';

/** Runs the Node.js of another system in the root of the built clone. */
export type TestBed = (args: readonly string[]) => Promise<ProgramResult>;

/** The end of the first process of a PID namespace ends all others. */
const NAMESPACES = ['--net', '--pid', '--mount-proc', '--kill-child'];
/** Only turns a hang into a failure. */
const TIMEOUT_MS = 2_400_000;

export function canIsolate(): boolean {
  return spawnSync('unshare', [...NAMESPACES, 'ip', 'link']).status === 0;
}

/** Runs a shell script with its own processes and mounts, and only a loopback interface. */
export function runIsolated(
  script: string,
  { args, env, cwd }: Required<Pick<Program, 'args' | 'env' | 'cwd'>>,
): Promise<ProgramResult> {
  // With NODE_TEST_CONTEXT, Node's runner would take itself for a test. The variables of an npm
  // script have paths of this system.
  const ofNpm = Object.keys(process.env).filter((name) => /^npm_\w+$/.test(name));
  const whole = `unset NODE_TEST_CONTEXT INIT_CWD ${ofNpm.join(' ')}; ip link set lo up\n${script}`;
  const line = [...NAMESPACES, 'sh', '-ec', whole, 'sh', ...args];
  return runProgram({ command: 'unshare', args: line, env, cwd, timeoutMs: TIMEOUT_MS });
}

/** Runs the tests of development use, all that `npm test` runs, and the heavy unit tests. */
export async function testDevelopment(t: TestContext, node: TestBed): Promise<void> {
  const runs = {
    'server, commands and libraries': ['dist/test/run.js', 'test/system/e2e/development.test.ts'],
    'the tests of jute-ts': ['dist/test/run.js', 'jute'],
    'a short simulation': ['dist/test/sim/main.js', '--filter', 'ensemble', '--seeds', '5'],
    'the unit layer': ['dist/test/run.js', 'unit'],
  };
  for (const [name, args] of Object.entries(runs)) {
    await t.test(name, async (run) => {
      const { exitCode, stdout, stderr } = await node(args);
      assert.equal(exitCode, 0, stdout.replace(/^ *[✔▶].*\n/gm, '') + stderr);
      const counts = stdout.match(/(?<=^ℹ )(pass|skipped) \d+/gm);
      if (counts !== null) run.diagnostic(`inside: ${counts.slice(-2).join(', ')}`);
    });
  }
}
