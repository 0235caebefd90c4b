import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { inRepository } from '../repository.ts';
import type { ReleaseState } from './release-directories.ts';

export const OKAPI_VECTORS: string = inRepository('test/support/vectors/okapi');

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

/** Returns the arguments of `okapi` that print all rows of a data directory or a backup. */
export function historyOf(directory: string): string[] {
  return ['history', '-r', '/', '--ephemerals', '--json', '--from', directory];
}

/** Returns the authors in that output by session, since releases can divide rows differently. */
export function authorsIn(output: string): Record<string, unknown> {
  const lines = output.trim().split('\n');
  const rows = lines.map((line) => JSON.parse(line)).filter(({ kind }) => kind === 'row');
  return Object.fromEntries(rows.map(({ session, author }) => [session, author]));
}

/** Returns the path of `file` in each version that has it. */
export function versionsWith(file: string): { version: string; file: string }[] {
  const found = readdirSync(OKAPI_VECTORS)
    .map((version) => ({ version, file: path.join(OKAPI_VECTORS, version, file) }))
    .filter((it) => existsSync(it.file));
  assert(found.length > 0, `no version has ${file}`);
  return found;
}
