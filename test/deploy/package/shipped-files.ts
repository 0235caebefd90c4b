/** What every form of a release has beside the program. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { inRepository } from '../../support/repository.ts';
import { contentOf } from '../../support/repository-links.ts';

/** Asserts that the deployment files are complete. */
export function assertHasDeployFiles(root: string): void {
  const folders = ['helm', 'kubernetes', 'prometheus', 'grafana'].map((it) => `deploy/${it}`);
  for (const it of folders) {
    assert.deepEqual(contentOf(path.join(root, it)), contentOf(inRepository(it)), it);
  }
}

/** Asserts that all pages are there, and that their relative links lead to shipped files. */
export function assertHasManual(root: string): void {
  const pagesIn = (directory: string): string[] =>
    readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((it) => it.endsWith('.md') && !it.includes('node_modules'))
      .sort();
  assert.deepEqual(pagesIn(`${root}/docs`), pagesIn(inRepository('docs')));
  const links = pagesIn(root).flatMap((page) => {
    const prose = readFileSync(`${root}/${page}`, 'utf8').replace(/```.*?```|`[^`\n]*`/gs, '');
    return (prose.match(/(?<=\]\()(?![a-z]+:)[^)#\s]+/g) ?? []).map((file) => ({ page, file }));
  });
  assert(links.length > 100);
  assert.deepEqual(
    links.filter(({ page, file }) => !existsSync(path.join(root, page, '..', file))),
    [],
  );
}
