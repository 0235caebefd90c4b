import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { ReleaseError, runTool } from './run-tool.ts';

export type WantedPackage = {
  /** `NAME@VERSION` */
  readonly spec: string;
  /** Checksum of package-lock.json. npm always compares the one of the registry. */
  readonly integrity?: string;
  /** The files to unpack; default all. */
  readonly files?: readonly string[];
};

/** Unpacks a package of npm's registry, for any CPU, below `work`. Returns its folder. */
export function fetchPackage({ spec, integrity, files = [] }: WantedPackage, work: string): string {
  const cwd = mkdtempSync(`${work}/download-`);
  runTool('npm', ['pack', '--prefer-offline', '--loglevel=error', spec], { cwd });
  const archive = `${cwd}/${readdirSync(cwd)[0]}`;
  const found = `sha512-${createHash('sha512').update(readFileSync(archive)).digest('base64')}`;
  if (integrity !== undefined && found !== integrity) {
    throw new ReleaseError(
      `cannot use ${spec}: its checksum is not the one in package-lock.json; check npm's registry and cache`,
    );
  }
  runTool('tar', ['-xzf', archive, ...files.map((file) => `package/${file}`)], { cwd });
  return `${cwd}/package`;
}
