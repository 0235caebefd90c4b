import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FenceCommands } from '../../../../vip/kernel/fence-commands.ts';
import { KernelFence } from '../../../../vip/kernel/kernel-fence.ts';

const COMMANDS = new FenceCommands('A', [{ ip: '192.0.2.100', family: 4, device: 'eth0' }]);
const REFUSAL = 'Error: Could not process rule: No such file or directory\n';

/** Returns a prepared fence, its lines without a reply, and a function that refuses the first. */
function preparedFence() {
  const waiting: { line: string; onReply: (reply: string) => void }[] = [];
  const fence = new KernelFence(
    COMMANDS,
    {
      clock: { monotonicMs: () => 0, setTimer: () => ({ cancel: () => {} }) },
      nft: { run: (line, onReply) => void waiting.push({ line, onReply }) },
      watchRules: () => () => {},
    },
    { onRepaired: () => {}, onRefused: () => {} },
  );
  fence.prepare(() => {});
  while (waiting.length > 0) waiting.shift()!.onReply('');
  return {
    fence,
    lines: () => waiting.map(({ line }) => line),
    refuse: () => waiting.shift()!.onReply(REFUSAL),
  };
}

test('after a refused refresh, the fence is inspected and not installed again', () => {
  const { fence, lines, refuse } = preparedFence();
  const results: boolean[] = [];
  fence.refresh(1, 2000, (isDone) => results.push(isDone));
  refuse();
  assert.deepEqual(results, [false]);
  assert.deepEqual(
    lines(),
    COMMANDS.tables(true).map((table) => `list table ${table}`),
  );
});

test('after a refused permit, the fence is installed again', () => {
  const { fence, lines, refuse } = preparedFence();
  fence.permit(1, () => {});
  refuse();
  assert.deepEqual(lines(), [COMMANDS.install('keep'), COMMANDS.installEgress('keep')]);
});
