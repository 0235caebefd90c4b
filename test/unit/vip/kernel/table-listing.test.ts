import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseTableListing } from '../../../../vip/kernel/fence-commands.ts';
import { Random } from '../../../support/random.ts';

/** As nftables 0.9.8 and 1.0.6 print it. */
function listing(elements: readonly string[], flags = ''): string {
  const list =
    elements.length === 0 ? '' : `\t\telements = { ${elements.join(',\n\t\t\t     ')} }\n`;
  return (
    `table inet okapi-vip-VI_1 {\n${flags}\tset permits {\n\t\ttype mark\n\t\tflags timeout\n` +
    '\t\telements = { 0x00000001 timeout 148ms expires 100ms }\n\t}\n\n' +
    `\tset open4 {\n\t\ttype ipv4_addr\n\t\tflags timeout\n${list}\t}\n\n` +
    '\tchain inbound {\n\t\ttype filter hook prerouting priority -500; policy accept;\n' +
    '\t\tip daddr { 10.0.0.1 } drop\n\t}\n\n\tchain in {\n\t}\n}\n'
  );
}

test('a listing yields rules, open addresses, and whether the table is dormant', () => {
  assert.deepEqual(
    parseTableListing(listing(['10.0.0.1', '10.0.0.2 timeout 5s'], '\tflags dormant\n')),
    {
      isDormant: true,
      rules: ['ip daddr { 10.0.0.1 } drop'],
      open: [
        { ip: '10.0.0.1', remainingMs: Number.POSITIVE_INFINITY },
        { ip: '10.0.0.2', remainingMs: 0 },
      ],
    },
  );
  const error = parseTableListing('Error: No such file or directory\n');
  assert.deepEqual(error, { isDormant: false, rules: [], open: [] });
});

test('the remaining time of each element is read back', () => {
  const random = new Random(1);
  for (let run = 0; run < 200; run++) {
    const open = Array.from({ length: random.between(0, 4) }, (_, index) => {
      return { ip: `10.0.0.${index}`, remainingMs: random.between(1, random.pick([999, 3e6])) };
    });
    const elements = open.map(({ ip, remainingMs: ms }) => {
      const parts = [
        `${Math.floor(ms / 60_000)}m`,
        `${Math.floor(ms / 1000) % 60}s`,
        `${ms % 1000}ms`,
      ];
      return `${ip} timeout 1h expires ${parts.filter((it) => !it.startsWith('0')).join('')}`;
    });
    assert.deepEqual(parseTableListing(listing(elements)).open, open);
  }
});
