import { strict as assert } from 'node:assert';
import { create } from '../../support/vectors/requests.ts';
import { EnsembleScript } from '../../unit/server/ensemble-script.ts';
import type { Volume } from './sim-member.ts';

export type VolumeOptions = {
  /** Whether the server is a standalone server. Otherwise it is an ensemble of one server. */
  readonly isStandalone?: boolean;
  /** Number of starts, each with an election. */
  readonly starts?: number;
  /** Whether a version without epoch ids has written it. */
  readonly isOld?: boolean;
  /** Paths of the znodes to create. */
  readonly paths: readonly string[];
  readonly seed?: number;
};

/** Returns the volume of a server that has run separately. */
export async function makeVolume(options: VolumeOptions): Promise<Volume> {
  const { isStandalone = false, starts = 1, isOld = false, paths, seed = 7 } = options;
  const settings = { standaloneEnabled: isStandalone };
  const script = await EnsembleScript.start({ voterCount: 1, settings }, seed);
  const member = script.ensemble.member(1);
  const client = await script.session(1);
  for (const path of paths) assert.equal(await client.errorOf(create(path)), 0);
  for (let start = 1; start < starts; start++) {
    member.stop('kill');
    member.start();
    await script.until(() => script.modeOf(1) !== null);
  }
  const volume = member.copyVolume();
  const { disk } = volume;
  if (isOld) await disk.run(disk.remove('/data/version-2/epochIds'));
  return volume;
}
