import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FenceCommands } from '../../../../vip/kernel/fence-commands.ts';
import { refusalIn } from '../../../../vip/kernel/fence-refusal.ts';

const LINE = new FenceCommands('A', {
  addresses: [{ ip: '2001:db8::1', family: 6, device: 'eth0' }],
  kinds: ['6'],
  gates: [],
  announces: { 4: false, 6: true },
}).install('inet', { emptied: [], placed: [] });

/** Returns the reply of `nft` if the kernel forbids the part of `LINE` that begins with `text`. */
function forbidden(text: string): string {
  const mark = `${' '.repeat(LINE.indexOf(text))}^^^^^^^^^`;
  return `Error: Could not process rule: Operation not permitted\n${LINE}\n${mark}\n`;
}

test('a forbidden change of packets is explained by the user namespace', () => {
  const refusal = refusalIn(forbidden('ip6 daddr set'));
  assert.equal(refusal?.kind, 'rules');
  assert.match(refusal.what, /announce IPv6 addresses: in a user namespace/);
});

test('a forbidden table is explained by the missing capability', () => {
  assert.match(refusalIn(forbidden('add table'))!.remedy, /CAP_NET_ADMIN/);
});
