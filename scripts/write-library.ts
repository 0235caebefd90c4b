/**
 * Builds entries that programs can both import and require. The code is CommonJS, which Jest and
 * every Node.js can load, and the ES modules only export it again. So a program has each class
 * once.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { build } from 'rolldown';
import { publicTypes, typesModuleOf } from './public-types.ts';

const VERSION_CHECK = `if (process.getBuiltinModule === undefined) throw new Error(\`Okapi's client cannot run on Node.js \${process.versions.node}: it needs 20.19 or a later 20, or 22.3 or later; install Node.js 26\`);`;

/**
 * Writes `NAME.cjs`, `NAME.mjs` and their types for each entry. The compiler must have run.
 *
 * @param entries the source file of each name
 */
export async function writeLibrary(
  folder: string,
  entries: Readonly<Record<string, string>>,
): Promise<void> {
  const { output } = await build({
    input: entries,
    platform: 'node',
    output: {
      dir: folder,
      format: 'cjs',
      strict: true,
      entryFileNames: '[name].cjs',
      chunkFileNames: '[name].cjs',
      comments: false,
      intro: ({ isEntry }) => (isEntry ? VERSION_CHECK : ''),
    },
    plugins: [
      {
        name: 'a program that is bundled into an ES module has no require',
        renderChunk: (code) =>
          code.replaceAll('require("node:', 'globalThis.process.getBuiltinModule("node:'),
      },
    ],
  });
  const roots: string[] = [];
  for (const chunk of output) {
    if (chunk.type !== 'chunk' || !chunk.isEntry) continue;
    const { name, exports } = chunk;
    const root = `dist/${entries[name]!.replace(/\.ts$/, '.d.ts')}`;
    roots.push(root);
    const types = `export * from './${typesModuleOf(root)}.cjs';\n`;
    await writeFile(`${folder}/${name}.d.cts`, types);
    await writeFile(`${folder}/${name}.d.mts`, types);
    await writeFile(
      `${folder}/${name}.mjs`,
      `export { ${exports.join(', ')} } from './${name}.cjs';\n`,
    );
  }
  for (const [module, text] of publicTypes(roots)) {
    await mkdir(path.dirname(`${folder}/${module}`), { recursive: true });
    await writeFile(`${folder}/${module}.d.cts`, text);
  }
}
