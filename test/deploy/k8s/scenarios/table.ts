import type { Scenario } from '../stage/run-scenario.ts';
import { backUpAndRestore, continuousBackup } from './backup.ts';
import { deleteLeader, deleteVolume, evict } from './disruptions.ts';
import { anyUser, install } from './install.ts';
import { loseClaims } from './lost-claims.ts';
import { recoverDeclared, recoverStatic } from './recover.ts';
import { killDuringChange, reverseChange, scale, scaleDown, scaleThrough } from './scale.ts';
import { changeSetting, reloadSetting, upgradeAndRollBack, upgradeThree } from './upgrade.ts';

/** These run without and with TLS. */
const PLAYS = Object.entries<Scenario['play']>({
  install,
  leader: deleteLeader,
  evict,
  scale,
  volume: deleteVolume,
  backup: backUpAndRestore,
});

export const SCENARIOS: readonly Scenario[] = [
  ...PLAYS.map(([name, play]) => ({ name, play })),
  ...PLAYS.map(([name, play]) => ({ name: `${name}-tls`, play, hasTls: true })),
  { name: 'scale-rendered', play: scaleThrough(1, 3, 5, 1, 3), isRendered: true },
  { name: 'scale-nine', play: scaleThrough(1, 9, 2), hasTls: true },
  { name: 'scale-kill', play: killDuringChange },
  { name: 'scale-kill-tls', play: killDuringChange, hasTls: true },
  { name: 'scale-reverse', play: reverseChange },
  { name: 'scale-down', play: scaleDown },
  { name: 'setting', play: changeSetting, hasTls: true },
  { name: 'reload', play: reloadSetting },
  { name: 'upgrade', play: upgradeThree },
  { name: 'upgrade-rollback', play: upgradeAndRollBack, hasTls: true },
  { name: 'backup-s3', play: continuousBackup, hasTls: true },
  { name: 'lost-claims', play: loseClaims },
  { name: 'recover', play: recoverDeclared },
  { name: 'recover-static', play: recoverStatic, hasTls: true },
  { name: 'any-user', play: anyUser, hasTls: true },
];
