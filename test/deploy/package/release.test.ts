/** The files of `npm run release`. `debian-package.sh` tests the package on a running system. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, readlink, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { fetchPackage } from '../../../scripts/release/fetch-package.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { assertServesConsole } from '../../support/console-check.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { assertLoadsS3, REPOSITORY, run, VERSION } from './installation.ts';
import { assertHasDeployFiles, assertHasManual } from './shipped-files.ts';

/** All that the scripts may take from the machine. */
const PROGRAMS = ['bash', 'dirname', 'readlink'];

/** Makes a process tell what V8 says of the bytecode that it is given. */
const PRINT_REJECTED = `
const vm = require('node:vm');
vm.Script = class extends vm.Script {
  constructor(...args) {
    super(...args);
    console.error('bytecode rejected: ' + this.cachedDataRejected);
  }
};`;

const read = (file: string): Promise<string> => readFile(file, 'utf8');
const manifest = JSON.parse(await read(`${REPOSITORY}/package.json`));
const skip = !process.env['CI'] && !existsSync('/usr/bin/dpkg-shlibdeps') && 'needs dpkg-dev';

const release = (...args: string[]): Promise<{ stdout: string }> =>
  run(process.execPath, ['dist/scripts/release/main.js', '--fast', ...args], { cwd: REPOSITORY });

describe('a release', { skip }, () => {
  const name = `okapi-${manifest.version}-linux-${process.arch}`;
  let temp: TempDir;
  let home: string;
  let env: NodeJS.ProcessEnv;

  before(async () => {
    temp = await makeTempDir('release');
    await release('--out', `${temp.path}/out`);
    await mkdir(`${temp.path}/my programs`);
    await run('tar', ['-xzf', `out/${name}.tar.gz`, '-C', 'my programs'], { cwd: temp.path });
    home = `${temp.path}/my programs/${name}`;
    // The scripts are reached through links to a linked directory.
    await symlink(home, `${temp.path}/current`);
    const bin = `${temp.path}/bin`;
    await mkdir(bin);
    for (const it of PROGRAMS) await symlink(`/usr/bin/${it}`, `${bin}/${it}`);
    for (const it of ['okapi', 'zkServer.sh', 'zkCli.sh']) {
      await symlink(`../current/bin/${it}`, `${bin}/${it}`);
    }
    env = { PATH: bin, HOME: temp.path };
  });
  after(() => temp.remove());

  const outputOf = async (program: string, ...args: string[]): Promise<string> =>
    (await run(program, args, { env, cwd: temp.path })).stdout;

  /** Writes the sample with a directory and a port of its own, and returns the port. */
  async function configure(file: string): Promise<number> {
    const port = await freePort();
    const text = (await read(`${home}/conf/zoo_sample.cfg`))
      .replace('=./data', `=${temp.path}/data ${port}`)
      .replace('=2181', `=${port}`)
      .replace('#clientPortAddress', 'clientPortAddress');
    await writeFile(file, `${text}admin.enableServer=false\nsocketThreads=2\n`);
    return port;
  }

  test('has by default only the files for this machine, so release/*.deb is one file', async () => {
    const others = (await readdir(`${temp.path}/out`)).filter((it) => !it.startsWith(`${name}.`));
    assert.match(others.join(' '), /^\S+\.deb$/);
  });

  test('has checksums, the Node.js of the image, and the licences of all that it contains', async () => {
    const sums = await run('sha256sum', ['-c', `${name}.sha256`], { cwd: `${temp.path}/out` });
    assert.match(sums.stdout, /^\S+\.tar\.gz: .*\n\S+\.deb: .*\n$/);
    const [, major] = /=node:(\d+)/.exec(await read(`${REPOSITORY}/deploy/docker/Dockerfile`))!;
    assert.match(await outputOf(`${home}/lib/node`, '-v'), new RegExp(`^v${major}\\.`));
    const files = await readdir(`${home}/licenses`);
    const texts = (await Promise.all(files.map((it) => read(`${home}/licenses/${it}`)))).join();
    const packages = Object.keys(manifest.dependencies).filter((it) => it !== 'jute-ts');
    const headings = [...packages, 'koffi', 'diff', 'preact', 'msgpackr', '@aws-sdk/client-s3'].map(
      (it) => `== ${it} `,
    );
    for (const part of [...headings, 'Node.js is licensed', 'OpenLDAP Public License']) {
      assert(texts.includes(part), part);
    }
  });

  test('has each file of the bundle', async () => {
    const bundleOf = (root: string): Promise<string[]> => readdir(`${root}/dist/cli/bundle`);
    assert.deepEqual(await bundleOf(`${home}/lib`), await bundleOf(REPOSITORY));
  });

  test('has the deployment files as real files', async () => {
    assertHasDeployFiles(home);
    assert.equal((await run('find', [home, '-type', 'l'])).stdout, '');
  });

  test('has the manual, and every file that it links to', () => assertHasManual(home));

  test('has the client for S3', () =>
    assertLoadsS3(`${home}/lib/node`, `${home}/lib/dist/cli/main.js`));

  test('is made only for the architecture of --node, whose version must be right', async () => {
    const releaseWith = async (name: string, binary: string): Promise<{ stdout: string }> => {
      const folder = `${temp.path}/${name}`;
      await mkdir(`${folder}/bin`, { recursive: true });
      await symlink(binary, `${folder}/bin/node`);
      await writeFile(`${folder}/LICENSE`, '');
      return release('--node', folder, '--out', `${folder}/out`);
    };
    await assert.rejects(releaseWith('wrong', '/bin/sh'), { code: 1, stderr: /another Node\.js/ });
    await releaseWith('right', `${home}/lib/node`);
    assert.deepEqual(await readdir(`${temp.path}/right/out`), await readdir(`${temp.path}/out`));
  });

  test('is not made for an unknown architecture, or from a download with another checksum', async () => {
    await assert.rejects(release('--arch', 'mips'), { code: 1, stderr: /mips is not supported/ });
    const { version } = JSON.parse(await read(`${REPOSITORY}/node_modules/lmdb/package.json`));
    const wanted = { spec: `@lmdb/lmdb-linux-arm64@${version}`, integrity: 'sha512-other' };
    assert.throws(() => fetchPackage(wanted, temp.path), /checksum is not the one/);
  });

  test('starts, serves, restarts and stops without a node in the PATH', async (t) => {
    const port = await configure(`${home}/conf/zoo.cfg`);
    const data = `${temp.path}/data ${port}`;
    const server = ['-server', `127.0.0.1:${port}`];
    t.after(() => outputOf('zkServer.sh', 'stop'));
    assert.match(await outputOf('zkServer.sh', 'start'), /STARTED/);
    const pid = await read(`${data}/zookeeper_server.pid`);
    assert.equal(await readlink(`/proc/${pid}/exe`), `${home}/lib/node`);
    await outputOf('zkCli.sh', ...server, 'create', '/a', 'two words');
    await assertServesConsole(port);
    assert.match(await outputOf('zkServer.sh', 'restart'), /STOPPED\n.*STARTED/);
    assert.match(await outputOf('zkCli.sh', ...server, 'get', '/a'), /^two words$/m);
    assert.match(await outputOf('zkServer.sh', 'status', ''), /^Mode: standalone$/m);
    assert.match(await outputOf('okapi', 'status'), /^Mode: standalone$/m);
    const sourced = await outputOf('bash', '-c', '. current/bin/zkEnv.sh; echo "$ZOOCFGDIR"');
    assert.equal(sourced, `${home}/conf\n`);
    assert.match(await outputOf('zkServer.sh', 'stop'), /STOPPED/);
    await assert.rejects(outputOf('zkServer.sh', 'status'), {
      code: 1,
      stdout: /Error contacting/,
    });
    assert.notDeepEqual(await readdir(`${data}/version-2/checkpoint`), []);
    const [log] = await readdir(`${home}/logs`);
    assert.doesNotMatch(await read(`${home}/logs/${log}`), /"level":"(warn|error)"/);
  });

  test('runs in the foreground from its bytecode, with the files of another directory', async (t) => {
    const conf = `${temp.path}/other conf`;
    await mkdir(conf);
    const port = await configure(`${conf}/other.cfg`);
    await writeFile(`${conf}/zookeeper-env.sh`, 'ZOOCFG=other.cfg\n');
    await writeFile(`${temp.path}/print.cjs`, PRINT_REJECTED);
    const server = new ChildHandle(
      spawn('zkServer.sh', ['start-foreground'], {
        env: { ...env, ZOOCFGDIR: conf, NODE_OPTIONS: `--require ${temp.path}/print.cjs` },
        stdio: ['ignore', 'pipe', 'pipe'],
      }),
    );
    t.after(() => server.end());
    await (await connect(`127.0.0.1:${port}`)).close();
    assert.match(await outputOf('zkServer.sh', '--config', conf, 'status'), /Mode: standalone/);
    assert.match(await outputOf('zkServer.sh', 'status', `${conf}/other.cfg`), /Mode: standalone/);
    assert.match(server.log, /bytecode rejected: false/);

    await writeFile(
      `${conf}/java.env`,
      'CLIENT_JVMFLAGS=-Djava.security.auth.login.config=/no.conf',
    );
    const line = ['--config', conf, '-server', `127.0.0.1:${port}`, 'ls', '/'];
    await assert.rejects(outputOf('zkCli.sh', ...line), { stderr: /\/no\.conf/ });
  });

  test('tells its version, and refuses what it cannot do', async () => {
    assert.match(await outputOf('/bin/sh', 'bin/zkServer.sh', 'version'), VERSION);
    for (const [args, stderr] of [
      [['print-cmd'], /^Usage: /],
      [['--config', 'missing', 'status'], /no configuration file at .*missing\/zoo.cfg/],
      [['status', '--json'], /--own and --json exclude each other/],
    ] as const) {
      await assert.rejects(outputOf('zkServer.sh', ...args), { code: 2, stderr });
    }
  });

  test('writes units with its own Node.js', async () => {
    await configure(`${temp.path}/unit.cfg`);
    const unit = await outputOf('okapi', 'service', 'install', 'unit.cfg', '--user=zk', '--print');
    assert(unit.includes(`\nExecStart="${home}/lib/node" "${home}/lib/okapi" server `), unit);
  });

  test('has a Debian package with the command and a unit, which needs only the base system', async (t) => {
    const cwd = `${temp.path}/out`;
    const file = (await readdir(cwd)).find((it) => it.endsWith('.deb'))!;
    const root = `${temp.path}/root`;
    await run('dpkg-deb', ['--raw-extract', file, root], { cwd });
    const [, depends] = /^Depends: (.*)/m.exec(await read(`${root}/DEBIAN/control`))!;
    assert.equal(
      depends!.replace(/ \(.*?\)/g, ''),
      'passwd, libatomic1, libc6, libgcc-s1, libstdc++6',
    );
    // Debian's own tool agrees. It runs only beside this file.
    await mkdir(`${temp.path}/debian`);
    await writeFile(`${temp.path}/debian/control`, '');
    // A compiler from elsewhere can put its libstdc++ before Debian's.
    const triplet = (await run('dpkg-architecture', ['-qDEB_HOST_MULTIARCH'])).stdout.trim();
    const shlibdeps = ['dpkg-shlibdeps', `-l/usr/lib/${triplet}`, '-O'];
    const find = [root, '-name', '*node', '-type', 'f', '-exec', ...shlibdeps, '{}', '+'];
    const { stdout } = await run('find', find, { cwd: temp.path });
    for (const it of stdout.match(/lib(c|stdc\+\+)6 \(.*?\)/g)!) assert(depends!.includes(it), it);
    const [, glibc] = /libc6 \(>= (.*?)\)/.exec(depends!)!;
    assert((await read(`${home}/docs/install.md`)).includes(`glibc ${glibc}`), depends);
    assert.match(await outputOf(`${root}/usr/bin/okapi`, 'version'), VERSION);
    await symlink('/usr/share/common-licenses', `${root}/usr/share/common-licenses`);
    assertHasDeployFiles(`${root}/usr/share/doc/okapi`);
    assertHasManual(`${root}/usr/share/doc/okapi`);
    const unit = await read(`${root}/lib/systemd/system/okapi.service`);
    // The shell is part of the base system.
    for (const it of unit.match(/(?<=^Exec\w+=)\S+/gm)!) {
      assert(it === '/bin/sh' || existsSync(root + it), it);
    }
    const [, data] = /^dataDir=(.*)/m.exec(await read(`${root}/etc/okapi/zoo_sample.cfg`))!;
    assert(unit.includes(`\nReadWritePaths=${data}\n`), unit);

    const config = `${temp.path}/condition.cfg`;
    const condition = () => outputOf(`${root}/usr/lib/okapi/libexec/no-other-server`, config);
    await condition();
    const port = await configure(config);
    await condition();
    const silent = createServer();
    t.after(() => silent.close());
    await once(silent.listen(port, '127.0.0.1'), 'listening');
    await assert.rejects(condition(), { code: 1, stderr: /another server uses 127\.0\.0\.1:/ });

    const member = `${temp.path}/member`;
    await mkdir(member);
    await writeFile(`${member}/myid`, '2\n');
    const lines = [1, 2, 3].map((id) => `server.${id}=127.0.0.${id}:1:2;${port}`);
    await writeFile(
      config,
      [`dataDir=${member}`, 'initLimit=5', 'syncLimit=2', ...lines].join('\n'),
    );
    await assert.rejects(condition(), { code: 1, stderr: /another server uses / });
  });
});
