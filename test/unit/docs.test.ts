import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { dashed, entriesOf } from '../../cli/command/command.ts';
import { COMMAND_TABLE } from '../../cli/command-table.ts';
import { findKey, KEY_NAMES } from '../../config/keys/keys.ts';
import { withSlashes } from '../../lib/file-path.ts';
import { GENERATED_PAGES } from '../../scripts/docs/pages.ts';
import { REPOSITORY } from '../support/repository.ts';

for (const [file, render] of GENERATED_PAGES) {
  test(`docs/${file} is what npm run docs writes`, async () => {
    const committed = await readFile(path.join(REPOSITORY, 'docs', file), 'utf8');
    assert.equal(committed, await render(), 'run npm run docs and commit the result');
  });
}

async function readPages() {
  const files = await readdir(path.join(REPOSITORY, 'docs'), { recursive: true });
  const pages = files.map((name) => `docs/${withSlashes(name)}`);
  const names = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', 'SECURITY.md', ...pages];
  return Promise.all(
    names
      .filter((name) => name.endsWith('.md'))
      .map(async (name) => ({
        name,
        text: await readFile(path.join(REPOSITORY, name), 'utf8'),
      })),
  );
}

/** Returns the anchors of each page. */
async function readHeadings() {
  return new Map(
    (await readPages()).map(({ name, text }) => [
      name,
      new Set([...text.matchAll(/^#+ (.*)$/gm)].map(([, title = '']) => anchorOf(title))),
    ]),
  );
}

test('links between pages lead to files and headings that exist', async () => {
  const pages = await readPages();
  assert.ok(pages.length > 10);
  const headings = await readHeadings();
  const broken: string[] = [];
  for (const { name, text } of pages) {
    const prose = text.replace(/```.*?```|`[^`\n]*`/gs, '');
    for (const [, target = ''] of prose.matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(target)) continue;
      const [file = '', anchor] = target.split('#');
      const full = file === '' ? name : path.posix.join(path.posix.dirname(name), file);
      const hasAnchor = anchor === undefined || headings.get(full)?.has(anchor);
      // The manual ships without the tests.
      const isShipped = !(name.startsWith('docs/') && full.startsWith('test/'));
      const exists = isShipped && existsSync(path.join(REPOSITORY, full));
      if (!exists || !hasAnchor) broken.push(`${name}: ${target}`);
    }
  }
  assert.deepEqual(broken, []);
});

test('each advisory in the table of SECURITY.md has a test with its id in the title', async () => {
  const page = await readFile(path.join(REPOSITORY, 'SECURITY.md'), 'utf8');
  const ids = [...page.matchAll(/^\| (CVE-[\d-]+) /gm)].map(([, id = '']) => id);
  assert.ok(ids.length > 0);
  let titles = '';
  for (const layer of ['test/unit', 'test/system/e2e', 'test/compat']) {
    const folder = path.join(REPOSITORY, layer);
    for (const name of await readdir(folder, { recursive: true })) {
      if (!name.endsWith('.test.ts')) continue;
      const text = await readFile(path.join(folder, name), 'utf8');
      titles += text.match(/\btest\(\s*['`].*CVE-.*/g) ?? '';
    }
  }
  const untested = ids.filter((id) => !titles.includes(id));
  assert.deepEqual(untested, []);
});

function anchorOf(title: string): string {
  return title
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

test('docs/README.md names every other page of docs/', async () => {
  const index = await readFile(path.join(REPOSITORY, 'docs/README.md'), 'utf8');
  const missing = (await readPages())
    .filter(({ name }) => name.startsWith('docs/') && name !== 'docs/README.md')
    .map(({ name }) => path.posix.relative('docs', name))
    .filter((name) => !index.includes(`](${name})`));
  assert.deepEqual(missing, []);
});

/** Returns the code spans and the lines of the code blocks of all pages but the changelog. */
async function readCode() {
  const pages = (await readPages()).filter(({ name }) => name !== 'CHANGELOG.md');
  return pages.flatMap(({ name, text }) =>
    [...text.matchAll(/^ *```.*\n([\s\S]*?)^ *```|`([^`]+)`/gm)].flatMap(([, block, span]) => {
      const lines = block?.replaceAll('\\\n', '').split('\n') ?? [span!.replace(/\s+/g, ' ')];
      return lines.map((code) => ({ name, code, isSpan: span !== undefined }));
    }),
  );
}

const SOURCE_FOLDERS =
  'backup cli client config console deploy election examples health history lib protocol scripts security server storage subtree test vip'.split(
    ' ',
  );

/** Returns the paths of the files and folders below `SOURCE_FOLDERS`. */
async function listSources(): Promise<readonly string[]> {
  const paths: string[] = [];
  for (const folder of SOURCE_FOLDERS.filter((it) => existsSync(path.join(REPOSITORY, it)))) {
    const names = await readdir(path.join(REPOSITORY, folder), { recursive: true });
    paths.push(folder, ...names.map((name) => `${folder}/${name}`));
  }
  return paths.map(withSlashes).filter((it) => !/\/(node_modules|dist|target)\//.test(it));
}

test('the source paths that the pages name exist', async () => {
  const sources = (await listSources()).map((it) => `/${it}\n`).join('');
  const isPath = new RegExp(`^(${SOURCE_FOLDERS.join('|')})/\\S*$|^[\\w*<][\\w./*<>-]*\\.ts$`);
  const missing = (await readCode()).filter(({ code }) => {
    // CONTRIBUTING.md forbids the name utils.ts.
    if (!isPath.test(code) || code === 'utils.ts') return false;
    // A page may omit the leading folders, and write `*`, `…` or `<name>` for a part of a name.
    const parts = code.replace(/\/$/, '').split(/\*+|…|<\w+>/);
    const pattern = parts.map((part) => part.replace(/\W/g, '\\$&')).join('.*');
    return !new RegExp(`/${pattern}\n`).test(sources);
  });
  assert.deepEqual(missing, []);
});

/** Returns the references to the manual, with their headings: `#anchor`, or a title in quotes. */
function referencesIn(source: string) {
  // Joins the lines of comments and the parts of strings.
  const text = source.replace(/['`] \+\n *['`]|\\(?=")/g, '').replace(/\n *(\*|\/\/|#)? */g, ' ');
  const reference = /(?:"([^"]+)" in )?\b(docs\/[\w/-]+\.md)(?:#([\w-]+)|, "([^"]+)")?/g;
  return [...text.matchAll(reference)].map(([, before, page = '', anchor, after]) => ({
    page,
    anchor: anchor ?? anchorOf(before ?? after ?? ''),
  }));
}

test('a reference to the manual is found in each of its forms', () => {
  for (const source of [
    'runbook: docs/a/b.md#locked-out',
    'fail "see \\"Locked out\\" in docs/a/b.md"',
    `'see "Locked out" ' +\n  'in docs/a/b.md'`,
    '/** See docs/a/b.md, "Locked\n * out". */',
  ]) {
    assert.deepEqual(referencesIn(source), [{ page: 'docs/a/b.md', anchor: 'locked-out' }]);
  }
});

test('the pages and headings that messages, alerts and comments name exist', async () => {
  const headings = await readHeadings();
  const found = ['zoo.cfg.example', ...(await listSources())]
    .filter((file) => !/^(test|protocol\/jute-ts)\//.test(file))
    .filter((file) => statSync(path.join(REPOSITORY, file)).isFile())
    .flatMap((file) => {
      const text = readFileSync(path.join(REPOSITORY, file), 'utf8');
      return text.includes('docs/') ? referencesIn(text).map((it) => ({ file, ...it })) : [];
    });
  assert.ok(found.length > 30);
  const missing = found.filter(({ page, anchor }) =>
    anchor === '' ? !headings.has(page) : !headings.get(page)?.has(anchor),
  );
  assert.deepEqual(missing, []);
});

/** Names that look like keys of zoo.cfg, and belong to other files or programs. */
const OTHER_KEYS = [
  /^key$/, // A placeholder.
  /^(okapi|zookeeper)\./, // The client configuration.
  /^(user_\w+|username|password|principal)$/, // JAAS.
  /^(net\.|arp_)/, // sysctl.
  /^(tls|global|prometheus|config|backup|restore|s3|serviceAccount|persistence|changeCheck)\./, // Values of Helm charts.
  /^(podAntiAffinityPreset|minServerId|fullnameOverride|staticMembers)$/,
  /^readinessProbe\./,
  /^area$/, // A label of Prometheus.
];

test('the keys of zoo.cfg that the pages name exist', async () => {
  const prefixes = new Set(
    KEY_NAMES.filter((it) => it.includes('.')).map((it) => it.split('.')[0]),
  );
  const unknown = (await readCode()).filter(({ code, isSpan }) => {
    const [, key, value] =
      /^([a-z4][\w-]*(?:\.[\w-]+)*|\w+Provider(?:\.\w+)+)(=\S*)?$/.exec(code) ?? [];
    if (key === undefined || OTHER_KEYS.some((it) => it.test(key))) return false;
    // Without a value, only the prefix tells a key from the name of a file or a field.
    const hasPrefix = isSpan && key.includes('.') && prefixes.has(key.split('.')[0]);
    const isFile = /\.(ts|js|json|md|pem|cfg|ya?ml|sh|env|conf|properties|bak)$/.test(key);
    if (value === undefined && (!hasPrefix || isFile)) return false;
    return findKey(key.replace(/\.N$/, '.1')) === undefined;
  });
  assert.deepEqual(unknown, []);
});

test('the commands and options that the pages name exist', async () => {
  const commands = new Map<string, Set<string>>();
  for (const { name, load } of entriesOf(COMMAND_TABLE)) {
    const { options, examples } = (await load()).text;
    // An example can pass options to another program.
    const shown = examples.flatMap(([line]) => line.match(/--[a-z-]+/g) ?? []);
    commands.set(name, new Set(['--help', ...options.map((it) => dashed(it.name)), ...shown]));
  }
  const groups = new Set([...commands.keys()].map((it) => /^(\S+) /.exec(it)?.[1]));
  const invocation =
    /(?:^|\$ |sudo |do |&& |\) | {2})okapi ([a-z][a-z-]*)(?: ([a-z]+)\b)?([^|;#'&]*)/g;
  const unknown: string[] = [];
  for (const { name, code } of await readCode()) {
    for (const [, first = '', second, rest = ''] of code.matchAll(invocation)) {
      if (first === 'help' || (second === undefined && groups.has(first) && rest === '')) continue;
      const known = commands.get(`${first} ${second}`) ?? commands.get(first);
      const options = [...rest.matchAll(/ (--[a-z-]+)/g)].map(([, option = '']) => option);
      if (known === undefined || !options.every((it) => known.has(it))) {
        unknown.push(`${name}: ${code}`);
      }
    }
  }
  assert.deepEqual(unknown, []);
});

test('the npm scripts that the pages name exist', async () => {
  const { scripts } = JSON.parse(await readFile(path.join(REPOSITORY, 'package.json'), 'utf8'));
  const unknown = (await readCode()).filter(({ code }) =>
    [...code.matchAll(/npm run (\w[\w:-]*\w)(?=\s|$)/g)].some(([, it = '']) => !(it in scripts)),
  );
  assert.deepEqual(unknown, []);
});

test('no page has the marks of a merge conflict', async () => {
  for (const { name, text } of await readPages()) assert(!/^(<{7}|>{7}) /m.test(text), name);
});
