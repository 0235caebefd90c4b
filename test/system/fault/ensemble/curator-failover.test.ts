/**
 * What stock Curator clients notice when members fail or are maintained. On Okapi, a client whose
 * own server stays alive sees a delay and nothing else. Times are reported, and never asserted.
 *
 * `OKAPI_FULL=1` adds Apache ZooKeeper and a mixed ensemble. To select a part:
 *
 *   OKAPI_FULL=1 node --test --test-name-pattern='mixed, 3 members: the leader pauses' FILE
 */
import { usualOrFull } from '../../../support/full-run.ts';
import { describeFailovers, type Target } from './curator-scenario.ts';

const TARGETS: readonly Target[] = [
  { kind: 'Okapi', size: 3, apaches: [] },
  { kind: 'Apache', size: 3, apaches: [1, 2, 3] },
  // The highest id of a quorum wins the first election.
  { kind: 'mixed', size: 3, apaches: [1] },
];

describeFailovers(usualOrFull(TARGETS.slice(0, 1), TARGETS));
