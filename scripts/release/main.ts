/** `npm run release`: writes an archive, a Debian package and their checksums from the build. */
import { createHash } from 'node:crypto';
import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { writeArchiveTree } from './archive-tree.ts';
import { writeDebianPackage } from './debian-package.ts';
import { ReleaseError, runTool } from './run-tool.ts';

const USAGE = `usage: npm run release -- [--out FOLDER] [--node FOLDER] [--fast]
  --out   where the files are written; default release
  --node  an unpacked Node.js of nodejs.org, in place of the copy in npm's registry
  --fast  compress little`;

type Options = { readonly out: string; readonly node?: string; readonly fast: boolean };

function readOptions(): Options {
  try {
    return parseArgs({
      options: {
        out: { type: 'string', default: 'release' },
        node: { type: 'string' },
        fast: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    throw new ReleaseError(`${(error as Error).message}\n${USAGE}`);
  }
}

async function release({ out, node, fast }: Options, work: string): Promise<void> {
  // This is missing on other systems, and should be reported before the download.
  runTool('dpkg-shlibdeps', ['--version']);
  const { version, config } = JSON.parse(await readFile('package.json', 'utf8'));
  const nodeFolder = node ?? fetchNode(config.node, work);
  const found = runTool(`${nodeFolder}/bin/node`, ['--version']).trim();
  if (found !== `v${config.node}`) {
    throw new ReleaseError(`${nodeFolder} has Node.js ${found}; use ${config.node}, as CI does`);
  }
  const name = `okapi-${version}-linux-${process.arch}`;
  const tree = `${work}/${name}`;
  await writeArchiveTree(tree, { nodeFolder });
  const archive = `${tree}.tar.gz`;
  runTool('tar', [
    ...['--sort=name', '--owner=0', '--group=0', '--numeric-owner'],
    ...['-I', fast ? 'gzip -1' : 'gzip', '-cf', archive, '-C', work, name],
  ]);
  const debian = await writeDebianPackage({ tree, work, version, isFast: fast });

  let sums = '';
  for (const file of [archive, debian]) {
    const hash = createHash('sha256').update(await readFile(file));
    sums += `${hash.digest('hex')}  ${path.basename(file)}\n`;
  }
  await writeFile(`${tree}.sha256`, sums);
  await mkdir(out, { recursive: true });
  for (const file of [archive, debian, `${tree}.sha256`]) {
    const target = path.join(out, path.basename(file));
    await copyFile(file, target);
    process.stdout.write(`${target}\n`);
  }
}

/** Unpacks the Node.js that `.ci/run` installs, and returns its folder. */
function fetchNode(version: string, cwd: string): string {
  const name = `node-linux-${process.arch}`;
  runTool('npm', ['pack', '--prefer-offline', '--loglevel=error', `${name}@${version}`], { cwd });
  runTool('tar', ['-xzf', `${name}-${version}.tgz`, 'package/bin/node', 'package/LICENSE'], {
    cwd,
  });
  return `${cwd}/package`;
}

process.umask(0o022);
const work = await mkdtemp(path.join(tmpdir(), 'okapi-release-'));
try {
  await release(readOptions(), work);
} catch (error) {
  if (!(error instanceof ReleaseError)) throw error;
  process.stderr.write(`npm run release: ${error.message}\n`);
  process.exitCode = 1;
} finally {
  await rm(work, { recursive: true, force: true });
}
