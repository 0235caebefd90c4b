/**
 * Data directories of older releases of Apache ZooKeeper. Okapi must restore the same data as
 * 3.10.0, and as the old server returned.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findReleases } from '../../support/apache-releases.ts';
import { skipWithout, skipWithoutApache } from '../../support/apache-server.ts';
import { fillServer } from './fill-server.ts';
import { ALL_FEATURES, type Features, NO_FEATURES } from './node-kinds.ts';
import { differencesOf, readServerState, withoutCounts } from './server-state.ts';
import { ephemeralsIn, resumeAll } from './sessions.ts';
import { apacheOn, okapiOn, Sites } from './stations.ts';

/** The value is small, so that several snapshots are written. */
const SNAP_COUNT = 500;

describe('a data directory of an older release', { skip: skipWithoutApache() }, () => {
  for (const { version, installation } of findReleases()) {
    it(`Apache ZooKeeper ${version}`, { skip: skipWithout(installation) }, async (t) => {
      const sites = await Sites.make(t);
      const site = sites.fresh('old', { logsApart: version === '3.4.14' });
      const old = await apacheOn(t, site, { installation, snapCount: SNAP_COUNT });
      assert.ok(old.server.version.startsWith(version), old.server.version);
      const features = featuresOf(version);
      const filling = { nodeCount: 3000, churnWrites: 2000, seed: 3, features };
      const { owners } = await fillServer(old.server, filling);
      const identities = owners.map(({ identity }) => identity);
      for (const owner of owners) owner.disconnect();
      const was = await readServerState(old.server, { counts: knowsCounts(version) });
      await old.server.kill(version < '3.6' ? 'SIGKILL' : 'SIGTERM');

      const newest = await apacheOn(t, await sites.copy(site, 'newest'));
      const made = await readServerState(newest.server);
      await newest.server.stop();
      const okapi = await okapiOn(t, site);
      const taken = await readServerState(okapi.server);
      assert.deepEqual(differencesOf(made, taken), []);
      assert.deepEqual(differencesOf(withoutCounts(was), withoutCounts(taken)), []);
      const sessions = await resumeAll(okapi.server, identities, taken);
      for (const session of sessions) await session.close();
      const now = await readServerState(okapi.server);
      for (const { id } of identities) assert.deepEqual(ephemeralsIn(now, id), []);
    });
  }
});

function featuresOf(version: string): Features {
  return version < '3.5' ? NO_FEATURES : ALL_FEATURES;
}

/** Returns whether the release has getAllChildrenNumber and the digest (3.6). */
function knowsCounts(version: string): boolean {
  return version >= '3.6';
}
