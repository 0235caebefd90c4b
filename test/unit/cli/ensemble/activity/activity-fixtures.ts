/** What the tests of `okapi top`, `okapi clients` and `okapi blame` share. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { OkapiClient } from '../../../../../client/okapi-client.ts';
import { CreateMode } from '../../../../../protocol/create-mode.ts';
import { int64ToHex } from '../../../../../protocol/int64.ts';
import { type CliResult, runInProcess } from '../../../../support/in-process-cli.ts';

export function sessionOf(client: OkapiClient): string {
  return `0x${int64ToHex(client.session!.id)}`;
}

/** Queues the clients as Curator does, with names whose order is the reverse of the queue. */
export async function queueUp(clients: readonly OkapiClient[]): Promise<void> {
  await clients[0]!.create('/lock');
  for (const [at, client] of clients.entries()) {
    await client.create(`/lock/_c_${9 - at}-lock-`, null, {
      mode: CreateMode.EPHEMERAL_SEQUENTIAL,
    });
  }
}

/** Reads a znode a hundred times a second, until the test ends. */
export function keepReading(t: TestContext, client: OkapiClient, znode: string): void {
  const timer = setInterval(() => void client.exists(znode).catch(() => null), 10);
  t.after(() => clearInterval(timer));
}

/** Runs a command in this process, and requires the exit code 0. */
export async function ask(...line: readonly string[]): Promise<CliResult> {
  const result = await runInProcess(line);
  assert.equal(result.exitCode, 0, result.out + result.err);
  return result;
}
