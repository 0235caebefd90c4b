import { ReleaseError, runTool } from './run-tool.ts';

/**
 * The packages that the binaries need, with their libraries and newest symbol versions.
 * `dpkg-shlibdeps` cannot find them for another CPU: Debian's cross libraries have no lists of
 * symbols, so it would require the glibc of the machine that makes the release.
 */
const PACKAGES = [
  {
    depends: 'libc6 (>= 2.34)',
    libraries: /^(lib[cm]\.so\.6|libdl\.so\.2|libpthread\.so\.0|ld-linux-.*)$/,
    versions: ['GLIBC_2.34'],
  },
  { depends: 'libgcc-s1 (>= 3.4)', libraries: /^libgcc_s\.so\.1$/, versions: ['GCC_3.4'] },
  {
    depends: 'libstdc++6 (>= 11)',
    libraries: /^libstdc\+\+\.so\.6$/,
    versions: ['GLIBCXX_3.4.29', 'CXXABI_1.3.13'],
  },
] as const;

/** Returns the libraries for the field `Depends`. @throws ReleaseError if a binary needs more */
export function dependsOf(binaries: readonly string[]): string {
  for (const binary of binaries) {
    const unmet = unmetNeeds(runTool('readelf', ['--wide', '--dynamic', '--version-info', binary]));
    if (unmet.length === 0) continue;
    throw new ReleaseError(
      `cannot package ${binary}: it needs ${unmet.join(', ')}; update scripts/release/debian-depends.ts and docs/install.md`,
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
