// `npm run build`: compiles and bundles, unless the build is up to date. It is JavaScript, because
// it runs before the compiler. With `--clean`, it discards the previous build first. With
// `--unchecked`, it omits the tests and the type check, which take most of the time.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { fileURLToPath } from 'node:url';

const TSC = 'node_modules/typescript/bin/tsc';
const BUNDLE_ENTRY = 'dist/cli/bundle/run-process.js';
const BUILD_INFO = 'dist/.tsbuildinfo';
const NO_SOURCE = /^(\.|(dist|node_modules|target)$)/;

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const options = process.argv.slice(2);
if (options.some((it) => it !== '--clean' && it !== '--unchecked')) {
  fail('usage: npm run build -- [--clean] [--unchecked]');
}
if (!existsSync(TSC)) fail('cannot build Okapi: the compiler is missing; run npm ci --include=dev');
if (options.includes('--clean')) {
  for (const folder of ['dist', 'protocol/jute-ts/dist']) {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** @type {string[]} */
const folders = JSON.parse(readFileSync('tsconfig.json', 'utf8')).include;
const sources = folders.filter((it) => it !== 'test').flatMap(filesIn);
const testSources = filesIn('test').filter((file) => file.endsWith('.ts'));
// What is installed can differ from the lock file, as between a pull and `npm ci`.
const lock = existsSync('package-lock.json') ? readFileSync('package-lock.json', 'utf8') : '{}';
const packages = Object.keys(JSON.parse(lock).packages ?? {});
const product = hashOf([
  ...['package.json', 'tsconfig.json', 'tsconfig.base.json'],
  ...packages.map((folder) => `./${folder}/package.json`),
  ...sources,
  ...filesIn('console'),
]);
const tests = hashOf(testSources);
const projects = options.includes('--unchecked')
  ? ['scripts/tsconfig.install.json']
  : ['.', 'console'];

// The incremental compiler would not write a deleted file again.
if (existsSync(BUILD_INFO)) {
  const known = readFileSync(BUILD_INFO, 'utf8');
  const isDamaged = [...sources, ...testSources]
    .filter((file) => /(?<!\.d)\.ts$/.test(file) && !existsSync(`dist/${file.slice(0, -2)}js`))
    .some((file) => known.includes(`"../${file}"`));
  if (isDamaged) rmSync(BUILD_INFO);
}
step('compile', {
  inputs: [product, tests, ...projects],
  // The first changes if the compiler runs alone, perhaps on other sources.
  outputs: [BUILD_INFO, 'protocol/jute-ts/dist'],
  commands: ['protocol/jute-ts', ...projects].map((project) => [TSC, '-p', project]),
});
step('bundle', {
  // The bundle has bytecode, which only this Node.js can use.
  inputs: [product, process.version, process.platform, process.arch],
  outputs: ['dist/cli/bundle', 'dist/ui', 'client/dist'],
  commands: ['bundle', 'console', 'client'].map((name) => [`dist/scripts/write-${name}.js`]),
});
// cli/main.ts ignores a bundle that is older than the last run of the compiler.
const compiledMs = statSync(BUILD_INFO).mtimeMs;
if (statSync(BUNDLE_ENTRY).mtimeMs <= compiledMs) {
  const later = new Date(Math.max(Date.now(), compiledMs + 2));
  utimesSync(BUNDLE_ENTRY, later, later);
}

/**
 * Runs the commands with Node.js, unless inputs and outputs are those of their last complete run.
 *
 * @param {string} name
 * @param {{ inputs: string[], outputs: string[], commands: string[][] }} step
 */
function step(name, { inputs, outputs, commands }) {
  const stampFile = `dist/.${name}-stamp`;
  const stamp = () => [...inputs, hashOf(outputs.flatMap(filesIn))].join('\n');
  if (existsSync(stampFile) && readFileSync(stampFile, 'utf8') === stamp()) return;
  rmSync(stampFile, { force: true });
  // Not on standard output, where `npm pack` prints its result.
  process.stderr.write(`building Okapi: ${name}\n`);
  for (const args of commands) {
    const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
    if (status !== 0) fail(`cannot build Okapi: node ${args.join(' ')} has failed`);
  }
  writeFileSync(stampFile, stamp());
}

/**
 * Returns the files at or below a path, without hidden ones and without nested builds.
 *
 * @param {string} place
 * @returns {string[]}
 */
function filesIn(place) {
  if (statSync(place, { throwIfNoEntry: false })?.isDirectory() !== true) return [place];
  return readdirSync(place)
    .filter((name) => !NO_SOURCE.test(name))
    .sort()
    .flatMap((name) => filesIn(`${place}/${name}`));
}

/**
 * Returns a hash of the names and contents of those files that exist.
 *
 * @param {string[]} files
 * @returns {string}
 */
function hashOf(files) {
  const hash = createHash('sha256');
  for (const file of files.filter(existsSync))
    hash.update(`\0${file}\0`).update(readFileSync(file));
  return hash.digest('hex');
}

/**
 * @param {string} message
 * @returns {never}
 */
function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
