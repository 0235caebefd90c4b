/** Runs of `okapi lock` as a process. */

import assert from 'node:assert/strict';
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { TestContext } from 'node:test';
import type { OkapiClient } from '../../client/index.ts';
import { Lock } from '../../client/recipes/index.ts';
import { OKAPI_MAIN } from './okapi-server.ts';
import { TcpProxy } from './tcp-proxy.ts';
import type { TestServer } from './test-server.ts';
import { until } from './until.ts';

/** Survives SIGTERM, as do a child and an orphan in another session. Prints the three ids. */
export const STUBBORN: string = `trap '' TERM; sleep 60 & child=$!
  orphan=$(setsid sleep 60 >/dev/null 2>&1 & echo $!)
  trap 'echo term' TERM; echo "pids $$ $child $orphan"; while kill -0 $child; do wait; done`;

export function isRunning(pid: number): boolean {
  try {
    return !/\) [ZX] /.test(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  } catch {
    return false;
  }
}

export type Started = {
  readonly child: ChildProcessWithoutNullStreams;
  readonly ended: Promise<{ code: number | null; out: string; errors: string }>;
  /** Waits for a match in standard output. */
  printed(pattern: RegExp): Promise<RegExpExecArray>;
  /** Waits for a match in standard error. */
  reported(pattern: RegExp): Promise<void>;
  /** Waits for the ids that `STUBBORN` prints. */
  pids(): Promise<number[]>;
};

/** Starts a process, which ends with the test. */
export function start(t: TestContext, program: string, args: readonly string[]): Started {
  const child = spawn(program, args, { env: { ...process.env, SHELL: '/bin/sh' } });
  t.after(() => child.kill('SIGKILL'));
  const output = { out: '', errors: '' };
  child.stdout.on('data', (chunk) => (output.out += chunk));
  child.stderr.on('data', (chunk) => (output.errors += chunk));
  const ended = once(child, 'close').then(([code]) => ({ code, ...output }));
  const printed = async (pattern: RegExp): Promise<RegExpExecArray> => {
    while (!pattern.test(output.out)) {
      const more = once(child.stdout, 'data').then(() => null);
      assert.equal(await Promise.race([more, ended]), null, output.errors);
    }
    return pattern.exec(output.out)!;
  };
  const pids = async () => (await printed(/pids (\d+) (\d+) (\d+)\s/)).slice(1).map(Number);
  const reported = (pattern: RegExp): Promise<void> =>
    until(() => {
      if (pattern.test(output.errors)) return true;
      assert.equal(child.exitCode, null, output.errors);
      return false;
    });
  return { child, ended, printed, reported, pids };
}

export const SKIP_LOCK: string | false = process.platform !== 'linux' && 'the test reads /proc';

export function startLock(t: TestContext, port: number, args: readonly string[]): Started {
  return start(t, process.execPath, [OKAPI_MAIN, 'lock', '-s', `127.0.0.1:${port}`, ...args]);
}

/** Checks that a cut connection ends all processes before `client` has the lock. */
export async function assertCutEndsAll(
  t: TestContext,
  server: TestServer,
  client: OkapiClient,
): Promise<void> {
  const proxy = await TcpProxy.start(server);
  t.after(() => proxy.stop());
  const run = startLock(t, proxy.port, [
    '/cut',
    '--session-timeout',
    '4',
    '--',
    'sh',
    '-c',
    STUBBORN,
  ]);
  const pids = await run.pids();
  assert.deepEqual(pids.filter(isRunning), pids);
  proxy.stall();
  await new Lock(client, '/cut').acquire();
  assert.deepEqual(pids.filter(isRunning), []);
  await proxy.stop();
  const { code, out, errors } = await run.ended;
  assert.equal(code, 75);
  assert.match(out, /term/);
  assert.match(errors, /\/cut is lost: the ensemble/);
}
