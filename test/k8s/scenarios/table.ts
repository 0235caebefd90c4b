import { OLD_CHARTS } from '../images/okapi-image.ts';
import type { Scenario } from '../stage/run-scenario.ts';
import { backUpAndRestore, continuousBackup, datedBackups } from './backup.ts';
import { renamedDependency } from './dependency.ts';
import { deleteLeader, deleteVolume, evict } from './disruptions.ts';
import { anyUser, install } from './install.ts';
import { loseClaims } from './lost-claims.ts';
import { recoverDeclared, recoverStatic } from './recover.ts';
import { killDuringChange, reverseChange, scale, scaleDown, scaleThrough } from './scale.ts';
import {
  changeSetting,
  unpublish,
  upgradeAndGrow,
  upgradeAndRollBack,
  upgradeStandalone,
  upgradeThree,
} from './upgrade.ts';

/** These run without and with TLS. */
const PLAYS = Object.entries<Scenario['play']>({
  install,
  leader: deleteLeader,
  evict,
  scale,
  volume: deleteVolume,
  backup: backUpAndRestore,
});

const { v2, v3, v4, v5 } = OLD_CHARTS;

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
  {
    name: 'upgrade-v2',
    play: (stage) =>
      upgradeThree(stage, v2, {
        rollsBack: true,
        // 0.2.0 has no readyDelayMs, which holds the rollout until DNS has a pod's address.
        returnSettings: ['readinessProbe.initialDelaySeconds=30'],
      }),
  },
  {
    name: 'upgrade-v3',
    play: (stage) => upgradeThree(stage, v3, { settings: ['tls.plainPort=true'] }),
    hasTls: true,
  },
  { name: 'upgrade-v4', play: (stage) => unpublish(stage, v4) },
  { name: 'upgrade-v5', play: (stage) => upgradeAndRollBack(stage, v5), hasTls: true },
  { name: 'standalone-v2', play: (stage) => upgradeStandalone(stage, v2), hasTls: true },
  { name: 'standalone-v3', play: (stage) => upgradeStandalone(stage, v3) },
  { name: 'standalone-grow', play: (stage) => upgradeAndGrow(stage, v3), isRendered: true },
  { name: 'dependency', play: renamedDependency, isRendered: true },
  { name: 'backup-old', play: datedBackups },
  { name: 'backup-s3', play: continuousBackup, hasTls: true },
  { name: 'lost-claims', play: loseClaims },
  { name: 'recover', play: recoverDeclared },
  { name: 'recover-static', play: recoverStatic, hasTls: true },
  { name: 'any-user', play: anyUser, hasTls: true },
];
