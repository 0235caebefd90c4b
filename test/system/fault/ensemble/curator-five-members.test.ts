/** As `curator-failover.test.ts`, on five members. `.ci/run` leaves it out. */
import { usualOrFull } from '../../../support/full-run.ts';
import { describeFailovers, type Target } from './curator-scenario.ts';

const TARGETS: readonly Target[] = [
  { kind: 'Okapi', size: 5, apaches: [] },
  { kind: 'Apache', size: 5, apaches: [1, 2, 3, 4, 5] },
  // Apache's server wins the first election.
  { kind: 'mixed', size: 5, apaches: [3, 4, 5] },
];

describeFailovers(usualOrFull(TARGETS.slice(0, 1), TARGETS));
