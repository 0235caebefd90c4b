// npm omits symbolic links from a package. `copy` replaces those of the clone by copies of their
// targets, and `restore` reverts that. Both can be interrupted and repeated.
//
// links.json lists the links, because a checkout may lack them: Git for Windows writes text files
// instead, and npm drops them when it downloads a commit as a tarball.
import { cpSync, lstatSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

/** Holds what the checkout had, whether link or text file. Git and npm ignore it. */
const STASH = '.scratch/links';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
/** @type {[link: string, target: string][]} */
const links = Object.entries(JSON.parse(readFileSync('scripts/links.json', 'utf8')));
const action = process.argv.slice(2).join(' ');
if (action !== 'copy' && action !== 'restore') {
  process.stderr.write('usage: node scripts/links.js copy|restore\n');
  process.exit(2);
}

for (const [link] of links) move({ from: `${STASH}/${link}`, to: link });
rmSync(STASH, { recursive: true, force: true });
if (action === 'copy') {
  for (const [link, target] of links) {
    // Helm would render a partly copied chart without an error.
    cpSync(target, `${STASH}/new`, { recursive: true });
    move({ from: link, to: `${STASH}/${link}` });
    move({ from: `${STASH}/new`, to: link });
  }
}

/**
 * Replaces `to` if `from` exists. Follows no link, and leaves no partial directory at `to`.
 *
 * @param {{ from: string, to: string }} paths
 */
function move({ from, to }) {
  if (lstatSync(from, { throwIfNoEntry: false }) === undefined) return;
  rmSync(`${STASH}/old`, { recursive: true, force: true });
  if (lstatSync(to, { throwIfNoEntry: false }) !== undefined) renameSync(to, `${STASH}/old`);
  mkdirSync(path.dirname(to), { recursive: true });
  renameSync(from, to);
}
