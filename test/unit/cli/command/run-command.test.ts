import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Context, Target } from '../../../../cli/command/context.ts';
import { CommandError, InvocationError } from '../../../../cli/command/exit.ts';
import { runCommand } from '../../../../cli/command/run-command.ts';
import { OutputClosedError } from '../../../../cli/output/output.ts';
import { ConnectStringError } from '../../../../client/connect-string.ts';
import { toNodeStat } from '../../../../client/node-stat.ts';
import { contextOf, KeptOutput, parseOkapi } from '../../../support/tool-run.ts';
import { MemoryTree } from '../../subtree/memory-tree.ts';

async function run(line: readonly string[], changed: Partial<Context> = {}) {
  const { command, args } = await parseOkapi(line);
  const out = new KeptOutput();
  const exitCode = await runCommand(command, args, { ...contextOf(out), ...changed });
  return { exitCode, printed: [...out.lines, ...out.errors].join('\n') };
}

test('runCommand turns each kind of error into its message and exit code', async () => {
  const cases: readonly [error: Error, exitCode: number, printed: RegExp][] = [
    [new InvocationError('wrong'), 2, /^okapi get: wrong$/],
    [new ConnectStringError('zk1:x', 'wrong'), 2, /^okapi get: .*wrong[^\n]*$/],
    [new CommandError('failed'), 1, /^okapi get: failed$/],
    [Object.assign(new Error(), { code: 'ENOENT', path: '/x' }), 1, /^okapi get: \/x: no such/],
    [new TypeError('bug'), 1, /please report it: TypeError: bug\n +at /],
    [new OutputClosedError(), 0, /^$/],
  ];
  for (const [error, exitCode, printed] of cases) {
    const result = await run(['get', '/a'], { openTarget: () => Promise.reject(error) });
    assert.equal(result.exitCode, exitCode, error.name);
    assert.match(result.printed, printed);
  }
});

test('commands run at the same time in one process, on the session of their context', async () => {
  const stat = toNodeStat(new MemoryTree().statOf('/'));
  const session = { getData: async (path: string) => ({ data: Buffer.from(`of ${path}`), stat }) };
  const target = { connect: async () => session } as unknown as Target;
  const paths = ['/a', '/b', '/c'];
  const results = await Promise.all(
    paths.map((path) => run(['get', '--server', 'x', path], { openTarget: async () => target })),
  );
  assert.deepEqual(
    results,
    paths.map((path) => ({ exitCode: 0, printed: `of ${path}` })),
  );
});
