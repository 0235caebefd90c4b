import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, lstatSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { inRepository, REPOSITORY } from '../../support/repository.ts';
import { contentOf, LINKS } from '../../support/repository-links.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const git = (...args: string[]): string =>
  spawnSync('git', args, { cwd: REPOSITORY, encoding: 'utf8', maxBuffer: 2 ** 26 }).stdout ?? '';
const TRACKED = [...git('ls-files', '--stage').matchAll(/^(\d+) (\w+) 0\t(.*)$/gm)].map(
  ([, mode, id = '', file = '']) => ({ file, id, isLink: mode === '120000' }),
);
const skip = TRACKED.length === 0 && !process.env['CI'] && 'needs git and a clone';

test('no two tracked files are equal, except captured data', { skip }, () => {
  const byId = new Map<string, string[]>();
  for (const { file, id, isLink } of TRACKED) {
    if (!isLink && !/^test\/support\/vectors\/.*\//.test(file))
      byId.set(id, [...(byId.get(id) ?? []), file]);
  }
  assert(byId.size > 1000);
  assert.deepEqual(
    [...byId.values()].filter((files) => files.length > 1),
    [],
  );
});

test('scripts/links.json lists exactly the tracked links', { skip }, () => {
  const links = TRACKED.filter(({ isLink }) => isLink).map(
    ({ file, id }) => [file, path.posix.join(file, '..', git('cat-file', 'blob', id))] as const,
  );
  assert.deepEqual(new Map(links), new Map(LINKS));
});

for (const kind of ['symbolic links', 'text files', 'missing'] as const) {
  const skip = kind === 'symbolic links' && process.platform === 'win32' && 'needs a privilege';
  test(`copy writes the current targets where the links are ${kind}`, { skip }, () => {
    const root = makeFolder('links');
    const at = (file: string): string => path.join(root, file);
    for (const file of ['deploy', 'LICENSE', 'package.json', 'scripts']) {
      const filter = (it: string): boolean => path.basename(it) !== 'copies';
      cpSync(inRepository(file), at(file), { recursive: true, filter });
    }
    for (const [link, target] of kind === 'missing' ? [] : LINKS) {
      const relative = path.relative(path.dirname(link), target);
      mkdirSync(path.dirname(at(link)), { recursive: true });
      if (kind === 'text files') writeFileSync(at(link), relative);
      else symlinkSync(relative, at(link));
    }
    const run = (action: string) =>
      execFileSync(process.execPath, [at('scripts/links.js'), action]);
    const state = () => LINKS.map(([link]) => lstatSync(at(link), { throwIfNoEntry: false })?.ino);
    const original = state();

    // A run that ended between two renames, and an edit after it.
    run('copy');
    rmSync(at('client/LICENSE'));
    writeFileSync(at('deploy/helm/values.yaml'), 'edited');
    run('copy');
    for (const [link, target] of LINKS) {
      assert(!lstatSync(at(link)).isSymbolicLink(), link);
      assert.deepEqual(contentOf(at(link)), contentOf(at(target)), link);
    }
    assert.equal(contentOf(at('deploy/helm/copies/values.yaml')), 'edited');

    if (kind === 'missing') return;
    run('restore');
    assert.deepEqual(state(), original);
  });
}
