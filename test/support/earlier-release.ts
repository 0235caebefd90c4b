/** Builds an earlier release from the history of the repository, in about three seconds. */
import { execFile } from 'node:child_process';
import { symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { build } from 'rolldown';
import { REPOSITORY } from './repository.ts';

const run = promisify(execFile);

/**
 * Writes the command and the client of a commit into an empty folder. The release's own script
 * makes its bundle, with the libraries that are installed now. Types are not checked, and there is
 * no console and no `okapi/testing`.
 *
 * @returns the folder of the compiled files, which has `cli/main.js` and `client/index.js`
 */
export async function buildRelease(commit: string, folder: string): Promise<string> {
  const at = (file: string): string => path.join(folder, file);
  await extractRelease(commit, folder);
  // That step needs the compiler's output.
  await writeFile(at('scripts/write-library.ts'), 'export function writeLibrary() {}');
  await symlink(path.join(REPOSITORY, 'node_modules'), at('node_modules'));
  await build(
    ['scripts/write-bundle', 'cli/main', 'client/index'].map((file) => ({
      cwd: folder,
      platform: 'node' as const,
      input: `${file}.ts`,
      external: ['rolldown', /\/run-(command|process)\.[jt]s$/],
      makeAbsoluteExternalsRelative: false,
      output: { file: at(`dist/${file}.js`), codeSplitting: false },
    })),
  );
  await run(process.execPath, ['dist/scripts/write-bundle.js'], { cwd: folder });
  return at('dist');
}

/** Writes the files of a commit, without its tests and manual, into an empty folder. */
export async function extractRelease(commit: string, folder: string): Promise<void> {
  const archive = ['archive', '--output', `${folder}/sources.tar`, commit, ':!test', ':!docs'];
  await run('git', archive, { cwd: REPOSITORY }).catch((cause: unknown) => {
    throw new Error(`cannot read commit ${commit}; run git fetch --unshallow`, { cause });
  });
  await run('tar', ['-xf', 'sources.tar'], { cwd: folder });
}
