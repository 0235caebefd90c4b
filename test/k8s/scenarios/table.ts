import type { Scenario } from '../stage/run-scenario.ts';
import { backUpAndRestore, continuousBackup, datedBackups } from './backup.ts';
import { deleteLeader, deleteVolume, evict } from './disruptions.ts';
import { anyUser, install } from './install.ts';
import { loseClaims } from './lost-claims.ts';
import { scale, scaleOldRelease } from './scale.ts';
import { upgrade } from './upgrade.ts';

/** These run without and with TLS. */
const PLAYS = Object.entries<Scenario['play']>({
  install,
  leader: deleteLeader,
  upgrade,
  evict,
  scale,
  volume: deleteVolume,
  backup: backUpAndRestore,
});

export const SCENARIOS: readonly Scenario[] = [
  ...PLAYS.map(([name, play]) => ({ name, play, hasTls: false })),
  ...PLAYS.map(([name, play]) => ({ name: `${name}-tls`, play, hasTls: true })),
  { name: 'backup-old', play: datedBackups, hasTls: false },
  { name: 'backup-s3', play: continuousBackup, hasTls: true },
  { name: 'scale-old', play: scaleOldRelease, hasTls: false },
  { name: 'lost-claims', play: loseClaims, hasTls: false },
  { name: 'any-user', play: anyUser, hasTls: true },
];
