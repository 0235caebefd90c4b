import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ConflictPolicy,
  type ConflictPolicyOptions,
} from '../../../../vip/kernel/conflict-policy.ts';
import { RivalDamper } from '../../../../vip/kernel/rival-damper.ts';
import { loadText } from '../../../support/config-files.ts';

/**
 * Runs a probe each second, and returns a letter for each result: `v`rrp, `w`aiting, `u`nobserved,
 * `i`gnored, or `-` for no conflict.
 *
 * @param probes `a` an answer; `A` an answer, and an advertisement of the address; `V` only that
 *   advertisement; `R` an answer whose sender advertises the router id; `F` an answer, and a
 *   foreign group with the router id; `x` an answer, and the rules were deleted; `-` nothing; `o`
 *   nothing, while this machine has the address
 */
function judge(
  probes: string,
  options: Partial<ConflictPolicyOptions> = {},
  error: string | null = null,
): string {
  const policy = new ConflictPolicy({
    waitMs: null,
    masterDownMs: 4000,
    followsLease: false,
    ...options,
  });
  const results = [...probes].map((probe, second) => {
    const isRecorded = policy.isWatching && probe !== 'x';
    if (!isRecorded) policy.onWatchOpened(error, second * 1000);
    const responders = '-V'.includes(probe) ? [] : [{ ip: '10.0.0.1', hardwareAddress: 'aa' }];
    const masters = {
      ofAddress: 'AV'.includes(probe) ? ['10.0.0.2'] : [],
      ofRouterId: { R: ['aa'], F: ['bb'] }[probe] ?? [],
    };
    const found = probe === 'o' ? null : responders;
    return policy.judge(second * 1000, found, isRecorded ? masters : null)?.kind[0] ?? '-';
  });
  return results.join('');
}

for (const [title, probes, expected, options, error] of [
  ['an answer alone delays the agent for a limited time', 'aaaaaa', 'wwwwii'],
  ['the wait ends with the answers', 'aa-', 'ww-'],
  ['advertisements delay it without limit', 'aAAAAAAAaa', 'wvvvvvvvvi'],
  ['advertisements count also if an answer is lost', 'aAVA-', 'wvvv-'],
  ['the router id counts if its sender answers', 'aRRRRRR', 'wvvvvvv'],
  ['the router id of another group does not count', 'aFFFFF', 'wwwwii'],
  ['the wait begins when the link is back', '------aAAAAA', '------wvvvvv'],
  ['the wait begins again when the rules were deleted', 'aAAAAAxaaaa', 'wvvvvvvwwwi'],
  ['there is no wait after a holder has left', 'aaa', 'iii', { followsLease: true }],
  ['the holder that has left does not wait either', 'ooaa', '--ii', { followsLease: true }],
  ['an address that stays here excuses no later answer', 'oooaa', '---ww', { followsLease: true }],
  ['advertisements count after a holder has left', 'aAxa', 'ivvw', { followsLease: true }],
  ['an answer that begins later is waited for', '-aaaaa', '-wwwwi', { followsLease: true }],
  ['conflict_wait sets the time', 'aaa', 'wwi', { waitMs: 2000 }],
  [
    'conflict_wait forever has no exception',
    'aaaaaa',
    'wwwwww',
    { waitMs: 'forever', followsLease: true },
  ],
  ['without nftables, the agent waits', 'aaaaaa-', 'uuuuuu-', {}, 'no nft'],
  ['without nftables, conflict_wait counts', 'aaa', 'wwi', { waitMs: 2000 }, 'no nft'],
] as const) {
  test(title, () => assert.equal(judge(probes, options, error), expected));
}

test('@okapi conflict_wait takes seconds or forever', async () => {
  const values = { '0': 0, '10': 10_000, '2.5s': 2500, forever: 'forever', '-1': null, soon: null };
  for (const [text, expected] of Object.entries(values)) {
    const { config, diagnostics } = await loadText(`@okapi conflict_wait ${text}`);
    assert.equal(config.okapi.conflictWaitMs, expected);
    assert.equal(
      diagnostics.some(({ what }) => what.includes('is no time')),
      expected === null,
    );
  }
});

test('repeated claims become one conflict, which ends after ten quiet minutes', () => {
  const damper = new RivalDamper();
  const claims = ['a', null, 'b', 'a', null, 'a', null, 'b', null];
  const reports = claims.map((rival, second) => damper.report(second * 1000, rival));
  assert.deepEqual(reports, ['a', null, 'b', 'b', null, 'a', 'a', 'a', 'a']);
  assert.equal(damper.report(606_000, null), 'a');
  assert.equal(damper.report(607_000, null), null);
});
