import { equal } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { modulePath } from '../../support/repository.ts';

const MODULE = pathToFileURL(modulePath('test/support/temp-dir')).href;

test('a directory that a test does not remove is removed at the end of its process', () => {
  const lines = [
    `import { writeFileSync } from 'node:fs';`,
    `import { makeTempDir } from ${JSON.stringify(MODULE)};`,
    `const { path } = await makeTempDir();`,
    `writeFileSync(path + '/file', '');`,
    `process.stdout.write(path);`,
    `throw new Error('a failed test');`,
  ];
  const args = ['--input-type=module', '-e', lines.join('\n')];
  const { stdout, status } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  equal(status, 1);
  equal(path.basename(stdout).startsWith('okapi-test-'), true);
  equal(existsSync(stdout), false);
});
