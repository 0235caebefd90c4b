/** The files of the archive. Its `lib/` has the layout of the npm package, and Node.js. */
import { existsSync, readFileSync } from 'node:fs';
import { chmod, cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readLicenses } from '../licenses.ts';
import type { Architecture } from './architecture.ts';
import { fetchPackage } from './fetch-package.ts';
import { ReleaseError, runTool } from './run-tool.ts';

const PROGRAM = ['dist/cli/main.js', 'dist/cli/bundle', 'dist/ui', 'cli/container/bin/zkCli.sh'];
const DOCUMENTS = [
  ...['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md', 'LICENSE', 'zoo.cfg.example'],
  ...['docs', 'examples', 'client/README.md', 'protocol/jute-ts/README.md'],
  ...['README.md', 'grafana', 'helm', 'kubernetes', 'prometheus'].map((it) => `deploy/${it}`),
];
/** Licences of the C libraries in the native part of `lmdb`, below its `dependencies/`. */
const NATIVE_LICENSES = [
  'lmdb/libraries/liblmdb/COPYRIGHT',
  'lmdb/libraries/liblmdb/LICENSE',
  'lz4/lib/LICENSE',
];
/** Loads the packages outside of the bundle. */
const LOAD_NATIVE = "require('lmdb'); require('koffi')";
/** The binary of a native package that works with every version of Node.js. */
const BINDING = 'node.napi.glibc.node';

export type TreeOptions = {
  readonly architecture: Architecture;
  /** An unpacked Node.js for that architecture. */
  readonly nodeFolder: string;
  /** Temporary folder for downloads. */
  readonly work: string;
};

/** Writes the content of the archive to the new folder `tree`, from the build in this directory. */
export async function writeArchiveTree(tree: string, options: TreeOptions): Promise<void> {
  const { architecture, nodeFolder } = options;
  if (!existsSync('cli/container/bin')) {
    throw new ReleaseError(
      'cannot write the archive: this checkout has no symbolic links; run node scripts/links.js copy',
    );
  }
  const copy = (from: string, to: string): Promise<void> =>
    cp(from, path.join(tree, to), { recursive: true, dereference: true });
  await copy('deploy/archive', '.');
  await mkdir(`${tree}/logs`);
  for (const file of DOCUMENTS) await copy(file, file);
  for (const file of PROGRAM) await copy(file, `lib/${file}`);
  await copy(`${nodeFolder}/bin/node`, 'lib/node');
  const { name, version, type } = JSON.parse(await readFile('package.json', 'utf8'));
  await writeFile(`${tree}/lib/package.json`, `${JSON.stringify({ name, version, type })}\n`);
  // The command calls itself `okapi` in its hints if its file has that name.
  await writeFile(`${tree}/lib/okapi`, "import './dist/cli/main.js';\n");
  // Its first line would run another Node.js.
  const main = `${tree}/lib/dist/cli/main.js`;
  await writeFile(main, (await readFile(main, 'utf8')).replace(/^#!.*\n/, ''));
  await chmod(main, 0o644);

  const native = nativeFiles(options);
  for (const [file, source] of native) {
    await copy(source, `lib/${file}`);
    await chmod(`${tree}/lib/${file}`, 0o644);
  }

  await copy(`${nodeFolder}/LICENSE`, 'licenses/node.txt');
  await copy('dist/cli/bundle/LICENSES.txt', 'licenses/server.txt');
  await copy('dist/ui/LICENSES.txt', 'licenses/console.txt');
  let licenses = await readLicenses(
    [...native].map(([file, source]) => (file === source ? file : `${tree}/lib/${file}`)),
  );
  for (const file of NATIVE_LICENSES) {
    licenses += `\n== ${file} ==\n\n${await readFile(`node_modules/lmdb/dependencies/${file}`)}`;
  }
  await writeFile(`${tree}/licenses/native.txt`, licenses);

  const script = `${tree}/lib/dist/cli/bundle/server-script.js`;
  // Bytecode is valid only for the Node.js that writes it. Without it, a start takes longer.
  await rm(`${script}.cache`, { force: true });
  if (architecture === process.arch) {
    const node = `${tree}/lib/node`;
    runTool(node, ['-e', LOAD_NATIVE], { cwd: `${tree}/lib` });
    const cacheModule = JSON.stringify(path.resolve('dist/cli/io/code-cache.js'));
    runTool(node, ['-e', `require(${cacheModule}).writeCodeCache(process.argv[1])`, script]);
  }
  // The clone can have the modes of any umask.
  runTool('chmod', ['-R', 'u=rwX,go=rX', tree]);
}

/**
 * Returns the files that Node.js loads for the packages outside of the bundle, with what it
 * needs to find them, each with the path of its content. The rest of these packages is sources, and
 * binaries for other systems.
 */
function nativeFiles({ architecture, work }: TreeOptions): ReadonlyMap<string, string> {
  const list = `${LOAD_NATIVE}; JSON.stringify(Object.keys(require.cache))`;
  const loaded: readonly string[] = JSON.parse(runTool(process.execPath, ['-p', list]));
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  const files = new Map<string, string>();
  for (const absolute of loaded.filter((file) => !/\.node$|@koromix/.test(file))) {
    const file = path.relative('.', absolute);
    const [folder] = /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)!;
    for (const it of [file, `${folder}/package.json`]) files.set(it, it);
  }
  const binaries = [
    { prefix: '@lmdb/lmdb', binding: BINDING },
    { prefix: '@koromix/koffi', binding: `linux_${architecture}/koffi.node` },
    // It has no binary for ARM64.
    { prefix: '@msgpackr-extract/msgpackr-extract', binding: BINDING, isOptional: true },
  ];
  for (const { prefix, binding, isOptional } of binaries) {
    const name = `${prefix}-linux-${architecture}`;
    const folder = `node_modules/${name}`;
    const { version, integrity = 'missing' } = packages[folder];
    const wanted = { spec: `${name}@${version}`, integrity };
    const source = architecture === process.arch ? folder : fetchPackage(wanted, work);
    // A server would start without it, but lack its checkpoints, or keep freed memory.
    if (isOptional !== true && !existsSync(`${source}/${binding}`)) {
      throw new ReleaseError(
        `cannot add ${name}: it has no ${binding}; run npm ci, or use a version that has one`,
      );
    }
    // A package with a binary is found by its entry file.
    for (const it of ['package.json', 'index.js', binding]) {
      if (existsSync(`${source}/${it}`)) files.set(`${folder}/${it}`, `${source}/${it}`);
    }
  }
  return files;
}
