/** `npm run release`: writes an archive, a Debian package and checksums for each architecture. */
import { createHash } from 'node:crypto';
import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { ALL_ARCHITECTURES, type Architecture, architectureOf } from './architecture.ts';
import { type TreeOptions, writeArchiveTree } from './archive-tree.ts';
import { type DebianOptions, writeDebianPackage } from './debian-package.ts';
import { fetchPackage } from './fetch-package.ts';
import { ReleaseError, runTool } from './run-tool.ts';

const USAGE = `usage: npm run release -- [--out FOLDER] [--arch ARCH]... [--node FOLDER]... [--fast]
  --out   where the files are written; default release
  --arch  x64 or arm64; default those of --node, or else that of this machine
  --node  an unpacked Node.js of nodejs.org, in place of the copy in npm's registry
  --fast  compress little`;

function readOptions() {
  try {
    return parseArgs({
      options: {
        out: { type: 'string', default: 'release' },
        arch: { type: 'string', multiple: true },
        node: { type: 'string', multiple: true },
        fast: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    throw new ReleaseError(`${(error as Error).message}\n${USAGE}`);
  }
}

async function release(work: string): Promise<void> {
  const { out, arch, node = [], fast } = readOptions();
  // These are missing on other systems, and should be reported before the download.
  for (const tool of ['dpkg-deb', 'readelf']) runTool(tool, ['--version']);
  const { version, config } = JSON.parse(await readFile('package.json', 'utf8'));
  const given = new Map(node.map((folder) => [architectureOf(`${folder}/bin/node`), folder]));
  const architectures =
    arch?.map(toArchitecture) ?? (given.size > 0 ? given.keys() : [toArchitecture(process.arch)]);
  const files: string[] = [];
  for (const architecture of new Set(architectures)) {
    // This is the Node.js that `.ci/run` installs.
    const spec = `node-linux-${architecture}@${config.node}`;
    const nodeFolder =
      given.get(architecture) ?? fetchPackage({ spec, files: ['bin/node', 'LICENSE'] }, work);
    // A program for another CPU cannot be asked for its version.
    if (!(await readFile(`${nodeFolder}/bin/node`)).includes(`v${config.node}\0`)) {
      throw new ReleaseError(`${nodeFolder} has another Node.js; use ${config.node}, as CI does`);
    }
    files.push(...(await writeFiles({ architecture, nodeFolder, work, version, isFast: fast })));
  }
  await mkdir(out, { recursive: true });
  for (const file of files) {
    const target = path.join(out, path.basename(file));
    await copyFile(file, target);
    process.stdout.write(`${target}\n`);
  }
}

function toArchitecture(name: string): Architecture {
  const found = ALL_ARCHITECTURES.find((it) => it === name);
  if (found === undefined) throw new ReleaseError(`--arch ${name} is not supported\n${USAGE}`);
  return found;
}

/** Writes the files of one architecture to the temporary folder, and returns their paths. */
async function writeFiles(
  options: TreeOptions & Omit<DebianOptions, 'tree'>,
): Promise<readonly string[]> {
  const { architecture, work, version, isFast } = options;
  const name = `okapi-${version}-linux-${architecture}`;
  const tree = `${work}/${name}`;
  await writeArchiveTree(tree, options);
  const archive = `${tree}.tar.gz`;
  runTool('tar', [
    ...['--sort=name', '--owner=0', '--group=0', '--numeric-owner'],
    ...['-I', isFast ? 'gzip -1' : 'gzip', '-cf', archive, '-C', work, name],
  ]);
  const debian = await writeDebianPackage({ ...options, tree });

  let sums = '';
  for (const file of [archive, debian]) {
    const hash = createHash('sha256').update(await readFile(file));
    sums += `${hash.digest('hex')}  ${path.basename(file)}\n`;
  }
  await writeFile(`${tree}.sha256`, sums);
  return [archive, debian, `${tree}.sha256`];
}

process.umask(0o022);
const work = await mkdtemp(path.join(tmpdir(), 'okapi-release-'));
try {
  await release(work);
} catch (error) {
  if (!(error instanceof ReleaseError)) throw error;
  process.stderr.write(`npm run release: ${error.message}\n`);
  process.exitCode = 1;
} finally {
  await rm(work, { recursive: true, force: true });
}
