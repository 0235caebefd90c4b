// Builds Okapi when npm installs or packs it. It is JavaScript, because the compiler may be
// missing.
//
// For `npm install -g git+…`, npm 10 and 11 run `npm install` in a temporary clone, and pass
// `--global` on to it. That installs no compiler, and replaces the folder into which the package
// will be unpacked by a link to the clone, which is then deleted. This script undoes both.
// It relies on `bundleDependencies`: without any, npm unpacks the dependencies into that folder
// while it is being replaced.
import { execSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const { npm_config_global, npm_config_location, npm_config_global_prefix = '' } = process.env;
const { npm_command, npm_config_ignore_scripts } = process.env;
// npm sets this variable in its temporary clones.
const isTemporary = process.env['_PACOTE_NO_PREPARE_'] !== undefined;
/** npm runs this script a second time in a temporary clone, without that variable. */
const BUILT_FILE = 'dist/.built-for-installation';
/** @param {string} command */
const run = (command) => execSync(command, { stdio: 'inherit' });

if (npm_config_global === 'true' || npm_config_location === 'global') {
  if (!existsSync('node_modules/typescript')) {
    run('npm ci --global=false --location=project --include=dev --ignore-scripts');
  }
  const lib = process.platform === 'win32' ? '' : 'lib';
  const target = path.join(npm_config_global_prefix, lib, 'node_modules/okapi');
  // The link of `npm link` must stay.
  const isLink = lstatSync(target, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (isTemporary && isLink && realpathSync(target) === realpathSync('.')) {
    unlinkSync(target);
    mkdirSync(target);
  }
}

if (isTemporary) {
  run('node scripts/build.js --unchecked');
  // npm packs a temporary clone without running `prepack`.
  run('node scripts/links.js copy');
  writeFileSync(BUILT_FILE, '');
} else if (existsSync(BUILT_FILE)) {
  unlinkSync(BUILT_FILE);
} else if (npm_command !== 'pack' || npm_config_ignore_scripts !== 'true') {
  // npm 10 runs this script also for `npm pack --ignore-scripts`.
  run('node scripts/build.js');
}
