import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fencedIn, parseTableListing } from '../../../../vip/kernel/table-listing.ts';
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
      chains: new Map([
        ['inbound', ['ip daddr { 10.0.0.1 } drop']],
        ['in', []],
      ]),
      sets: new Map([
        ['permits', new Map([['0x00000001', 100]])],
        [
          'open4',
          new Map([
            ['10.0.0.1', Number.POSITIVE_INFINITY],
            ['10.0.0.2', 0],
          ]),
        ],
      ]),
    },
  );
  const error = parseTableListing('Error: No such file or directory\n');
  assert.deepEqual(error, { isDormant: false, chains: new Map(), sets: new Map() });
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
    assert.deepEqual(
      parseTableListing(listing(elements)).sets.get('open4'),
      new Map(open.map((it) => [it.ip, it.remainingMs])),
    );
  }
});

function table(sets: Readonly<Record<string, string>>, rules: readonly string[]): string {
  const blocks = Object.entries(sets).map(
    ([name, it]) => `\tset ${name} {\n\t\telements = { ${it} }\n\t}\n`,
  );
  return `table inet okapi-vip-A {\n${blocks.join('')}\tchain c {\n${rules.join('\n')}\n\t}\n}\n`;
}

test('the fence of release 0.5.0 names its addresses in its rules', () => {
  const text = table({ open6: 'fe80::1 timeout 3s expires 2s' }, [
    'ip daddr { 10.0.0.1, 10.0.0.2 } ip daddr != @open4 fib daddr type local drop',
    'iifname "eth0" ip6 daddr fe80::1 ip6 daddr != @open6 drop',
    'ip daddr 10.0.0.3 tcp dport 80 accept',
  ]);
  assert.deepEqual(
    [...fencedIn(parseTableListing(text))],
    [
      ['10.0.0.1', 0],
      ['10.0.0.2', 0],
      ['"eth0" . fe80::1', 2000],
    ],
  );
});

test('an address passes by its own timeout, or by a gate that a rule reads', () => {
  const sets = {
    fenced4: '10.0.0.1, 10.0.0.2, 10.0.0.3',
    open4: '10.0.0.1 timeout 3s expires 1s',
    g1: '0x00000000 timeout 3s expires 2s',
    'g1-4': '10.0.0.2',
    g2: '0x00000000 timeout 3s expires 2s',
    'g2-4': '10.0.0.3',
  };
  const rules = [
    'ip daddr @fenced4 goto to-vip',
    'ip daddr @g1-4 meta mark & 0x00000000 == @g1 accept',
  ];
  assert.deepEqual([...fencedIn(parseTableListing(table(sets, rules))).values()], [1000, 2000, 0]);
});
