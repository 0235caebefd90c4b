/**
 * The package as users get it: packed, installed outside of the checkout, and run by each supported
 * Node.js.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { cp, mkdir, readdir, readFile, rename, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { TESTED_MAJORS } from '../../../lib/io/node-internals.ts';
import { adminHeaders } from '../../support/admin-token.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import {
  HAS_NODE_PACKAGES,
  installNode,
  npm,
  pack,
  REPOSITORY,
  run,
  tryWith,
  VERSION,
} from './installation.ts';
import { assertHasDeployFiles, assertHasManual } from './shipped-files.ts';
import { assertCommonJsRuns, assertExamplesRun, assertPagesCompile } from './user-programs.ts';

/** The first versions of `engines`, the one without `reusePort`, and the newest of later lines. */
const OTHER_VERSIONS = ['20.19.0', '22.3.0', '23.0.0', '22', '24'];
const SUPPORTED = HAS_NODE_PACKAGES ? OTHER_VERSIONS : [];
const UNSUPPORTED = HAS_NODE_PACKAGES ? ['21.7.3', '22.2.0'] : [];

/** The tests that fail if a private API of Node.js changes its meaning: a file, and its options. */
const PATCH_TESTS = [
  ['unit/server/io/tuning/read-buffer'],
  ['unit/server/io/tuning/socket-hooks'],
  ['unit/server/io/sockets/socket-input'],
  ['unit/server/io/sockets/tcp-transport'],
  ['unit/security/tls/io/tls-acceptor', '--test-name-pattern=renegotiation'],
  ['system/fault/log-output', '--test-name-pattern=terminal is stopped'],
] as const;

/** Files that a start may load. Hundreds of modules take several times longer than their bundle. */
const MOST_FILES = 15;

const TYPES = `
import { connect, type NodeStat, type OkapiClient } from 'okapi';
const client: OkapiClient = await connect({ servers: 'localhost:2181', retry: false });
const stat: NodeStat | null = await client.exists('/');
const version: number | undefined = stat?.version;
// @ts-expect-error: a path is text
await client.getData(version);
`;

/** A module that makes Node.js print the URL of each module that it loads. */
const PRINT_LOADED = moduleOf(`
import { register } from 'node:module';
register(${JSON.stringify(
  moduleOf(`
import { writeSync } from 'node:fs';
export function load(url, context, next) {
  writeSync(2, url + '\\n');
  return next(url, context);
}`),
)});`);

function moduleOf(text: string): string {
  return `data:text/javascript,${encodeURIComponent(text)}`;
}

test('private APIs are used on exactly the major versions of Node.js that are tested', async () => {
  const { config } = JSON.parse(await readFile(`${REPOSITORY}/package.json`, 'utf8'));
  const majors = [...OTHER_VERSIONS, config.node].map((version) => Number.parseInt(version, 10));
  assert.deepEqual(new Set(TESTED_MAJORS), new Set(majors));
});

describe('the packed package', () => {
  let temp: TempDir;
  let project: string;
  let packed: string;

  before(async () => {
    temp = await makeTempDir('package');
    project = path.join(temp.path, 'project');
    await mkdir(project);
    const builtAt = async () => (await stat(`${REPOSITORY}/dist/cli/bundle`)).mtimeMs;
    const builtMs = await builtAt();
    const status = () => run('git', ['status', '--porcelain'], { cwd: REPOSITORY });
    const statusBefore = await status();
    packed = await pack(temp.path);
    assert.deepEqual(await status(), statusBefore);
    assert.equal(await builtAt(), builtMs, 'the bundle that other tests run was written again');
    await writeFile(path.join(project, 'package.json'), '{"type":"module","private":true}');
    await npm(project, 'install', packed);
  });
  after(() => temp.remove());

  test('has the bundle, the console and the client, and no other modules or tests', async () => {
    const folder = path.join(project, 'node_modules/okapi');
    const files = await readdir(folder, { recursive: true });
    const others = files
      .filter((file) => /\.([cm]?[jt]s|map)$/.test(file))
      .filter((file) => !file.startsWith('deploy/helm/scripts/'))
      .filter(
        (file) => !/^(node_modules|examples|client\/dist|dist\/cli\/bundle|dist\/ui)\//.test(file),
      );
    assert.deepEqual(others.toSorted(), ['dist/cli/main.js', 'scripts/require-build.js']);
    assert(files.includes('dist/cli/bundle/server-script.js.map'));
    // Only the Node.js that has packed it could use its bytecode.
    assert(!files.some((file) => file.endsWith('.cache')));
    for (const [program, ...args] of [
      [process.execPath, path.join(folder, 'dist/cli/main.js')],
      [path.join(folder, 'cli/container/bin/zkServer.sh')],
    ]) {
      assert.match((await run(program!, [...args, 'version'])).stdout, VERSION);
    }
  });

  test('runs if the time of its files is 0, as in reproducible images', async () => {
    const copy = path.join(temp.path, 'timeless');
    await cp(path.join(project, 'node_modules/okapi'), copy, { recursive: true });
    await utimes(path.join(copy, 'dist/cli/bundle/run-process.js'), 0, 0);
    const { stdout } = await run(process.execPath, [`${copy}/dist/cli/main.js`, 'version']);
    assert.match(stdout, VERSION);
  });

  test('has the deployment files', () => assertHasDeployFiles(`${project}/node_modules/okapi`));

  test('has the manual, and every file that it links to', () =>
    assertHasManual(`${project}/node_modules/okapi`));

  test('has the licence of jute-ts, as has the package of that workspace', async () => {
    const licence = await readFile(`${REPOSITORY}/LICENSE`, 'utf8');
    const bundled = `${project}/node_modules/okapi/node_modules/jute-ts/LICENSE`;
    assert.equal(await readFile(bundled, 'utf8'), licence);
    const own = await pack(temp.path, '-w', 'jute-ts');
    assert.equal((await run('tar', ['-xOzf', own, 'package/LICENSE'])).stdout, licence);
  });

  test('answers the first scrape after the package was removed', async () => {
    const port = await freePort();
    const modules = path.join(project, 'node_modules');
    const args = [`${modules}/okapi/dist/cli/main.js`, 'server', String(port), `${temp.path}/gone`];
    const server = new ChildHandle(
      spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] }),
    );
    try {
      while (!(await fourLetterWord(port, 'srvr').catch(() => '')).includes('Mode:')) {
        assert(!server.ended, server.log);
      }
      const headers = await adminHeaders(port);
      await rename(modules, `${modules}-removed`);
      const get = async (target: string): Promise<string> =>
        (await fetch(`http://127.0.0.1:${port}${target}`, { headers })).text();
      const [metrics, search] = await Promise.all([
        get('/metrics'),
        get('/api/v1/search?path=/&name=x'),
      ]).finally(() => rename(`${modules}-removed`, modules));
      assert.match(metrics, /^nodejs_version_info/m);
      assert.match(search, /"UNAVAILABLE".*restart/);
    } finally {
      await server.end();
    }
  });

  test('loads a few files of its own to start a server, and neither LMDB nor other packages', async () => {
    const port = await freePort();
    const folder = path.join(project, 'node_modules/okapi');
    const main = path.join(folder, 'dist/cli/main.js');
    const args = ['--import', PRINT_LOADED, main, 'server', String(port), `${temp.path}/few-files`];
    const server = new ChildHandle(
      spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] }),
    );
    try {
      let answer = '';
      while (!answer.includes('Mode:')) {
        assert(!server.ended, server.log);
        answer = await fourLetterWord(port, 'srvr').catch(() => '');
      }
      const loaded = server.log.match(/^file:.+$/gm)?.map((url) => fileURLToPath(url)) ?? [];
      const names = loaded.map((file) => path.relative(folder, file));
      assert(names.includes('dist/cli/bundle/run-server.js'), names.join('\n'));
      assert(
        names.every((name) => name.startsWith('dist/cli/')),
        names.join('\n'),
      );
      assert(!names.some((name) => name.includes('console')), names.join('\n'));
      assert(names.length <= MOST_FILES, names.join('\n'));
    } finally {
      await server.end();
    }
  });

  test(`runs a server and a client with this Node.js (${process.version})`, () =>
    tryWith(process.execPath, project));

  for (const version of SUPPORTED) {
    test(`runs a server, a client and the tests of patches with Node.js ${version}`, async () => {
      const node = await installNode(version, temp);
      await tryWith(node, project);
      for (const [file, ...options] of PATCH_TESTS) {
        const args = ['--test-reporter=tap', ...options, `${REPOSITORY}/dist/test/${file}.test.js`];
        const { stdout } = await run(node, args, { env: { PATH: process.env['PATH'] } });
        assert.match(stdout, /^# pass [1-9]/m, file);
      }
    });
  }

  for (const version of UNSUPPORTED) {
    test(`refuses Node.js ${version} with a message`, async () => {
      const main = path.join(project, 'node_modules/okapi/dist/cli/main.js');
      await assert.rejects(run(await installNode(version, temp), [main, 'version']), {
        code: 1,
        stderr: new RegExp(`^okapi cannot run on Node.js ${version}: it needs 20.19 .*\\n$`),
      });
    });
  }

  test('brings the types of the client', async () => {
    await writeFile(path.join(project, 'types.ts'), TYPES);
    const tsc = path.join(REPOSITORY, 'node_modules/.bin/tsc');
    const types = path.join(REPOSITORY, 'node_modules/@types');
    const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2023'];
    await run(tsc, [...options, '--types', 'node', '--typeRoots', types, 'types.ts'], {
      cwd: project,
    });
  });

  test('has examples that compile and run', () => assertExamplesRun(project));

  test('has the types that the recipe pages use', () => assertPagesCompile(project));

  test('gives CommonJS one client for its three entries', () => assertCommonJsRuns(project));

  test('installs the command with -g', async () => {
    const prefix = path.join(temp.path, 'global');
    await npm(temp.path, 'install', '-g', '--prefix', prefix, packed);
    const { stdout } = await run(path.join(prefix, 'bin/okapi'), ['version']);
    assert.match(stdout, VERSION);
  });
});

test('npm start hands SIGTERM to the server', async () => {
  const port = await freePort();
  const temp = await makeTempDir('npm-start');
  const args = ['start', '--', String(port), temp.path];
  const npmProcess = spawn('npm', args, { cwd: REPOSITORY, stdio: ['ignore', 'pipe', 'pipe'] });
  const handle = new ChildHandle(npmProcess);
  try {
    let answer = '';
    while (!answer.includes('Mode:')) {
      answer = await fourLetterWord(port, 'srvr').catch(() => '');
      if (handle.ended) throw new Error(handle.log);
    }
    await handle.kill('SIGTERM');
    await assert.rejects(fourLetterWord(port, 'ruok'), /ECONNREFUSED/);
  } finally {
    await handle.end();
    await temp.remove();
  }
});
