import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { inRepository } from '../repository.ts';

/**
 * What an older release of Apache ZooKeeper answered, of a server whose data directory is beside
 * it.
 */
export type ReleaseState = {
  /** By path; answers in base64. */
  readonly nodes: Readonly<
    Record<
      string,
      { readonly getData: string; readonly getAcl: string; readonly children: readonly string[] }
    >
  >;
  /** Live sessions, by id in hex: the timeout as granted, and the ephemerals, sorted. */
  readonly sessions: Readonly<
    Record<string, { readonly timeoutMs: number; readonly ephemerals: readonly string[] }>
  >;
};

export const RELEASE_DIRECTORIES: string = inRepository('test/support/vectors/data-directories');

export type ReleaseDirectory = {
  readonly version: string;
  readonly dataDir: string;
  readonly state: ReleaseState;
};

export function readReleaseDirectories(): readonly ReleaseDirectory[] {
  const versions = readdirSync(RELEASE_DIRECTORIES, { withFileTypes: true });
  return versions
    .filter((entry) => entry.isDirectory())
    .map(({ name: version }) => {
      const dataDir = path.join(RELEASE_DIRECTORIES, version);
      const state = JSON.parse(readFileSync(path.join(dataDir, 'state.json'), 'utf8'));
      return { version, dataDir, state };
    });
}
