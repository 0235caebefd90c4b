import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumConfig } from '../../../../election/quorum-config.ts';
import { toServerId } from '../../../../election/server-id.ts';
import { ConfigVersions } from '../../../../election/vote/config-versions.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { Membership } from '../../../../server/role/membership.ts';
import { ensemble } from '../../election/vote/election-scenario.ts';

/** A change in the file `zoo.cfg.dynamic.next`, and the end of the log. */
type Proposed = { readonly proposed?: QuorumConfig | null; readonly lastLogged?: Zxid | null };

/** Server 1, whose zoo.cfg has these members, and whose log ends with the change to `logged`. */
function membershipOf(
  quorum: QuorumConfig,
  logged: QuorumConfig,
  { proposed = null, lastLogged = logged.version }: Proposed = {},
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
    versions: () => new ConfigVersions(quorum),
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
