/** Collects the licences of the packages whose code Okapi distributes. */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';

/** Returns the licence of every package that has one of `files`. Okapi's own files are ignored. */
export async function readLicenses(files: readonly string[]): Promise<string> {
  const folders = files.flatMap(
    (file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file.replaceAll('\\', '/'))?.[0] ?? [],
  );
  const sections = await Promise.all([...new Set(folders)].sort().map(sectionOf));
  return [...new Set(sections)].join('\n');
}

async function sectionOf(folder: string): Promise<string> {
  const manifest = JSON.parse(await readFile(`${folder}/package.json`, 'utf8'));
  const { name, version, license, author } = manifest;
  const files = (await readdir(folder)).filter((file) => /^(licen[sc]e|notice)/i.test(file));
  const texts = await Promise.all(files.map((file) => readFile(`${folder}/${file}`, 'utf8')));
  if (texts.length === 0) {
    assert(license !== undefined && author !== undefined, `${name} names its licence and author`);
    texts.push(`${license}, by ${author.name ?? author}. The package has no licence file.\n`);
  }
  return `== ${name} ${version} ==\n\n${texts.join('\n')}`;
}
