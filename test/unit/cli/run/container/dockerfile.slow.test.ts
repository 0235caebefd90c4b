import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmod, cp, mkdir, readFile, readlink, rm, stat, symlink } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { assertServesConsole } from '../../../../support/console-check.ts';
import { IGNORED, type Instruction, readStages } from '../../../../support/dockerfile.ts';
import { freePort } from '../../../../support/free-port.ts';
import { REPOSITORY } from '../../../../support/repository.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { ContainerScripts, connectTo } from './container-process.ts';

/** Executes the COPY instructions of a stage in folders that stand for `/`. */
async function copyFiles(
  stage: readonly Instruction[],
  { context, earlier, root }: { context: string; earlier: string; root: string },
): Promise<void> {
  let workDir = '/';
  for (const { name, text } of stage) {
    if (name === 'WORKDIR') workDir = text;
    if (name !== 'COPY') continue;
    const words = text.split(/\s+/);
    const isFromStage = words[0] === '--from=build';
    const target = words.at(-1)!;
    for (const source of words.slice(isFromStage ? 1 : 0, -1)) {
      const from = path.join(isFromStage ? earlier : context, source);
      const isFolder = (await stat(from)).isDirectory();
      const into = path.join(root, path.resolve(workDir, target));
      const to = target.endsWith('/') && !isFolder ? path.join(into, path.basename(source)) : into;
      await cp(from, to, {
        recursive: true,
        verbatimSymlinks: true,
        filter: (file) => isFromStage || !IGNORED.has(path.basename(file)),
      });
    }
  }
}

/** Copies the installed packages, as `npm ci` or `npm prune --omit=dev` leaves them. */
async function copyPackages(folder: string, withDev: boolean): Promise<void> {
  const lock = JSON.parse(await readFile(`${REPOSITORY}/package-lock.json`, 'utf8'));
  const packages = Object.entries<{ dev?: boolean; link?: boolean }>(lock.packages);
  for (const [name, { dev = false, link = false }] of packages) {
    if (!/^node_modules\/(@[^/]+\/)?[^/]+$/.test(name) || (dev && !withDev)) continue;
    const from = path.join(REPOSITORY, name);
    // Packages for other systems are not installed.
    if ((await stat(from).catch(() => null)) === null) continue;
    await mkdir(path.dirname(path.join(folder, name)), { recursive: true });
    if (dev) await symlink(from, path.join(folder, name));
    else if (link) await symlink(await readlink(from), path.join(folder, name));
    else await cp(from, path.join(folder, name), { recursive: true, verbatimSymlinks: true });
  }
  if (withDev) await symlink(`${REPOSITORY}/node_modules/.bin`, `${folder}/node_modules/.bin`);
}

test('the files that the Dockerfile copies suffice to build and to start the server', async (t) => {
  const temp = await makeTempDir('image');
  t.after(() => temp.remove());
  // The server continues as another user if this test runs as root.
  await chmod(temp.path, 0o755);
  const dockerfile = await readFile(`${REPOSITORY}/deploy/docker/Dockerfile`, 'utf8');
  const [build = [], image = [], ...more] = readStages(dockerfile);
  assert.equal(more.length, 0);

  const built = `${temp.path}/build`;
  const folder = `${built}/opt/okapi`;
  await copyFiles(build, { context: REPOSITORY, earlier: '', root: built });
  await copyPackages(folder, true);
  await promisify(execFile)('npm', ['run', 'build'], { cwd: folder }).catch(({ message, stdout }) =>
    assert.fail(`${message}\n${stdout}`),
  );
  const removal = /find .* -delete/.exec(build.find(({ name }) => name === 'RUN')!.text)![0];
  await promisify(execFile)('sh', ['-c', removal], { cwd: folder });
  await rm(`${folder}/node_modules`, { recursive: true });
  await copyPackages(folder, false);

  const root = `${temp.path}/image`;
  await copyFiles(image, { context: REPOSITORY, earlier: built, root });
  await rm(built, { recursive: true });
  const port = await freePort();
  const variables = {
    ZOO_CONF_DIR: `${temp.path}/conf`,
    ZOO_DATA_DIR: `${temp.path}/data`,
    ZOO_DATA_LOG_DIR: `${temp.path}/datalog`,
    ZOO_SERVERS: `server.1=localhost:2888:3888;127.0.0.1:${port}`,
    ZOO_ADMINSERVER_ENABLED: 'false',
  };
  const server = new ContainerScripts(`${root}/opt/okapi`).start(
    ['zkServer.sh', 'start-foreground'],
    variables,
  );
  t.after(() => server.end());
  const client = await connectTo(port).catch((error: Error) =>
    assert.fail(`${error}${server.log}`),
  );
  await client.create('/app');
  await client.close();
  assert.match(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text(), /^nodejs_/m);
  await assertServesConsole(port);
  assert.doesNotMatch(server.log, /"level":"(warn|error)"/);
  const { uid } = await stat(`${temp.path}/data/version-2`);
  assert.equal(uid, process.getuid?.() === 0 ? 1000 : process.getuid?.());
});
