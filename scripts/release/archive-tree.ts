/** The files of the archive. Its `lib/` has the layout of the npm package, and Node.js. */
import { chmod, cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readLicenses } from '../licenses.ts';
import { runTool } from './run-tool.ts';

const PROGRAM = ['dist/cli/main.js', 'dist/cli/bundle', 'dist/ui', 'cli/container/bin/zkCli.sh'];
const DOCUMENTS = [
  ...['README.md', 'CHANGELOG.md', 'SECURITY.md', 'LICENSE', 'zoo.cfg.example'],
  ...['docs', 'client/README.md', 'deploy/grafana', 'deploy/prometheus'],
];
/** Licences of the C libraries in the native part of `lmdb`, below its `dependencies/`. */
const NATIVE_LICENSES = [
  'lmdb/libraries/liblmdb/COPYRIGHT',
  'lmdb/libraries/liblmdb/LICENSE',
  'lz4/lib/LICENSE',
];

/** Writes the content of the archive to the new folder `tree`, from the build in this directory. */
export async function writeArchiveTree(
  tree: string,
  { nodeFolder }: { readonly nodeFolder: string },
): Promise<void> {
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

  const node = `${tree}/lib/node`;
  const ofLmdb = filesOfLmdb(node);
  for (const file of ofLmdb) {
    await copy(file, `lib/${file}`);
    await chmod(`${tree}/lib/${file}`, 0o644);
  }
  // A server without LMDB would start, and only lack its checkpoints.
  runTool(node, ['-e', "require('lmdb')"], { cwd: `${tree}/lib` });

  await copy(`${nodeFolder}/LICENSE`, 'licenses/node.txt');
  await copy('dist/cli/bundle/LICENSES.txt', 'licenses/server.txt');
  await copy('dist/ui/LICENSES.txt', 'licenses/console.txt');
  let licenses = await readLicenses(ofLmdb);
  for (const file of NATIVE_LICENSES) {
    licenses += `\n== ${file} ==\n\n${await readFile(`node_modules/lmdb/dependencies/${file}`)}`;
  }
  await writeFile(`${tree}/licenses/lmdb.txt`, licenses);

  const cacheModule = JSON.stringify(path.resolve('dist/cli/io/code-cache.js'));
  const script = `${tree}/lib/dist/cli/bundle/server-script.js`;
  runTool(node, ['-e', `require(${cacheModule}).writeCodeCache(process.argv[1])`, script]);
  // The clone can have the modes of any umask.
  runTool('chmod', ['-R', 'u=rwX,go=rX', tree]);
}

/**
 * Returns the files that `node` loads for the only package outside of the bundle, with what it
 * needs to find them. The rest of these packages is sources, and binaries for other systems.
 */
function filesOfLmdb(node: string): readonly string[] {
  const list = "require('lmdb'); JSON.stringify(Object.keys(require.cache))";
  const loaded: readonly string[] = JSON.parse(runTool(node, ['-p', list]));
  const files = loaded.flatMap((absolute) => {
    const file = path.relative('.', absolute);
    const [folder] = /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)!;
    // A package with a binary is found by its empty entry file.
    return [
      file,
      `${folder}/package.json`,
      ...(file.endsWith('.node') ? [`${folder}/index.js`] : []),
    ];
  });
  return [...new Set(files)];
}
