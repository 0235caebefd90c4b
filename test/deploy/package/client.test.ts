/** The package `okapi-client` in a project outside of the checkout, with the tools of `tools/`. */
import assert from 'node:assert/strict';
import { cp, mkdir, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import * as client from '../../../client/index.ts';
import * as recipes from '../../../client/recipes/index.ts';
import { KERBEROS_MODULE } from '../../../security/kerberos/login-options.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { freePort } from '../../support/free-port.ts';
import { Kdc, skipWithoutKdc } from '../../support/kdc.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { saslProperties } from '../../support/sasl-servers.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { PROGRAMS } from './client-programs.ts';
import { HAS_NODE_PACKAGES, npm, pack, REPOSITORY, run } from './installation.ts';

const MOST_BYTES = 600_000;
const NODE = process.execPath;

/** Options of the compiler, and the folders whose programs it compiles. */
const SETTINGS = [
  ['--module commonjs', ['.']],
  ['--module node16 --target es2020 --lib es2020', ['.', 'esm']],
  ['--module esnext --moduleResolution bundler --target es2022 --lib es2022', ['esm']],
] as const;

describe('okapi-client', { skip: skipWithoutKdc() || skipWithoutCertificates('pem') }, () => {
  const cleanups: (() => Promise<void>)[] = [];
  let project: string;
  let installed: string;
  let tools: string;
  let ways: readonly client.ConnectOptions[];

  before(async () => {
    const temp = await makeTempDir('client-package');
    cleanups.push(() => temp.remove());
    // The project finds the tools in its parent folder.
    tools = `${temp.path}/node_modules`;
    project = `${temp.path}/project`;
    installed = `${project}/node_modules/okapi-client`;
    await cp(`${REPOSITORY}/test/deploy/package/tools`, temp.path, { recursive: true });
    await npm(temp.path, 'ci', '--ignore-scripts', '--prefer-offline');
    for (const [file, text] of Object.entries({ ...PROGRAMS, 'package.json': '{}' })) {
      await mkdir(path.dirname(`${project}/${file}`), { recursive: true });
      await writeFile(`${project}/${file}`, text);
    }
    // `npm pack` must build it.
    await rm(`${REPOSITORY}/client/dist`, { recursive: true, force: true });
    await pack(project, '-w', 'okapi-client');
    const readme = await readFile(`${REPOSITORY}/client/README.md`, 'utf8');
    await npm(project, 'install', '--offline', /^npm install (.*)/m.exec(readme)![1]!);
    assert.deepEqual(await readdir(`${project}/node_modules`), [
      '.package-lock.json',
      'okapi-client',
    ]);
    // A copy is quicker than the installation that install.test.ts tests.
    for (const part of ['package.json', 'client/dist', 'dist/cli/main.js', 'dist/cli/bundle']) {
      await cp(`${REPOSITORY}/${part}`, `${project}/node_modules/okapi/${part}`, {
        recursive: true,
      });
    }
    await symlink(`${REPOSITORY}/node_modules/lmdb`, `${tools}/lmdb`);
    ways = await startServers(temp.path, cleanups);
  });
  after(async () => {
    for (const cleanup of cleanups.toReversed()) await cleanup();
  });

  /** Resolves with the output of a program that ends by itself, without an error. */
  async function outputOf(program: string, line: string): Promise<string> {
    const env = { ...process.env, WAYS: JSON.stringify(ways), NO_COLOR: '1', DO_NOT_TRACK: '1' };
    const options = { cwd: project, env, timeout: 180_000 };
    const { stdout, stderr } = await run(program, line.split(' '), options).catch((error) =>
      assert.fail(`${error.message}\n${error.stdout}`),
    );
    return stdout + stderr;
  }
  const esbuild = (line: string): Promise<string> =>
    outputOf(`${tools}/.bin/esbuild`, `--platform=node --log-level=warning ${line}`);

  test('is small, and has only JavaScript, commented types and its documents', async (t) => {
    let bytes = 0;
    for (const file of await readdir(installed, { recursive: true })) {
      const stats = await stat(`${installed}/${file}`);
      if (stats.isDirectory()) continue;
      bytes += stats.size;
      assert.match(file, /^(dist\/.*\.([cm]js|d\.[cm]ts)|LICENSE|README\.md|package\.json)$/);
    }
    t.diagnostic(`${bytes} bytes`);
    assert(bytes <= MOST_BYTES, `${bytes} bytes`);
    const read = (file: string): Promise<string> => readFile(path.resolve(installed, file), 'utf8');
    const { scripts, version } = JSON.parse(await read('package.json'));
    assert.deepEqual(Object.keys(scripts), ['prepack', 'postpack']);
    assert.equal(version, JSON.parse(await read('../okapi/package.json')).version);
    assert.equal(await read('LICENSE'), await read(`${REPOSITORY}/LICENSE`));
    assert.match(await read('dist/types/client/zk-error.d.cts'), /\*\/\nexport declare class Zk/);
  });

  test('gives import and require the same objects, and stacks with names', async () => {
    const expected = {
      'okapi-client': Object.keys(client),
      'okapi-client/recipes': Object.keys(recipes),
      okapi: Object.keys(client),
      'okapi/recipes': Object.keys(recipes),
      'okapi/testing': ['startServer'],
    };
    const line = `--no-experimental-require-module both-forms.mjs ${Object.keys(expected).join(' ')}`;
    const { names, stack } = JSON.parse(await outputOf(NODE, line));
    assert.deepEqual(names, expected);
    assert.match(stack, /at (async )?OkapiClient\.getData .*at async caller /s);
  });

  test("runs its README's example on Apache ZooKeeper", {
    skip: skipWithoutApache(),
  }, async (t) => {
    const server = await startApache();
    t.after(() => server.stop());
    const [, code] = /^```js\n(.*?)^```/ms.exec(await readFile(`${installed}/README.md`, 'utf8'))!;
    assert(code!.includes('localhost:2181'));
    const program = code!.replace('localhost:2181', `127.0.0.1:${server.port}`);
    await writeFile(`${project}/report.mjs`, program);
    assert.match(await outputOf(NODE, 'report.mjs'), /^saved the report with token \d+\n$/);
  });

  for (const [compiler, types] of [
    ['typescript-early', 'types-node-early'],
    ['typescript-late', 'node'],
  ]) {
    for (const [index, [options, folders]] of SETTINGS.entries()) {
      test(`works with ${compiler} ${options}`, async () => {
        const out = `${compiler}-${index}`;
        const files = folders.map((it) => `${it}/main.ts ${it}/expiry.ts`).join(' ');
        const common = `--strict --skipDefaultLibCheck --types ${types} --rootDir . --outDir ${out}`;
        await outputOf(`${tools}/${compiler}/bin/tsc`, `${common} ${options} ${files}`);
        await cp(`${project}/esm/package.json`, `${project}/${out}/esm/package.json`);
        for (const folder of folders) {
          assert.equal(await outputOf(NODE, `${out}/${folder}/main.js`), 'done\n');
        }
      });
    }
  }

  test('works under Jest, with okapi/testing, and leaves nothing open', async () => {
    await esbuild('--format=cjs --outdir=jest exercise.ts expiry.ts');
    const output = await outputOf(`${tools}/.bin/jest`, '--detectOpenHandles jest/lock');
    assert.match(output, /Tests: +3 passed/);
    assert.doesNotMatch(output, /open handle|torn down/);
  });

  test('works under Vitest, with okapi/testing', async () => {
    assert.match(await outputOf(`${tools}/.bin/vitest`, 'run esm/lock'), /Tests +3 passed/);
  });

  for (const options of ['cjs', 'esm', 'cjs --minify', 'esm --minify']) {
    test(`works in a bundle of esbuild --format=${options}`, async () => {
      // There, no package can be found that the bundle lacks.
      const file = options.startsWith('esm') ? '../bundle.mjs' : '../bundle.cjs';
      assert.equal(await esbuild(`--bundle --format=${options} --outfile=${file} main.ts`), '');
      assert.equal(await outputOf(NODE, file), 'done\n');
    });
  }

  test('works on Bun', { skip: !HAS_NODE_PACKAGES && 'needs Linux on x64' }, async () => {
    const bun = `${tools}/@oven/bun-linux-x64-baseline/bin/bun`;
    assert.equal(await outputOf(bun, 'main.ts'), 'done\n');
  });
});

/** Resolves with options for plain text, for TLS with a password, and for Kerberos. */
async function startServers(
  folder: string,
  cleanups: (() => Promise<void>)[],
): Promise<readonly client.ConnectOptions[]> {
  const start = async (name: string, login: string, config = {}): Promise<number> => {
    await writeFile(`${folder}/${name}`, `Server { ${login}; };`);
    const properties = {
      ...saslProperties(`${folder}/${name}`, {}),
      'java.security.krb5.conf': kdc.krb5Conf,
    };
    const server = await startOkapi({ properties, config });
    cleanups.push(() => server.stop());
    return server.port;
  };
  const kdc = await Kdc.create();
  cleanups.push(() => kdc.close());
  const service = 'zookeeper/127.0.0.1';
  const keys = `useKeyTab=true storeKey=true keyTab="${await kdc.addPrincipal(service)}"`;
  const kerberosPort = await start('kerberos', `${KERBEROS_MODULE} ${keys} principal="${service}"`);
  const keytab = await kdc.addPrincipal('alice');

  const certificates = await makeCertificates(folder, { formats: 'pem' });
  const securePort = await freePort();
  const users = 'org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="b0b"';
  const port = await start('digest', users, {
    secureClientPort: String(securePort),
    secureClientPortAddress: '127.0.0.1',
    'ssl.keyStore.location': certificates.server.pem,
    'ssl.trustStore.location': certificates.ca.pem,
  });
  const own = await readFile(certificates.client.pem, 'utf8');
  const tls = { ca: await readFile(certificates.ca.pem, 'utf8'), cert: own, key: own };
  return [
    { servers: `127.0.0.1:${port}` },
    { servers: `127.0.0.1:${securePort}`, tls, sasl: { username: 'bob', password: 'b0b' } },
    {
      servers: `127.0.0.1:${kerberosPort}`,
      sasl: { mechanism: 'GSSAPI', keytab, krb5Conf: kdc.krb5Conf },
    },
  ];
}
