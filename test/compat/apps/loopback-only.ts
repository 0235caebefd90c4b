/**
 * Moves a test file into a network namespace that has only a loopback interface. What it starts
 * there cannot reach another machine, or be reached from one, whatever its defaults are.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { skipUnless } from '../../support/program.ts';

/** Holds the name of the namespace that the test file has left. */
const OUTER_NAMESPACE = 'OKAPI_OUTER_NAMESPACE';

/**
 * Runs this test file again in a new namespace, and exits with its result. So it must be called
 * before the first test is declared. It returns only in the new namespace, or if there can be none,
 * with the `skip` option of the tests.
 */
export function enterLoopbackOnly(): string | false {
  if (process.env[OUTER_NAMESPACE] !== undefined) return false;
  if (spawnSync('unshare', unshareArguments(['true'])).status !== 0) {
    return skipUnless(false, 'needs Linux with `unshare` and `ip`, and root or user namespaces');
  }
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const { status } = spawnSync('unshare', unshareArguments(command), {
    stdio: 'inherit',
    env: { ...process.env, [OUTER_NAMESPACE]: namespaceOf(process.pid) },
  });
  return process.exit(status ?? 1);
}

/** Asserts that this process is in a namespace of {@link enterLoopbackOnly}, and `pids` with it. */
export function assertLoopbackOnly(pids: readonly number[] = []): void {
  const outer = process.env[OUTER_NAMESPACE];
  assert(
    outer !== undefined,
    'the test has no network namespace: it needs `unshare` and `ip`, and root or user namespaces',
  );
  const own = namespaceOf(process.pid);
  assert.notEqual(own, outer);
  assert.deepEqual(Object.keys(networkInterfaces()), ['lo']);
  for (const pid of pids) assert.equal(namespaceOf(pid), own, `namespace of process ${pid}`);
}

function unshareArguments(command: readonly string[]): string[] {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
  const script = 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"';
  return [...user, '--net', 'sh', '-c', script, 'sh', ...command];
}

function namespaceOf(pid: number): string {
  return readlinkSync(`/proc/${pid}/ns/net`);
}
