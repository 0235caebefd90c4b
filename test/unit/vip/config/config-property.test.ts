import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadText } from '../../../support/config-files.ts';
import { Random } from '../../../support/random.ts';

const ROUNDS = 300;

/** Words, signs and values that occur in these files, in any order. */
const PIECES: readonly string[] = [
  ...['vrrp_instance VI_1', 'vrrp_script c', 'virtual_ipaddress', 'track_script', 'global_defs'],
  ...['authentication', 'real_server 10.0.0.2 80', 'virtual_server 10.0.0.1 80', 'url', 'group'],
  ...['{', '{', '{', '}', '}', '}', '\n', '\n', '\n', '\n', ' ', '\t', '#', '!', '"', "'", '\\'],
  ...[
    'priority',
    '100',
    '-5',
    'weight',
    'interface eth0',
    '10.0.0.1/24',
    'fe80::1',
    'dev',
    'script',
  ],
  ...['@ka1 ', '@okapi ensemble ', '$A=', '$A', '\x24{A}', '~SEQ(A, 1, 3) ', '~LST(', 'include k*'],
  ...['{{ x }}', '\u201c', '\u00a0', '\0', ';', '=', 'notify "a b" c', 'TCP_CHECK', 'HTTP_GET'],
];

test('loadConfig accepts any text, and each diagnostic names a line of it', async () => {
  for (let seed = 1; seed <= ROUNDS; seed++) {
    const random = new Random(seed);
    const count = random.between(1, 60);
    const text = Array.from({ length: count }, () => random.pick(PIECES)).join(
      random.pick(['', ' ', '\n']),
    );
    const { diagnostics } = await loadText(text).catch((error: unknown) => {
      throw new Error(`seed ${seed}: ${JSON.stringify(text)}`, { cause: error });
    });
    const lineCount = text.split('\n').length;
    for (const { place, what, instead } of diagnostics) {
      assert.ok(place === null || (place.line >= 1 && place.line <= lineCount), `seed ${seed}`);
      assert.ok(what !== '' && instead !== '', `seed ${seed}`);
    }
  }
});

test('loadConfig reads what is written, however it is laid out', async () => {
  for (let seed = 1; seed <= ROUNDS; seed++) {
    const random = new Random(seed);
    const blank = (): string => random.pick([' ', '  ', '\t', ' \t']);
    const end = (): string => random.pick(['\n', '\r\n', ' # a } b\n', '\t! "\n', '\n\n', '  \n']);
    const line = (...words: readonly (string | number)[]): string =>
      words.join(blank()) + end() + (random.chance(10) ? `#${end()}` : '');
    const block = (title: string, ...lines: readonly string[]): string =>
      `${title}${random.pick([' {', '{', '\t{ ', '\n{', '\n \n{'])}${end()}${lines.join('')}}${end()}`;
    const expected = {
      name: random.pick(['VI_1', 'web-1', '內部']),
      priority: random.between(1, 254),
      advertIntervalMs: random.between(1, 255) * 1000,
      nopreempt: random.chance(50),
      ips: Array.from({ length: random.between(1, 5) }, (_, at) => `10.0.${seed % 256}.${at}`),
      password: random.pick(['1111', 'a b', "it's"]),
    };
    const words = [
      line('interface', 'eth0'),
      line('virtual_router_id', random.between(1, 255)),
      line('priority', expected.priority),
      line('advert_int', expected.advertIntervalMs / 1000),
      ...(expected.nopreempt ? [line('nopreempt')] : []),
      block(
        'authentication',
        line('auth_type', 'PASS'),
        line('auth_pass', `"${expected.password}"`),
      ),
      block('virtual_ipaddress', ...expected.ips.map((ip) => line(ip))),
    ];
    const order = words.map((text) => [random.next(), text] as const).sort(([a], [b]) => a - b);
    const text = block(`vrrp_instance ${expected.name}`, ...order.map(([, it]) => it));
    const { config, diagnostics } = await loadText(text);
    const [instance] = config.instances;
    assert.deepEqual(diagnostics, [], `seed ${seed}: ${text}`);
    const { name, priority, advertIntervalMs, nopreempt, password } = instance!;
    const ips = instance!.addresses.map(({ ip }) => ip);
    assert.deepEqual({ name, priority, advertIntervalMs, nopreempt, ips, password }, expected);
  }
});
