import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../election/membership/server-id.ts';
import { ConfigVersions } from '../../../../../election/vote/config-versions.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import type { Zxid } from '../../../../../protocol/zxid.ts';
import { Membership } from '../../../../../server/replica/role/membership.ts';
import { ensemble } from '../../../election/vote/election-scenario.ts';

/** A change in the file `zoo.cfg.dynamic.next`, and the end of the log. */
type Proposed = { readonly proposed?: QuorumConfig | null; readonly lastLogged?: Zxid | null };

/** Server 1, whose zoo.cfg has these members, and whose log ends with the change to `logged`. */
function membershipOf(
  quorum: QuorumConfig,
  logged: QuorumConfig,
  { proposed = null, lastLogged = logged.version }: Proposed = {},
  versions = new ConfigVersions(quorum),
): Membership {
  return new Membership({
    serverId: toServerId(1),
    ensemble: {
      quorum,
      proposed,
      hasServerLinesInFile: true,
      stored: null,
      overridden: null,
      declared: null,
    },
    lastLogged,
    tree: { find: () => 0, data: () => Buffer.from(logged.text) },
    isChangeable: true,
    files: null,
    log: { warn: () => {} },
    versions: () => versions,
    onChanged: () => {},
  });
}

test('a removed server that gets a new zoo.cfg does not vote by members that it knows to be older', () => {
  const logged = ensemble([2], { observers: [1], version: '500000002' });
  const membership = membershipOf(ensemble([2], { observers: [1] }), logged);
  equal(membership.isChanging, false, 'the file counts at first');
  membership.commit(ensemble([1, 2, 3], { version: '300000002' }));
  equal(membership.proposed.text, logged.text);
  equal(membership.verifier.containsQuorum(new Set([1, 3].map(toServerId))), false);
  membership.onTruncated({ hi: 4, lo: 9 });
  equal(membership.isChanging, false, 'the change was never committed');
});

test('a server forgets a proposed change whose transaction it has not logged', () => {
  const quorum = ensemble([1, 2], { version: '300000002' });
  const proposed = ensemble([1, 2, 3], { version: '300000007' });
  for (const [lastLogged, isChanging] of [
    [{ hi: 3, lo: 6 }, false],
    [{ hi: 3, lo: 7 }, true],
    // A witness has no log, and has acknowledged the change in the file.
    [null, true],
  ] as const) {
    const membership = membershipOf(quorum, quorum, { proposed, lastLogged });
    equal(membership.isChanging, isChanging);
  }
});

test('a member hides its version only from a static Apache leader with the same members', () => {
  const first = ensemble([1], { version: '100000000' });
  const grown = ensemble([1, 2, 3], { version: '100000007' });
  const versions = new ConfigVersions(first);
  const membership = membershipOf(first, first, {}, versions);
  membership.commit(grown);
  const leader = toServerId(3);
  const cases = [
    [ensemble([1, 2, 3]), null, INT64_ZERO],
    [ensemble([1, 2, 3]), 'empty ', grown.version],
    [ensemble([1, 2, 3, 4]), null, grown.version],
    [ensemble([1, 2, 3], { version: '100000002' }), null, grown.version],
  ] as const;
  for (const [{ text }, lineage, version] of cases) {
    versions.note(leader, { config: text, lineage });
    deepEqual(membership.versionFor(leader), version, `${text} ${lineage}`);
  }
});
