/** The Debian package: the archive's files at Debian's paths, with those of `deploy/debian/`. */

import { cp, mkdir, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { systemdUnit } from '../../cli/run/service/systemd-unit.ts';
import { ARCHITECTURES, type Architecture } from './architecture.ts';
import { ReleaseError, runTool } from './run-tool.ts';

/**
 * The packages that the binaries need, with their libraries and newest symbol versions.
 * `dpkg-shlibdeps` cannot find them for another CPU: Debian's cross libraries have no lists of
 * symbols, so it would require the glibc of the machine that makes the release.
 */
const PACKAGES = [
  { depends: 'libatomic1', libraries: /^libatomic\.so\.1$/, versions: ['LIBATOMIC_1.0'] },
  {
    depends: 'libc6 (>= 2.34)',
    libraries: /^(lib[cm]\.so\.6|libdl\.so\.2|libpthread\.so\.0|ld-linux-.*)$/,
    versions: ['GLIBC_2.34'],
  },
  { depends: 'libgcc-s1 (>= 4.3)', libraries: /^libgcc_s\.so\.1$/, versions: ['GCC_4.3.0'] },
  {
    depends: 'libstdc++6 (>= 11)',
    libraries: /^libstdc\+\+\.so\.6$/,
    versions: ['GLIBCXX_3.4.29', 'CXXABI_1.3.13'],
  },
] as const;

const SOURCE = 'deploy/debian';
const HOME = '/usr/lib/okapi';
const DOCUMENTS = '/usr/share/doc/okapi';
const DATA = '/var/lib/okapi';
/**
 * The package has no zoo.cfg. Commands would find it before that of another ZooKeeper, and
 * `okapi member add` and `okapi vip witness` write their own.
 */
const SAMPLE = '/etc/okapi/zoo_sample.cfg';
const COMPLETIONS = {
  bash: '/usr/share/bash-completion/completions/okapi',
  zsh: '/usr/share/zsh/vendor-completions/_okapi',
  fish: '/usr/share/fish/vendor_completions.d/okapi.fish',
} as const;

export type DebianOptions = {
  /** Content of the archive. Its files are moved away. */
  readonly tree: string;
  /** Temporary folder on the same file system, which also receives the package. */
  readonly work: string;
  readonly version: string;
  readonly architecture: Architecture;
  readonly isFast: boolean;
};

/** Writes the package, and returns its path. */
export async function writeDebianPackage(options: DebianOptions): Promise<string> {
  const { tree, work, isFast } = options;
  const root = `${work}/debian-${options.architecture}`;
  // A version with a tilde comes before its release, like one with a dash in npm.
  const version = options.version.replaceAll('-', '~');
  const architecture = ARCHITECTURES[options.architecture].debian;
  const maintainer = runTool('git', ['log', '-1', '--format=%cn <%ce>']).trim();
  await placeFiles(root, { tree });
  const date = new Date().toUTCString().replace('GMT', '+0000');
  const changes = `okapi (${version}) stable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- ${maintainer}  ${date}\n`;
  await write(`${root}${DOCUMENTS}/changelog.gz`, gzipSync(changes, { level: 9 }));

  const files = runTool('find', ['lib', 'usr', '-type', 'f'], { cwd: root }).trim().split('\n');
  await write(`${root}/DEBIAN/md5sums`, runTool('md5sum', files.sort(), { cwd: root }));
  await write(`${root}/DEBIAN/conffiles`, `${SAMPLE}\n`);
  for (const name of ['postinst', 'prerm', 'postrm']) {
    await cp(`${SOURCE}/${name}`, `${root}/DEBIAN/${name}`);
  }
  const binaries = files.filter((file) => /[./]node$/.test(file)).map((it) => `${root}/${it}`);
  const fields = [
    (await readFile(`${SOURCE}/control`, 'utf8')).trimEnd(),
    `Version: ${version}`,
    `Architecture: ${architecture}`,
    `Maintainer: ${maintainer}`,
    `Installed-Size: ${Number.parseInt(runTool('du', ['-sk', root]), 10)}`,
    `Depends: passwd, ${dependsOf(binaries)}`,
  ];
  await write(`${root}/DEBIAN/control`, `${fields.join('\n')}\n`);
  runTool('chmod', ['-R', 'u=rwX,go=rX', root]);
  const file = `${work}/okapi_${version}_${architecture}.deb`;
  runTool('dpkg-deb', ['--root-owner-group', isFast ? '-Znone' : '-Zxz', '--build', root, file]);
  return file;
}

async function placeFiles(root: string, { tree }: { readonly tree: string }): Promise<void> {
  for (const [shell, file] of Object.entries(COMPLETIONS)) {
    await write(root + file, runTool(process.execPath, [`${tree}/lib/okapi`, 'completion', shell]));
  }
  const sample = await readFile(`${tree}/conf/zoo_sample.cfg`, 'utf8');
  const dataLines = `# Directory of the data. After a change, run okapi service install.\ndataDir=${DATA}`;
  await write(root + SAMPLE, sample.replace(/^#.*\ndataDir=.*/m, dataLines));
  for (const name of ['conf', 'logs', 'LICENSE']) await rm(`${tree}/${name}`, { recursive: true });
  for (const folder of [HOME, DOCUMENTS, '/usr/bin'])
    await mkdir(root + folder, { recursive: true });
  for (const name of await readdir(tree)) {
    const folder = name === 'bin' || name === 'lib' ? HOME : DOCUMENTS;
    await rename(`${tree}/${name}`, `${root}${folder}/${name}`);
  }
  await symlink('../../common-licenses/Apache-2.0', `${root}${DOCUMENTS}/LICENSE`);
  await symlink('/etc/okapi', `${root}${HOME}/conf`);
  await symlink('../lib/okapi/bin/okapi', `${root}/usr/bin/okapi`);
  await cp(`${SOURCE}/libexec`, `${root}${HOME}/libexec`, { recursive: true });
  await cp(`${SOURCE}/copyright`, `${root}${DOCUMENTS}/copyright`);
  await cp(`${SOURCE}/lintian-overrides`, `${root}/usr/share/lintian/overrides/okapi`);
  const unit = systemdUnit({
    command: [`${HOME}/bin/okapi`, 'server', '/etc/okapi/zoo.cfg'],
    user: 'okapi',
    dataDirectories: [DATA],
    workingDirectory: null,
  });
  const additions = await readFile(`${SOURCE}/unit-additions`, 'utf8');
  await write(
    `${root}/lib/systemd/system/okapi.service`,
    `${unit.replace(/^#.*\n/, '')}\n${additions}`,
  );
}

async function write(file: string, content: string | Uint8Array): Promise<void> {
  await mkdir(path.dirname(file), { recursive: true });
  await writeFile(file, content);
}

/** Returns the libraries for the field `Depends`. @throws ReleaseError if a binary needs more */
function dependsOf(binaries: readonly string[]): string {
  for (const binary of binaries) {
    const unmet = unmetNeeds(runTool('readelf', ['--wide', '--dynamic', '--version-info', binary]));
    if (unmet.length === 0) continue;
    throw new ReleaseError(
      `cannot package ${binary}: it needs ${unmet.join(', ')}; update scripts/release/debian-package.ts and docs/install.md`,
    );
  }
  return PACKAGES.map(({ depends }) => depends).join(', ');
}

/** Returns the libraries and symbol versions in an output of `readelf` that the packages lack. */
export function unmetNeeds(output: string): readonly string[] {
  const libraries = output.match(/(?<=Shared library: \[)[^\]]+/g) ?? [];
  const versions = output.match(/(?<=Name: )\S+(?= +Flags:)/g) ?? [];
  const newest = PACKAGES.flatMap((it) => it.versions);
  return [
    ...libraries.filter((name) => !PACKAGES.some((it) => it.libraries.test(name))),
    ...versions.filter((name) => !newest.some((limit) => isAtMost(name, limit))),
  ];
}

function isAtMost(version: string, limit: string): boolean {
  const isSameKind = version.split('_')[0] === limit.split('_')[0];
  return isSameKind && version.localeCompare(limit, 'en', { numeric: true }) <= 0;
}
