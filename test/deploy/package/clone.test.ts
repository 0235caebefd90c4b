/** Installing and building in a clone. It has the last commit, without later changes. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { runProgram } from '../../support/program.ts';
import { REPOSITORY } from '../../support/repository.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { npm, run } from './installation.ts';

async function clone(...options: string[]): Promise<string> {
  const folder = realpathSync(makeFolder('clone'));
  await run('git', ['clone', '--quiet', '--shared', ...options, REPOSITORY, folder]);
  return folder;
}

async function versionIn(cwd: string): Promise<string> {
  return (await run(process.execPath, ['dist/cli/main.js', 'version'], { cwd })).stdout;
}

test('a clone without symbolic links', async (t) => {
  const cwd = await clone('--config', 'core.symlinks=false');
  const at = (file: string): string => path.join(cwd, file);
  const script = (...args: string[]) =>
    runProgram({ command: 'npm', args: ['run', '--silent', ...args], cwd, timeoutMs: 600_000 });
  /** Resolves with the steps of the build that the script has run. */
  const stepsOf = async (...args: string[]): Promise<string[]> => {
    const { exitCode, stdout, stderr } = await script(...args);
    assert.equal(exitCode, 0, stdout + stderr);
    const timeOf = (file: string): number => statSync(at(file)).mtimeMs;
    assert(timeOf('dist/cli/bundle/run-process.js') > timeOf('dist/.tsbuildinfo'), 'bundle in use');
    return stderr.match(/(?<=^building Okapi: )\w+/gm) ?? [];
  };
  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(at(file), change(readFileSync(at(file), 'utf8')));
  await npm(cwd, 'ci', '--ignore-scripts');

  await t.test('without a build tells the remedy in one line', async () => {
    const stderr = 'cannot start Okapi: it is not built; run npm run build\n';
    assert.deepEqual(await script('start'), { exitCode: 1, stdout: '', stderr });
  });

  await t.test('is built once', async () => {
    assert.deepEqual(await stepsOf('build'), ['compile', 'bundle']);
    assert.deepEqual(await stepsOf('prepare'), []);
  });

  await t.test('keeps its bundle when one test is edited and run', async () => {
    const file = 'test/unit/security/der.test.ts';
    edit(file, (text) => `${text}// An edit.\n`);
    assert.deepEqual(await stepsOf('test:one', file), ['compile']);
  });

  await t.test('with a type error fails each build', async () => {
    writeFileSync(at('lib/wrong.ts'), 'export const wrong: string = 1;\n');
    for (const _ of [1, 2]) assert.equal((await script('build')).exitCode, 1);
    rmSync(at('lib/wrong.ts'));
  });

  await t.test('runs an edit of its sources after a build', async () => {
    edit('cli/io/version.ts', (text) => text.replace(').version;', ").version + '-edited';"));
    assert.deepEqual(await stepsOf('build'), ['compile', 'bundle']);
    assert.match(await versionIn(cwd), /-edited/);
  });

  await t.test('gets a deleted part of its build again', async () => {
    rmSync(at('client/dist/index.cjs'));
    assert.deepEqual(await stepsOf('build'), ['bundle']);
    assert(existsSync(at('client/dist/index.cjs')));
    rmSync(at('dist/cli/io/version.js'));
    assert.deepEqual(await stepsOf('build'), ['compile']);
    assert(existsSync(at('dist/cli/io/version.js')));
  });

  await t.test('is built again when an installed package has changed', async () => {
    edit('node_modules/pino/package.json', (text) => text.replace('"version": "', '$&1'));
    assert.deepEqual(await stepsOf('build'), ['compile', 'bundle']);
  });
});
