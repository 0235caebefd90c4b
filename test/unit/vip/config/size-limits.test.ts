import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadText } from '../../../support/config-files.ts';

const ip = (number: number): string => `10.${number >> 8}.${number & 255}.1`;
const password = (text: string): string => `authentication {\nauth_type PASS\nauth_pass ${text}\n}`;

const CASES: readonly (readonly [number, RegExp, string, (number: number) => string])[] = [
  [2048, /2048 instances/, '', () => ''],
  [
    1024,
    /4096 virtual addresses/,
    '',
    (it) => `virtual_ipaddress {\n${[0, 1, 2, 3].map((at) => ip(4 * it + at)).join('\n')}\n}`,
  ],
  [48, /combinations of auth_pass/, '', (it) => password(`p${it}`)],
  [
    255,
    /ask their peers/,
    '@okapi on_ensemble_loss ask_peers',
    () => `unicast_src_ip 192.0.2.1\nunicast_peer {\n192.0.2.2\n}\n${password('p')}`,
  ],
  [256, /fence none/, '@okapi fence none', () => ''],
];

for (const [max, error, settings, linesOf] of CASES) {
  test(`the first instance above the limit is refused: ${error.source}`, async () => {
    const load = (count: number) => {
      const instances = Array.from(
        { length: count },
        (_, it) =>
          `vrrp_instance VI_${it} {\ninterface eth${it}\nvirtual_router_id 1\n${linesOf(it)}\n}\n`,
      );
      return loadText(`${settings}\n${instances.join('')}`);
    };
    assert.equal((await load(max)).canStart, true);
    const { canStart, diagnostics } = await load(max + 1);
    assert.equal(canStart, false);
    assert.match(
      diagnostics.find((it) => it.severity === 'error')!.what,
      new RegExp(`VI_${max},.*${error.source}`),
    );
  });
}

test('instances that share router ids cause one warning for each interface', async () => {
  const instances = Array.from(
    { length: 600 },
    (_, it) =>
      `vrrp_instance VI_${it} {\ninterface eth${it % 2}\nvirtual_router_id 1\nvirtual_ipaddress {\n${ip(it)}\n}\n}\n`,
  );
  const { diagnostics } = await loadText(instances.join(''));
  assert.equal(diagnostics.filter((it) => /has virtual_router_id/.test(it.what)).length, 2);
});
