/** Programs of users, compiled and run in a strict project that has installed the package. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import * as client from '../../../client/index.ts';
import * as recipes from '../../../client/recipes/index.ts';

const REPOSITORY = path.resolve(import.meta.dirname, '../../../..');
const run = promisify(execFile);

/** The whole output of each example. */
const OUTPUTS: Readonly<Record<string, RegExp>> = {
  configuration: /^log-level is info\nlog-level has changed from info to debug\n$/,
  lock: /^(?:the balance is [123]0, written with fencing token \d+\n){2}the balance is 30, .*\n$/,
  membership:
    /^\w+ is the master of ada, ben, cyd, .*\n\w+ is the master of \w+, \w+, and leaves\n(\w+) is the master of \1, and leaves\n$/,
  naming:
    /^billing runs on billing-1 and billing-2\nbilling-1 has stopped\nthe next call goes to billing-2:8080\n$/,
  queue: /^ada takes resize, .*\nben does resize\nben does upload\nben does notify\n$/,
};

const COMMONJS = `
const { connect, ZkError } = require('okapi');
const { Counter } = require('okapi/recipes');
const { startServer } = require('okapi/testing');
startServer().then(async (server) => {
  const client = await connect(server.address);
  const counter = new Counter(client, '/count');
  await counter.add(2);
  await server.expireSession(client);
  console.log(await counter.get().catch((error) => error instanceof ZkError));
});
`;

/** Compiles and runs the examples of the installed package. */
export async function assertExamplesRun(project: string): Promise<void> {
  const folder = path.join(project, 'examples');
  await cp(path.join(project, 'node_modules/okapi/examples'), folder, { recursive: true });
  assert.deepEqual(await compile(project, ['-p', 'examples']), []);
  const names = (await readdir(folder)).flatMap((file) => /^(.*)\.ts$/.exec(file)?.[1] ?? []);
  assert.deepEqual(names.toSorted(), Object.keys(OUTPUTS));
  for (const name of names) {
    const { stdout, stderr } = await run(process.execPath, [`dist/examples/${name}.js`], {
      cwd: project,
      env: { ...process.env, OKAPI_SERVER: '' },
    });
    assert.match(stdout, OUTPUTS[name]!);
    assert.equal(stderr, '');
  }
}

/** Loads the three entries by `require`. An error of a recipe has the class of the client's. */
export async function assertCommonJsRuns(project: string): Promise<void> {
  await writeFile(path.join(project, 'program.cjs'), COMMONJS);
  const { stdout } = await run(process.execPath, ['program.cjs'], { cwd: project });
  assert.equal(stdout, 'true\n');
}

/**
 * Checks the types of the code blocks of the recipe pages. A block may omit its imports, and use
 * `client` and `signal`. Other undeclared names in lower case stand for the reader's code.
 */
export async function assertPagesCompile(project: string): Promise<void> {
  const declare = (entry: string, exported: object): readonly string[] =>
    Object.keys(exported).map(
      (name) => `declare const ${name}: typeof import('${entry}').${name};`,
    );
  const globals = [
    "declare const client: import('okapi').OkapiClient, signal: AbortSignal;",
    ...declare('okapi', client),
    ...declare('okapi/recipes', recipes),
  ];
  const folder = path.join(project, 'page');
  await mkdir(folder);
  await writeFile(path.join(folder, 'globals.d.ts'), globals.join('\n'));
  await cp(path.join(REPOSITORY, 'examples/tsconfig.json'), path.join(folder, 'tsconfig.json'));
  for (const file of ['docs/recipes.md', 'docs/reference/recipes.md']) {
    const page = await readFile(path.join(REPOSITORY, file), 'utf8');
    const blocks = [...page.matchAll(/^```ts\n(.*?)^```/gms)];
    assert(blocks.length > 0);
    for (const { 1: code, index } of blocks) {
      const line = page.slice(0, index).split('\n').length;
      const name = `${file.replaceAll('/', '-')}-after-line-${line}.ts`;
      await writeFile(path.join(folder, name), `${code}export {};\n`);
    }
  }
  const errors = await compile(project, ['-p', 'page', '--noEmit']);
  const isOfReader = /Cannot find name '[a-z]|shorthand property '[a-z]/;
  assert.deepEqual(
    errors.filter((error) => !isOfReader.test(error)),
    [],
  );
}

/** Resolves with the compiler's errors. */
async function compile(project: string, args: readonly string[]): Promise<readonly string[]> {
  const tsc = path.join(REPOSITORY, 'node_modules/.bin/tsc');
  const types = path.join(REPOSITORY, 'node_modules/@types');
  return await run(tsc, [...args, '--typeRoots', types], { cwd: project }).then(
    () => [],
    ({ stdout, message }: Error & { stdout?: string }) =>
      (stdout || message).trim().split(/\n(?! )/),
  );
}
