import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import type { LoadedConfig } from '../../../../vip/config/load-config.ts';
import type { VirtualServer, VrrpInstance } from '../../../../vip/config/model.ts';
import { loadText } from '../../../support/config-files.ts';
import { inRepository } from '../../../support/repository.ts';

const VECTORS = inRepository('test/support/vectors/keepalived');
const read = (name: string): string => readFileSync(path.join(VECTORS, name), 'utf8');
const NAMES = readdirSync(VECTORS).filter((name) => name.endsWith('.conf'));
const INCLUDED = 'conf.d/10-second.conf';

const load = (text: string): Promise<LoadedConfig> =>
  loadText(text, { others: { [INCLUDED]: read(INCLUDED) } });

/** Returns what the lines `#=` of a file expect. */
function summary({ config }: LoadedConfig): readonly string[] {
  return [...config.instances.map(instanceText), ...config.virtualServers.map(serverText)];
}

function instanceText({ name, priority, addresses, trackers }: VrrpInstance): string {
  const ips = addresses.map(({ ip, prefixLength, device }) => `${ip}/${prefixLength}@${device}`);
  const tracked = trackers.map((it) => (it.weight === 0 ? it.name : `${it.name}*${it.weight}`));
  return `${name} ${priority} ${ips.join(',')} track ${tracked.join(',')}`;
}

function serverText(server: VirtualServer): string {
  const { ip, port, protocol, scheduler, forwarding, realServers } = server;
  const targets = realServers.map((it) => {
    const checks = it.checks.map(({ kind, retry }) => `${kind}/${retry}`).join('+') || 'none';
    return `${it.ip}:${it.port}*${it.weight} ${checks}`;
  });
  return `${ip}:${port} ${protocol} ${scheduler} ${forwarding} to ${targets.join(', ')}`;
}

/** Returns `line: text` for each expectation `#~ text`, and for each warning of the file. */
function compareRemarks(text: string, { diagnostics }: LoadedConfig): readonly string[] {
  const expected = text.split('\n').flatMap((line, at) =>
    line
      .split('#~')
      .slice(1)
      .map((it) => ({ at: at + 1, it: it.trim() })),
  );
  const found = diagnostics.filter(({ severity }) => severity !== 'note');
  return [
    ...expected
      .filter(({ at, it }) => !found.some((r) => r.place?.line === at && r.what.includes(it)))
      .map(({ at, it }) => `${at}: missing: ${it}`),
    ...found
      .filter((r) => !expected.some(({ at, it }) => r.place?.line === at && r.what.includes(it)))
      .map((r) => `${r.place?.line}: unexpected: ${r.what}`),
  ];
}

for (const name of NAMES) {
  test(`loadConfig understands ${name}, and names each mistake`, async () => {
    const text = read(name);
    const loaded = await load(text);
    assert.deepEqual(compareRemarks(text, loaded), []);
    const expected = [...text.matchAll(/^#= (.*)$/gm)].map((match) => match[1]);
    assert.deepEqual(summary(loaded), expected);
    assert.ok(loaded.canStart);
  });
}

const SAVED: readonly (readonly [how: string, change: (text: string) => string])[] = [
  ['with CRLF', (text) => text.replaceAll('\n', '\r\n')],
  ['with CR', (text) => text.replaceAll('\n', '\r')],
  ['with tabs', (text) => text.replace(/^ +| +(?=[{\d])/gm, '\t')],
  [
    'with no-break spaces',
    (text) => text.replace(/^ +/gm, (blanks) => '\u00a0'.repeat(blanks.length)),
  ],
  ['with a byte order mark', (text) => `\ufeff${text}`],
  ['without its last line end', (text) => text.trimEnd()],
  ['with { on the next line', (text) => text.replace(/^([^#"\n]*?\S)[ \t]*\{[ \t]*$/gm, '$1\n{')],
];

for (const [how, change] of SAVED) {
  test(`loadConfig reads the same from a file that is saved ${how}`, async () => {
    for (const name of NAMES) {
      const text = read(name);
      assert.deepEqual(summary(await load(change(text))), summary(await load(text)), name);
    }
  });
}

test('loadConfig ignores invalid bytes in a comment, and refuses them in a value', async () => {
  const text = read(NAMES[0]!);
  assert.deepEqual(summary(await load(`# f\ufffdr\n${text}`)), summary(await load(text)));
  const loaded = await load(`# f\ufffdr\nglobal_defs { router_id Z\ufffdrich }\n${text}`);
  const errors = loaded.diagnostics.filter(({ what }) => what === 'the line is not valid UTF-8');
  assert.deepEqual([loaded.canStart, errors.map(({ place }) => place?.line)], [false, [2]]);
});
