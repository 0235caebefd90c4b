import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import { readTokenFile } from '../../../../../server/io/http/token-file.ts';
import { checkStart } from '../../../../../server/ops/startup/start-checks.ts';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { configWith } from '../http/sim-router.ts';
import { KnownNetwork } from './known-network.ts';

const dir = await makeTempDir('check-token');
after(() => dir.remove());

const TOKEN = '0123456789abcdef';

async function fileWith(content: string | Buffer): Promise<string> {
  const file = path.join(dir.path, 'token');
  await writeFile(file, content, { mode: 0o600 });
  return file;
}

/** Returns the findings about HTTP, with `!` before those that prevent the start. */
async function findings(file: string, ...lines: readonly string[]): Promise<string> {
  const config = configWith([`http.tokenFile=${file}`, ...lines]);
  const subject = { dataDir: dir.path, dataLogDir: dir.path, config, isRunning: false };
  const found = await checkStart(subject, { machine: new KnownNetwork(), disk: new FileDisk() });
  return found
    .filter(({ topic }) => topic === 'HTTP')
    .map(({ preventsStart, what }) => `${preventsStart ? '!' : ''}${what}`)
    .join('\n');
}

test('a token file that cannot be used prevents the start', async () => {
  assert.match(
    await findings(`${dir.path}/none`),
    /^!cannot use http.tokenFile=.*: it does not exist/,
  );
  assert.match(await findings(dir.path), /^!.*: it is not a regular file/);
  const cases: readonly [content: string, RegExp][] = [
    ['', /^!.*: it is empty/],
    [' \r\n', /^!.*: it is empty/],
    [`# the token\n${TOKEN}\n`, /^!.*: it has more than one line/],
    [`${TOKEN}\x01€`, /^!.*: it has characters that/],
    ['x'.repeat(8193), /^!.*: it has more than 8192 bytes/],
  ];
  for (const [content, expected] of cases) {
    assert.match(await findings(await fileWith(content)), expected);
  }
});

test('a short token is a warning, and the file is not read without HTTP', async () => {
  assert.match(await findings(await fileWith('53cr3t')), /^the token in .* can be guessed$/);
  assert.equal(await findings(await fileWith(TOKEN)), '');
  assert.equal(await findings(`${dir.path}/none`, 'http.enabled=false'), '');
});

test('a token file is read as editors save it', async () => {
  const text = `\uFEFF${TOKEN} \r\n`;
  for (const content of [text, Buffer.from(text, 'utf16le')]) {
    assert.deepEqual(readTokenFile(await fileWith(content)), { token: TOKEN });
  }
});
