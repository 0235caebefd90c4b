import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { ReleaseState } from './release-directories.ts';

/** From dist/test/vectors to the folder, which has one of each version. */
export const OKAPI_VECTORS: string = path.resolve(
  import.meta.dirname,
  '../../../test/vectors/okapi',
);

/** A data directory or a backup that an earlier version wrote, and what its server answered. */
export type OkapiVector = {
  /** As in `0.1.0`. */
  readonly version: string;
  /** Data directories are `stopped`, `killed` and `member`; see the README for the others. */
  readonly name: string;
  readonly directory: string;
  /** Of a backup, one for each run, by the last zxid in hex; of a data directory one, by ''. */
  readonly states: ReadonlyMap<string, ReleaseState>;
};

export function readOkapiVectors(): readonly OkapiVector[] {
  const folders = readdirSync(OKAPI_VECTORS, { withFileTypes: true });
  return folders
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name: version }) => readVersion(version));
}

function readVersion(version: string): OkapiVector[] {
  const folder = path.join(OKAPI_VECTORS, version);
  const entries = readdirSync(folder, { withFileTypes: true });
  return entries
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => {
      const states = new Map<string, ReleaseState>();
      for (const { name: file } of entries) {
        const zxid = new RegExp(`^${name}(?:-([0-9a-f]+))?\\.json$`).exec(file);
        if (zxid === null) continue;
        states.set(zxid[1] ?? '', JSON.parse(readFileSync(path.join(folder, file), 'utf8')));
      }
      return { version, name, directory: path.join(folder, name), states };
    });
}
