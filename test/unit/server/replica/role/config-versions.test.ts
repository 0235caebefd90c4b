/**
 * Members whose configurations have different versions, as Apache's servers write them with
 * `reconfigEnabled`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

/**
 * The configuration of a server under another version, and with other lines if `change` makes some.
 */
function withVersion(
  version: string,
  change: (text: string) => string = (text) => text,
): Partial<Config> {
  const { ensemble } = EnsembleScript.make().ensemble.member(1).config;
  assert(ensemble !== null);
  const text = change(ensemble.quorum.text).replace(/version=.*/, `version=${version}`);
  return { ensemble: { ...ensemble, quorum: QuorumConfig.parse(text) } };
}

for (const [what, versions] of [
  ['a leader without a version', ['100000005', '100000005', '0']],
  ['a leader with an earlier version', ['100000005', '0', '100000002']],
  ['a leader with a later version', ['0', '100000002', '100000005']],
] as const) {
  test(`members follow ${what} when the members are the same`, async () => {
    const configs = versions.map((version, i) => [i + 1, withVersion(version)] as const);
    const script = EnsembleScript.make({ configOf: Object.fromEntries(configs) });
    script.ensemble.start();
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
    assert.equal(script.inMode('leader'), 3);
  });
}

test('a leader rejects a member whose later configuration has other voters', async () => {
  const isObserver = (text: string): string =>
    text.replace('zk2:2888:3888:participant', 'zk2:2888:3888:observer');
  const script = EnsembleScript.make({ configOf: { 1: withVersion('100000005', isObserver) } });
  script.ensemble.start();
  await script.until(() => script.modeOf(2) !== null && script.modeOf(3) !== null);
  await script.run(30_000);
  assert.equal(script.modeOf(1), null);
});
