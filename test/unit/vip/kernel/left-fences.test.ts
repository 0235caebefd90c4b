import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandShell } from '../../../../vip/kernel/command-shell.ts';
import { removeLeftFences } from '../../../../vip/kernel/left-fences.ts';

/** Returns a shell that records its lines, and gives the same reply to each. */
function recording(reply: string): CommandShell & { readonly lines: string[] } {
  const lines: string[] = [];
  return {
    lines,
    run: (line, onReply) => {
      lines.push(line);
      onReply(reply);
    },
  };
}

const nothing = () => ({ table: null, units: [] });

test('removeLeftFences does not list all tables in the process that renews fences', async () => {
  const nft = recording('');
  const lister = recording('table inet blocklist\ntable inet okapi-vip-OLD\n');
  const locks = { take: async () => null, release: () => {} };
  const { removed } = await removeLeftFences(nothing, 'at the start', {
    nft,
    lister,
    ip: recording(''),
    locks,
  });
  assert.deepEqual(removed, [{ name: 'okapi-vip-OLD', families: ['inet'] }]);
  assert.deepEqual(lister.lines, ['list tables']);
  assert.deepEqual(nft.lines, ['list table inet okapi-vip-OLD', 'delete table inet okapi-vip-OLD']);
});

test('removeLeftFences keeps a fence whose addresses cannot be listed', async () => {
  const nft = recording('Error: Could not process rule: No buffer space available');
  const lister = recording('table inet okapi-vip-OLD\n');
  const locks = { take: async () => null, release: () => {} };
  await removeLeftFences(nothing, 'at the start', { nft, lister, ip: recording(''), locks });
  assert.deepEqual(nft.lines, ['list table inet okapi-vip-OLD']);
});
