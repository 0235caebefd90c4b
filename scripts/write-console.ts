/**
 * Builds the static files of the web console from `console/` into `dist/ui`.
 *
 * The folder is flat. Every name but `index.html` and `LICENSES.txt` has a hash of the content, so
 * browsers may cache those files for good. Beside each file is a copy with the suffix `.gz`.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { build } from 'rolldown';
import { readLicenses } from './licenses.ts';

const SOURCE = 'console';
const FOLDER = 'dist/ui';

const { output } = await build({
  input: { console: `${SOURCE}/main.tsx` },
  platform: 'browser',
  tsconfig: `${SOURCE}/tsconfig.json`,
  write: false,
  output: {
    format: 'esm',
    minify: true,
    comments: false,
    hashCharacters: 'hex',
    entryFileNames: '[name]-[hash].js',
    chunkFileNames: '[name]-[hash].js',
    // The first screen is one file. Other screens and the editor load on demand.
    codeSplitting: {
      groups: [
        { name: 'start', tags: ['$initial'] },
        // Small files compress badly, so these share one.
        {
          name: 'panels',
          test: /console[\\/]clients[\\/]|last-changes|(search|history|ensemble)-screen/,
        },
      ],
    },
  },
});
const chunks = output.filter((file) => file.type === 'chunk');
const entry = chunks.find((chunk) => chunk.isEntry);
assert(entry !== undefined, 'the bundle has an entry');

await rm(FOLDER, { recursive: true, force: true });
await mkdir(FOLDER, { recursive: true });
for (const chunk of chunks) await write(chunk.fileName, chunk.code);
const icon = await writeHashed('okapi.svg', await readFile(`${SOURCE}/okapi.svg`, 'utf8'));
const style = await writeHashed('console.css', await readStyles());
const head = [
  `<link rel="icon" href="${icon}">`,
  `<link rel="stylesheet" href="${style}">`,
  ...entry.imports.map((name) => `<link rel="modulepreload" href="${name}">`),
  `<script type="module" src="${entry.fileName}"></script>`,
];
const page = await readFile(`${SOURCE}/index.html`, 'utf8');
await write('index.html', page.replace('<!-- files -->', head.join('\n    ')));
await write('LICENSES.txt', await readLicenses(chunks.flatMap((chunk) => chunk.moduleIds)));

async function write(name: string, text: string): Promise<void> {
  await writeFile(`${FOLDER}/${name}`, text);
  await writeFile(`${FOLDER}/${name}.gz`, gzipSync(text, { level: 9 }));
}

/** Writes a file with the hash of `text` in its name, and returns that name. */
async function writeHashed(name: string, text: string): Promise<string> {
  const hash = createHash('sha256').update(text).digest('hex').slice(0, 8);
  const hashed = name.replace('.', `-${hash}.`);
  await write(hashed, text);
  return hashed;
}

/** Returns the styles of uPlot, the shared styles and those of the screens, in this order. */
async function readStyles(): Promise<string> {
  const ofScreens = (await readdir(SOURCE, { recursive: true }))
    .filter((name) => name.endsWith('.css') && name !== 'console.css')
    .sort();
  const files = [
    'node_modules/uplot/dist/uPlot.min.css',
    ...['console.css', ...ofScreens].map((name) => `${SOURCE}/${name}`),
  ];
  const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')));
  return texts
    .join('\n')
    .replace(/\/\*.*?\*\//gs, '')
    .replace(/\s*\n\s*/g, '\n');
}
