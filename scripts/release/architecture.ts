import { ReleaseError, runTool } from './run-tool.ts';

/** The architectures of a release by their names in Node.js, with those in Debian and `readelf`. */
export const ARCHITECTURES = {
  x64: { debian: 'amd64', machine: 'X86-64' },
  arm64: { debian: 'arm64', machine: 'AArch64' },
} as const;

export type Architecture = keyof typeof ARCHITECTURES;

export const ALL_ARCHITECTURES = Object.keys(ARCHITECTURES) as readonly Architecture[];

/** Returns the architecture of a program or library. @throws ReleaseError if it has another */
export function architectureOf(binary: string): Architecture {
  const header = runTool('readelf', ['--file-header', binary]);
  const found = ALL_ARCHITECTURES.find((it) => header.includes(ARCHITECTURES[it].machine));
  if (found !== undefined) return found;
  throw new ReleaseError(
    `cannot use ${binary}: it is for another CPU; use one for ${ALL_ARCHITECTURES.join(' or ')}`,
  );
}
