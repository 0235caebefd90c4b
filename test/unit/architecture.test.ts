import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { ALLOWED_IMPORTS, findViolations, type SourceFile } from '../support/architecture-rules.ts';
import {
  CLI_ORDER,
  findCircles,
  findDisorder,
  findMutualFolders,
  importGraph,
  SERVER_ORDER,
} from '../support/import-order.ts';
import { REPOSITORY } from '../support/repository.ts';
import { findImports, scanSource } from '../support/source-scanner.ts';

const PARTS = [...ALLOWED_IMPORTS.keys()].filter((it) => it !== 'jute-ts');

async function readSources(): Promise<readonly SourceFile[]> {
  const files: SourceFile[] = [];
  for (const part of PARTS) {
    const folder = path.join(REPOSITORY, part);
    for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
      const full = path.join(entry.parentPath, entry.name);
      const relative = path.relative(REPOSITORY, full).split(path.sep).join('/');
      if (!entry.isFile() || !/\.tsx?$/.test(relative)) continue;
      if (/(^|\/)(node_modules|dist|target)\//.test(relative)) continue;
      files.push({ path: relative, text: await readFile(full, 'utf8') });
    }
  }
  return files;
}

const SOURCES = await readSources();

test('every source file keeps the rules of the house', () => {
  // A check that reads nothing would pass, too.
  for (const part of PARTS) {
    assert(
      SOURCES.some((file) => file.path.startsWith(`${part}/`)),
      `${part}/ has source files`,
    );
  }
  assert.deepEqual(findViolations(SOURCES), []);
});

test('no files or folders import each other, and each layer keeps its order', () => {
  const graph = importGraph(SOURCES.filter((it) => !it.path.startsWith('test/')));
  assert.deepEqual([...findCircles(graph), ...findDisorder(graph)], []);
  assert.deepEqual(findMutualFolders(graph), []);
  const entries = [
    ...SERVER_ORDER.map((entry) => `server/${entry}`),
    ...CLI_ORDER.map((entry) => `cli/${entry}`),
  ];
  const isUsed = (entry: string) => [...graph.keys()].some((it) => it.startsWith(entry));
  assert.deepEqual(entries.filter(isUsed), entries);
});

test('test/ has seven folders', () => {
  const folders = SOURCES.flatMap((it) => /^test\/(\w+)\//.exec(it.path)?.[1] ?? []);
  assert.deepEqual([...new Set(folders)].sort(), [
    'bench',
    'compat',
    'deploy',
    'sim',
    'support',
    'system',
    'unit',
  ]);
});

test('a circle is found if it has only types, and two paths to one file are none', () => {
  const files = [
    { path: 'lib/a.ts', text: "import './b.ts';\nimport './io/c.ts';" },
    { path: 'lib/b.ts', text: "import type { C } from './io/c.ts';" },
  ];
  assert.deepEqual(findCircles(importGraph(files)), []);
  files.push({ path: 'lib/io/c.ts', text: "type B = import('../b.ts').B;" });
  assert.deepEqual(findCircles(importGraph(files)), ['lib/b.ts → lib/io/c.ts → lib/b.ts']);
});

test('two folders that import each other are found at any depth', () => {
  const graph = importGraph([
    { path: 'lib/x/a/one.ts', text: "import '../b/io/two.ts';\nimport '../b/three.ts';" },
    { path: 'lib/x/b/four.ts', text: "import '../a/five.ts';\nimport '../six.ts';" },
  ]);
  assert.deepEqual(findMutualFolders(graph), ['lib/x/b/four.ts imports lib/x/a/five.ts']);
});

test('an import against the order of server/ is found, and so is a folder without a place', () => {
  const graph = importGraph([
    { path: 'server/ops/http/a.ts', text: "import '../admin/b.ts';" },
    { path: 'server/ops/admin/c.ts', text: "import type { D } from '../http/d.ts';" },
    { path: 'server/new/g.ts', text: '' },
  ]);
  assert.deepEqual(findDisorder(graph), [
    'server/ops/admin/c.ts must not import server/ops/http/d.ts; see SERVER_ORDER',
    'server/new/g.ts has no place in SERVER_ORDER',
  ]);
});

test('only mayFollow knows the counter with which an epoch begins', () => {
  const copies = SOURCES.filter(
    ({ path: file, text }) => !file.startsWith('test/') && /\blo [!=]== 1\b/.test(text),
  );
  assert.deepEqual(
    copies.map((file) => file.path),
    ['protocol/zxid.ts'],
  );
});

test('no look-up bypasses isolateLookups', () => {
  const bypass =
    /\b(lookup|lookupService)\b[^;]*from 'node:dns|node:dns\/promises|dns\.promises\.look/;
  const found = SOURCES.filter(
    ({ path: file, text }) => !file.startsWith('test/') && bypass.test(text),
  );
  assert.deepEqual(
    found.map((file) => file.path),
    [],
  );
});

test('no synchronous start of a process bypasses withoutNativeFiles', () => {
  const found = SOURCES.filter(
    ({ path: file, text }) =>
      !/^(test|scripts|protocol)\//.test(file) &&
      /\b(spawn|execFile)Sync\(/.test(text) &&
      !text.includes('withoutNativeFiles('),
  );
  // The guard of `okapi lock` loads no native library.
  assert.deepEqual(
    found.map((file) => file.path),
    ['cli/data/lock/io/process-tree.ts'],
  );
});

/** One bad file each, and what must be said of it. */
const BAD: readonly { readonly path: string; readonly text: string; readonly says: RegExp }[] = [
  {
    path: 'storage/x.ts',
    text: "import { a } from '../server/a.ts';",
    says: /storage must not import server/,
  },
  {
    path: 'storage/x.ts',
    text: "import type { A } from '../election/a.ts';",
    says: /storage must not import election/,
  },
  {
    path: 'protocol/x.ts',
    text: "import { a } from '../storage/a.ts';",
    says: /protocol must not import storage/,
  },
  {
    path: 'protocol/jute-ts/src/runtime/x.ts',
    text: "import { a } from '../../../zxid.ts';",
    says: /jute-ts must not import protocol/,
  },
  {
    path: 'client/x.ts',
    text: "import {\n  a,\n  b,\n} from '../storage/a.ts';",
    says: /x\.ts:1: .*client must not import storage/,
  },
  {
    path: 'server/x.ts',
    text: "import { a } from '../client/a.ts';",
    says: /server must not import client/,
  },
  { path: 'server/x.ts', text: "import '../client/a.ts';", says: /must not import client/ },
  { path: 'server/x.ts', text: "await import('../client/a.ts');", says: /must not import client/ },
  {
    path: 'server/x.ts',
    text: "import { a } from '../test/support/a.ts';",
    says: /nothing imports tests/,
  },
  {
    path: 'server/x.ts',
    text: "import { a } from './io/a.ts';",
    says: /only main\.ts, tests and io\/ import an io/,
  },
  {
    path: 'server/x.ts',
    text: "import { a } from '../examples/a.ts';",
    says: /outside of the house/,
  },
  {
    path: 'cli/io/x.ts',
    text: "import '../../scripts/a.ts';",
    says: /cli must not import scripts/,
  },
  { path: 'server/x.ts', text: "import fs from 'node:fs';", says: /imports node:fs/ },
  { path: 'server/x.ts', text: "import { a } from 'node:fs/promises';", says: /node:fs\/promises/ },
  { path: 'server/x.ts', text: "import net from 'node:net';", says: /imports node:net/ },
  { path: 'server/x.ts', text: "import tls from 'tls';", says: /imports tls/ },
  { path: 'server/x.ts', text: "import { pino } from 'pino';", says: /imports pino/ },
  { path: 'server/x.ts', text: "import { a } from 'node:timers/promises';", says: /node:timers/ },
  { path: 'storage/x.ts', text: 'const a = Date.now();', says: /x\.ts:1: Date in pure code/ },
  { path: 'storage/x.ts', text: '\n\nf(new Date());', says: /x\.ts:3: Date in pure code/ },
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is source code under test
  { path: 'storage/x.ts', text: 'f(`${performance.now()}`);', says: /performance in pure code/ },
  { path: 'election/x.ts', text: 'f(Math.random());', says: /Math\.random in pure code/ },
  { path: 'client/x.ts', text: 'setTimeout(f, 1);', says: /setTimeout in pure code/ },
  { path: 'client/x.ts', text: 'setImmediate(f);', says: /setImmediate in pure code/ },
  { path: 'protocol/x.ts', text: 'f(process.env);', says: /process in pure code/ },
  { path: 'protocol/x.ts', text: 'a.sort((b, c) => b.localeCompare(c));', says: /localeCompare/ },
  { path: 'server/x.ts', text: 'console.log(1);', says: /console in pure code/ },
  { path: 'server/x.ts', text: 'let a = 1;', says: /module-level let/ },
  { path: 'server/io/x.ts', text: 'export let a: number;', says: /module-level let/ },
  { path: 'server/x.ts', text: 'export default class X {}', says: /default export/ },
  { path: 'server/x.ts', text: 'export { a as default };', says: /default export/ },
  { path: 'server/x.ts', text: "export * from './a.ts';", says: /barrel/ },
  { path: 'server/x.ts', text: "export { a } from './a.ts';", says: /barrel/ },
  { path: 'storage/io/x.ts', text: "v8.setFlagsFromString('-a');", says: /affects other threads/ },
  { path: 'server/io/x.ts', text: 'socket.push = f;', says: /patches of Node/ },
  { path: 'lib/io/x.ts', text: 'f(socket._handle);', says: /patches of Node/ },
  { path: 'server/io/x.ts', text: 'setV8Flags();', says: /affects other threads/ },
  { path: 'storage/io/x.ts', text: 'setPriority(0, 10);', says: /affects other threads/ },
  { path: 'server/x.ts', text: "import '../console/a.ts';", says: /must not import console/ },
  {
    path: 'console/x.tsx',
    text: "import { a } from '../server/ops/http/api/api-types.ts';",
    says: /only types/,
  },
  { path: 'console/x.ts', text: "import type { A } from '../client/a.ts';", says: /only types/ },
  { path: 'console/x.ts', text: "await import('node:fs');", says: /no package of the console/ },
  { path: 'console/x.ts', text: 'a.innerHTML = b;', says: /never markup/ },
  { path: 'console/x.tsx', text: '<p dangerouslySetInnerHTML={a} />', says: /never markup/ },
  { path: 'console/x.ts', text: "a.setAttribute('style', b);", says: /inline styles/ },
  { path: 'console/x.ts', text: 'await fetch(a);', says: /requests go through/ },
  { path: 'client/recipes/x.ts', text: "import '../session/a.ts';", says: /only client\/index/ },
  { path: 'client/x.ts', text: "import './recipes/a.ts';", says: /must not import its recipes/ },
  { path: 'server/index.ts', text: '', says: /only a package has an entry file/ },
  { path: 'server/utils.ts', text: '', says: /name it after what it does/ },
  { path: 'server/dataTree.ts', text: '', says: /not kebab-case/ },
  { path: 'protocol/generated/x.ts', text: '/* mine */', says: /not generated/ },
];

for (const { path: file, text, says } of BAD) {
  test(`the rules refuse ${file} with ${JSON.stringify(text)}`, () => {
    const found = findViolations([{ path: file, text }]);
    assert.equal(found.length, 1, found.join('\n'));
    assert.match(found[0] ?? '', says);
  });
}

/** Files that look bad and are not. */
const GOOD: readonly SourceFile[] = [
  { path: 'console/x.tsx', text: "import type { A } from '../server/ops/http/api/api-types.ts';" },
  { path: 'server/x.ts', text: "import { a } from '../storage/a.ts';\nimport 'node:assert';" },
  { path: 'storage/x.ts', text: 'f(new Date(ms).toUTCString(), Date.UTC(2026, 0));' },
  { path: 'storage/x.ts', text: "import type { Int64 } from 'jute-ts';" },
  { path: 'cli/main.ts', text: "import { a } from './io/a.ts';\nprocess.exit(Date.now());" },
  { path: 'server/io/x.ts', text: "import net from 'node:net';\nimport { a } from '../a.ts';" },
  { path: 'test/unit/x.test.ts', text: "import { a } from '../../client/io/a.ts';\nlet b;" },
  { path: 'server/x.ts', text: "// import { a } from '../client/a.ts'\n/* Date.now() */" },
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is source code under test
  { path: 'server/x.ts', text: 'f(\'Date.now()\', "setTimeout", `process.exit() ${a} let b`);' },
  { path: 'server/x.ts', text: 'const quote = /[\'"`]/; f(a / b / c); // Date' },
  {
    path: 'server/x.ts',
    text: 'clock.setTimeout(f); this.process(a); g({ process: 1, Date: 2 });',
  },
  {
    path: 'server/x.ts',
    text: 'type T = { readonly process?: string };\nclass A { #process = 1; }',
  },
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is source code under test
  { path: 'server/x.ts', text: 'function f() { let a = `${(() => { let b; return b; })()}`; }' },
  { path: 'server/x.ts', text: 'for (let i = 0; i < 1; i += 1) f(i);' },
  { path: 'protocol/jute-ts/src/index.ts', text: "export { a } from './a.ts';" },
  {
    path: 'protocol/generated/x.ts',
    text: '// Generated by jute-ts from module a.b. Do not edit: change the schema instead.\n',
  },
];

for (const file of GOOD) {
  test(`the rules accept ${file.path} with ${JSON.stringify(file.text)}`, () => {
    assert.deepEqual(findViolations([file]), []);
  });
}

test('imports are found in all their forms', () => {
  const source = scanSource(
    [
      "import a from 'a';",
      "import * as b from 'b';",
      "import type { C } from 'c';",
      "import d, { e as f } from 'd';",
      "import 'g';",
      "export type { H } from 'h';",
      "const i = await import('i');",
      "type J = import('j').J;",
      "export const k = 'k';",
      "f(`import l from 'l'`);",
    ].join('\n'),
  );
  assert.deepEqual(
    findImports(source).map(({ specifier, line }) => `${line} ${specifier}`),
    ['1 a', '2 b', '3 c', '4 d', '5 g', '6 h', '7 i', '8 j'],
  );
});
