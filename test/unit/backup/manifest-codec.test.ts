import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackupError } from '../../../backup/backup-error.ts';
import { MANIFEST_NAME } from '../../../backup/store/manifest.ts';
import { formatManifest, parseManifest } from '../../../backup/store/manifest-codec.ts';
import { Random } from '../../support/random.ts';
import { Member, Site } from './job-fixtures.ts';

async function storedManifest(): Promise<Buffer> {
  const [site, member] = [new Site(), new Member()];
  for (let run = 0; run < 4; run++)
    await site.backUp(member.write(2).snapshot(), { limits: { manifestFiles: 4 } });
  return site.bucket.objects.get(MANIFEST_NAME)!;
}

test('a manifest is read as it was written, also after an editor has saved it', async () => {
  const bytes = await storedManifest();
  const saved = Buffer.from(`\ufeff${bytes.toString().replaceAll('\n', '\r\n')}`);
  for (const it of [bytes, saved]) assert.deepEqual(formatManifest(parseManifest(it, 'm')), bytes);
});

test('a manifest has format 2, and a later format is refused', async () => {
  assert.equal(JSON.parse(String(await storedManifest())).format, 2);
  assert.throws(() => parseManifest(Buffer.from('{"format":3}'), 'm'), /it has format 3/);
});

test('a changed manifest is refused with its path, or names only files of a backup', async () => {
  const text = String(await storedManifest());
  const values = [
    'null',
    '-1',
    '1.5',
    '""',
    '"../x"',
    '"log.1/../../x"',
    '[]',
    '{}',
    '[null]',
    '"',
  ];
  const places = [...text.matchAll(/(?<=^ *("\w+": )?)("[^"]*"|\d+|null)(?=,?$)/gm)];
  let refused = 0;
  for (let seed = 1; seed <= 1000; seed++) {
    const random = new Random(seed);
    const { index, 0: value } = random.pick(places);
    const changed = text.slice(0, index) + random.pick(values) + text.slice(index + value.length);
    try {
      const { files, pages, garbage } = parseManifest(Buffer.from(changed), '/b/m');
      assert.doesNotMatch(
        [...files, ...pages]
          .map(({ key }) => key)
          .concat(garbage)
          .join(),
        /\.\./,
      );
    } catch (error) {
      assert.ok(
        error instanceof BackupError && error.message.includes('/b/m'),
        `${seed}: ${error}`,
      );
      refused++;
    }
  }
  assert.ok(refused > 500, `${refused}`);
});
