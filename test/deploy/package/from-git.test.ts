/** Installs from git, as in docs/install.md. They have the last commit, without later changes. */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { npm, REPOSITORY, run, tryWith, VERSION } from './installation.ts';
import { assertHasDeployFiles } from './shipped-files.ts';

let origin: TempDir;
let address: string;

// Each installation clones twice, which takes long with the whole history.
before(async () => {
  origin = await makeTempDir('origin');
  await run('git', [
    'clone',
    '--quiet',
    '--bare',
    '--depth=1',
    `file://${REPOSITORY}`,
    origin.path,
  ]);
  address = `git+file://${origin.path}`;
});
after(() => origin.remove());

for (const major of [10, 11]) {
  describe(`npm ${major}, from a git address,`, () => {
    let temp: TempDir;
    let env: NodeJS.ProcessEnv;

    before(async () => {
      temp = await makeTempDir('from-git');
      await npm(temp.path, 'install', '--prefix', 'npm', `npm@${major}`);
      env = {
        ...process.env,
        PATH: `${temp.path}/npm/node_modules/.bin${path.delimiter}${process.env['PATH']}`,
        npm_config_prefix: `${temp.path}/global`,
        npm_config_audit: 'false',
        npm_config_prefer_offline: 'true',
      };
      assert.match((await run('npm', ['-v'], { env })).stdout, new RegExp(`^${major}\\.`));
    });
    after(() => temp.remove());

    test('installs the command', async () => {
      await run('npm', ['install', '-g', address], { cwd: temp.path, env });
      assert.match((await run(`${temp.path}/global/bin/okapi`, ['version'])).stdout, VERSION);
      assertHasDeployFiles(`${temp.path}/global/lib/node_modules/okapi`);
    });

    test('installs the client', async () => {
      const cwd = path.join(temp.path, 'project');
      await mkdir(cwd);
      await writeFile(path.join(cwd, 'package.json'), '{"type":"module","private":true}');
      await run('npm', ['install', address], { cwd, env });
      assertHasDeployFiles(`${cwd}/node_modules/okapi`);
      await tryWith(process.execPath, cwd);
    });
  });
}
