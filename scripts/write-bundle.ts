/**
 * Puts the modules of the command into few files, which load much faster than hundreds of modules.
 * `cli/main.ts` uses them, and the package has only them.
 *
 * Their folder is as deep as `dist/cli/io`, and has the entry files of threads and processes, so
 * that `new URL(..., import.meta.url)` finds the same as in a module.
 */
import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { build, type InputOptions, type OutputOptions, type Plugin } from 'rolldown';
import { writeCodeCache } from '../cli/io/code-cache.ts';
import { readLicenses } from './licenses.ts';
import { moduleToScript } from './module-to-script.ts';
import { writeLibrary } from './write-library.ts';

const FOLDER = 'dist/cli/bundle';

/**
 * Files around a large library that few configurations need. Each becomes a file of its own, which
 * is loaded, synchronously, when one of its functions is first called. It exports only functions.
 */
const DEFERRED = ['security/kerberos/rules/java-pattern.ts', 'security/tls/pkcs12-crypto.ts'];

await rm(FOLDER, { recursive: true, force: true });
const deferred = await Promise.all(DEFERRED.map(writeDeferred));
const stubs = deferred.map(({ stub }) => stub);

const input: InputOptions = {
  plugins: stubs,
  platform: 'node',
  // It finds its native part beside its own files.
  external: ['lmdb'],
  // Otherwise the source maps would name its compiled files.
  resolve: { alias: { 'jute-ts': resolve('protocol/jute-ts/src/index.ts') } },
  // Numbers of operations, errors and so on; this saves processor time in each request.
  optimization: { inlineConst: { mode: 'all', pass: 1 } },
  // The global variable has a getter, which makes `Buffer.allocUnsafe` take twice as long.
  transform: { inject: { Buffer: ['node:buffer', 'Buffer'] } },
};
const output: OutputOptions = {
  dir: FOLDER,
  format: 'esm',
  entryFileNames: '[name].js',
  comments: false,
  // For lib/io/source-frames.ts.
  sourcemap: 'hidden',
  sourcemapExcludeSources: true,
};
// The name has a hash, so that a running server never loads the routes of another release.
const consoleRoutes = await build({
  ...input,
  input: 'server/io/http/console-entry.ts',
  output: { ...output, entryFileNames: '[name]-[hash].js', codeSplitting: false },
});
const bundles = await build([
  // One file for the server: it loads fastest, and the server misses nothing if the package is
  // replaced while it runs. It is a script, because Node.js 20 has no code cache for modules.
  {
    ...input,
    input: { 'server-script': 'cli/run/server/io/run-server.ts' },
    output: { ...output, codeSplitting: false },
    plugins: [
      stubs,
      {
        name: 'the routes of the console are a file of their own',
        resolveId: (id) =>
          id.endsWith('/console-entry.ts')
            ? { id: `./${consoleRoutes.output[0].fileName}`, external: true }
            : null,
      },
    ],
  },
  {
    ...input,
    input: { 'run-server': 'cli/run/server/io/load-server.ts' },
    output,
    plugins: [lazyBuiltins(['run-server'])],
  },
  {
    ...input,
    input: [
      'server/io/threads/socket-thread.ts',
      'storage/io/lmdb-worker.ts',
      'storage/io/lmdb-probe-process.ts',
    ],
    output,
  },
  { ...input, input: 'cli/run/temporary/io/sweeper-process.ts', output },
  { ...input, input: 'cli/data/lock/io/lock-guard-process.ts', output },
  // Apart from those, so that their files do not split into shared ones.
  {
    ...input,
    input: 'server/io/http/history-worker.ts',
    output: { ...output, codeSplitting: false },
  },
  // What every command needs is one file. Each command then loads its own files.
  {
    ...input,
    input: 'cli/run-process.ts',
    output: {
      ...output,
      codeSplitting: {
        groups: [
          { name: 'start', tags: ['$initial'] },
          // So is what a health check needs, and what else a read needs, which would be 40 files.
          // The dots match the path separator of any system.
          { name: 'health-check', test: /cli.ensemble.status.io.run-status\.ts$/ },
          { name: 'session', test: /cli.(connect.io.open-target|data.node.get)\.ts$/ },
        ],
      },
    },
    plugins: [
      stubs,
      {
        name: 'the server is a file of its own',
        resolveId: (id) =>
          id.endsWith('/run-server.ts') ? { id: './run-server.js', external: true } : null,
      },
      leanYargs(),
      lazyBuiltins(['start', 'health-check', 'session', 'yargs-parser']),
    ],
  },
]);
// `okapi/testing`. It creates no clients, so a program still has one copy of the client.
await writeLibrary(FOLDER, { testing: 'cli/testing/index.ts' });
const script = `${FOLDER}/server-script.js`;
await writeFile(script, moduleToScript(await readFile(script, 'utf8')));
writeCodeCache(script);
const modules = [consoleRoutes, ...bundles, ...deferred]
  .flatMap((bundle) => bundle.output)
  .flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
await writeFile(`${FOLDER}/LICENSES.txt`, await readLicenses(modules));

/** Bundles a file of `DEFERRED`, and returns the plugin that puts a stub in its place. */
async function writeDeferred(source: string) {
  // The name has no hash, so that a running server still finds it after the package is replaced.
  const name = `${basename(source, '.ts')}.cjs`;
  const { output } = await build({
    input: source,
    platform: 'node',
    output: { file: `${FOLDER}/${name}`, format: 'cjs', comments: false },
  });
  const [{ exports, moduleIds }] = output;
  // Another of our files would exist twice, and `instanceof` would fail for its classes.
  const own = moduleIds.filter((id) => !/^\0|node_modules/.test(id));
  assert(own.length === 1, `${source} imports only packages`);
  const load = `process.getBuiltinModule('node:module').createRequire(import.meta.url)('./${name}')`;
  const code = exports.map((it) => `export const ${it} = (...args) => ${load}.${it}(...args);`);
  const stub: Plugin = { name, load: (id) => (id === own[0] ? code.join('\n') : null) };
  return { output, stub };
}

/** Every command loads yargs, so it must load quickly, and in any working directory. */
function leanYargs(): Plugin {
  return {
    name: 'yargs without Intl.Segmenter and the working directory',
    // Three copies of it load tables of Unicode, for a help text that we do not print.
    resolveId(id) {
      return id === 'string-width' ? this.resolve('fast-string-width') : null;
    },
    // In a bundle, yargs would search the working directory and its parents for a package.json.
    transform: {
      filter: { id: /yargs.lib.platform-shims.esm\.mjs$/ },
      handler: (code) => ({
        code: code.replace('mainFilename || process.cwd()', '__dirname'),
        map: null,
      }),
    },
  };
}

/** An import of a built-in module calls all its getters, which load further modules. */
function lazyBuiltins(chunks: readonly string[]): Plugin {
  return {
    name: 'these chunks take only what they use of built-in modules',
    renderChunk: (code, { name }) =>
      chunks.includes(name) ? { code: withoutBuiltinImports(code), map: null } : null,
  };
}

/** Lines keep their numbers, so the source map stays valid. */
function withoutBuiltinImports(code: string): string {
  return code.replace(
    /^import (\{[^}]*\}|[\w$]+) from ("(?:node:[^"]+|assert|fs|path|url|util)");$/gm,
    (_, names: string, id: string) =>
      `const ${names.replaceAll(' as ', ': ')} = globalThis.process.getBuiltinModule(${id});`,
  );
}
