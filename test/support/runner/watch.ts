import { spawnSync } from 'node:child_process';
import { type FSWatcher, readdirSync, watch } from 'node:fs';
import path from 'node:path';
import { REPOSITORY } from '../repository.ts';

/** Folders without sources. */
const IGNORED = /^(\.|(dist|node_modules|target)$)/;

/** Calls `run` now, and after each edit of a source that compiles. Does not return. */
export async function onEachBuild(run: () => Promise<unknown>): Promise<never> {
  for (let isFirst = true; ; isFirst = false) {
    // The watchers are new in each round, so that they include new folders. An edit during the
    // round starts the next one.
    const watchers: FSWatcher[] = [];
    const edited = new Promise<void>((resolve) => {
      for (const folder of foldersIn(REPOSITORY)) {
        watchers.push(watch(folder, (_event, name) => name?.endsWith('.ts') && resolve()));
      }
    });
    if (isFirst || build()) await run();
    process.stdout.write('\nwaiting for an edit\n');
    await edited;
    for (const watcher of watchers) watcher.close();
  }
}

function build(): boolean {
  const options = { cwd: REPOSITORY, stdio: 'inherit' } as const;
  return spawnSync(process.execPath, ['scripts/build.js'], options).status === 0;
}

/** The recursive `watch` of Node.js 20 loses a file that an editor has replaced. */
function foldersIn(folder: string): string[] {
  const below = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !IGNORED.test(entry.name))
    .flatMap((entry) => foldersIn(path.join(folder, entry.name)));
  return [folder, ...below];
}
