/**
 * The ARM64 files of `npm run release`, under emulation on x64. The emulator keeps the host's order
 * of memory accesses, so this says nothing about races between threads on ARM64.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir, readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { assertServesConsole } from '../../support/console-check.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { startServer } from '../../support/test-server.ts';
import { REPOSITORY, run } from '../package/installation.ts';

const LIBRARIES = '/usr/aarch64-linux-gnu';
const NEEDED = [
  '/usr/bin/qemu-aarch64',
  '/usr/bin/readelf',
  `${LIBRARIES}/lib/libstdc++.so.6`,
  `${LIBRARIES}/lib/libatomic.so.1`,
];
const missing =
  (process.arch !== 'x64' || !NEEDED.every(existsSync)) &&
  'needs Debian or Ubuntu on x64, with qemu-user, libstdc++6-arm64-cross, libatomic1-arm64-cross and binutils';

/** Offset and value of `e_machine` in an ELF header. */
const [MACHINE_OFFSET, AARCH64] = [18, 183];
const ZNODES_PER_START = 300;
/** Znodes that a server creates itself. */
const SYSTEM_ZNODES = 5;

const { version } = JSON.parse(await readFile(`${REPOSITORY}/package.json`, 'utf8'));
const nameOf = (arch: string): string => `okapi-${version}-linux-${arch}`;
const packageOf = (arch: string): string => `okapi_${version.replaceAll('-', '~')}_${arch}.deb`;
const dataOf = (i: number): Buffer => Buffer.alloc(i % 100 === 0 ? 200_000 : i, i);

async function filesIn(folder: string): Promise<string[]> {
  const { stdout } = await run('find', [folder, '-type', 'f', '-printf', '%P\\n']);
  return stdout.trim().split('\n').sort();
}

/** Does what binfmt_misc would, which needs root: `lib/node` then runs in the emulator. */
async function emulate(home: string): Promise<void> {
  const node = `${home}/lib/node`;
  await rename(node, `${node}.elf`);
  await writeFile(`${node}.cjs`, `process.execPath = ${JSON.stringify(node)};`);
  const command = `exec qemu-aarch64 -L ${LIBRARIES} "$0.elf" -r "$0.cjs" "$@"`;
  await writeFile(node, `#!/bin/sh\n${command}\n`, { mode: 0o755 });
}

describe('a release for ARM64', { skip: process.env['CI'] !== 'true' && missing }, () => {
  let temp: TempDir;
  const homeOf = (arch: string): string => `${temp.path}/${nameOf(arch)}`;
  const outputOf = async (program: string, ...args: string[]): Promise<string> =>
    (await run(program, args, { cwd: `${temp.path}/out` })).stdout;

  before(async () => {
    temp = await makeTempDir('arm64');
    assert(!missing, String(missing));
    const args = ['dist/scripts/release/main.js', '--fast', '--out', `${temp.path}/out`];
    await run(process.execPath, [...args, '--arch=x64', '--arch=arm64'], { cwd: REPOSITORY });
    for (const arch of ['x64', 'arm64']) {
      await outputOf('tar', '-xzf', `${nameOf(arch)}.tar.gz`, '-C', temp.path);
    }
    await outputOf('cp', '-al', homeOf('arm64'), homeOf('emulated'));
    await emulate(homeOf('emulated'));
  });
  after(() => temp.remove());

  test('is written beside that for x64, with checksums of all files', async () => {
    const sums = ['x64', 'arm64'].map((arch) => `${nameOf(arch)}.sha256`);
    const checked = (await outputOf('sha256sum', '-c', ...sums)).match(/^\S+(?=:)/gm)!;
    assert.deepEqual(checked, [
      ...[`${nameOf('x64')}.tar.gz`, packageOf('amd64')],
      ...[`${nameOf('arm64')}.tar.gz`, packageOf('arm64')],
    ]);
    assert.deepEqual((await readdir(`${temp.path}/out`)).sort(), [...checked, ...sums].sort());
  });

  test('has the files of x64, but its own binaries and no bytecode', async () => {
    const files = await filesIn(homeOf('arm64'));
    const expected = (await filesIn(homeOf('x64')))
      .filter((file) => !/\.(cache|node)$/.test(file))
      .map((file) => file.replace('-linux-x64', '-linux-arm64'));
    assert.deepEqual(
      files.filter((file) => !file.endsWith('.node')),
      expected,
    );
    const binaries: string[] = [];
    for (const file of files) {
      const bytes = await readFile(path.join(homeOf('arm64'), file));
      if (bytes.toString('latin1', 0, 4) !== '\x7fELF') continue;
      assert.equal(bytes.readUInt16LE(MACHINE_OFFSET), AARCH64, file);
      binaries.push(file);
    }
    assert.match(binaries.join(' '), /^lib\/node \S+koffi-linux-arm64\S+ \S+lmdb-linux-arm64/);
  });

  test('has a Debian package with the program of the archive', async () => {
    assert.equal(
      await outputOf('dpkg-deb', '--field', packageOf('arm64'), 'Architecture', 'Depends'),
      'Architecture: arm64\nDepends: passwd, libatomic1, libc6 (>= 2.34), libgcc-s1 (>= 4.3), libstdc++6 (>= 11)\n',
    );
    for (const arch of ['amd64', 'arm64']) {
      await outputOf('dpkg-deb', '--extract', packageOf(arch), `../${arch}`);
    }
    for (const part of ['bin', 'lib']) {
      await outputOf('diff', '-r', `${homeOf('arm64')}/${part}`, `../arm64/usr/lib/okapi/${part}`);
    }
    for (const part of ['etc', 'lib', 'usr/bin', 'usr/share/bash-completion']) {
      await outputOf('diff', '-r', `../amd64/${part}`, `../arm64/${part}`);
    }
  });

  /** Starts a server, which must find `stored` znodes in its checkpoint, and adds more. */
  async function serve(arch: string, dataDir: string, stored: number): Promise<void> {
    const server = await startServer(
      {
        name: `Okapi (${arch})`,
        program: `${homeOf(arch)}/bin/zkServer.sh`,
        args: (configFile) => ['start-foreground', configFile],
        portTaken: /EADDRINUSE|is in use by another process/,
      },
      { dataDir, readyTimeoutMs: 300_000, config: { socketThreads: '2', stopTimeoutMs: '300000' } },
    );
    try {
      const client = await connect(`127.0.0.1:${server.port}`);
      const steps = Array.from({ length: stored + ZNODES_PER_START }, async (_, i) => {
        if (i >= stored) await client.create(`/n${i}`, dataOf(i));
        assert(dataOf(i).equals((await client.getData(`/n${i}`)).data!), `znode ${i}`);
      });
      await Promise.all(steps).finally(() => client.close());
      await assertServesConsole(server.port);
      await server.kill('SIGTERM');
      assert.doesNotMatch(server.log(), /unavailable|"level":"error"/);
      if (stored === 0) return;
      const loaded = /"nodes":(\d+).*"loaded the checkpoint"/.exec(server.log())?.[1];
      assert.equal(Number(loaded), stored + SYSTEM_ZNODES, server.log());
    } finally {
      await server.stop();
    }
  }

  for (const starts of [
    ['emulated', 'emulated', 'x64'],
    ['x64', 'emulated', 'x64'],
  ]) {
    test(`serves, and passes on its checkpoint: ${starts.join(', ')}`, async (t) => {
      const data = await makeTempDir('arm64-data');
      t.after(data.remove);
      for (const [i, arch] of starts.entries()) await serve(arch, data.path, i * ZNODES_PER_START);
    });
  }
});
