import type { ConfStatus } from '../../server-status.ts';

/**
 * Folder of snapshots and logs below the configured directories (on-disk format 2), for both
 * servers.
 */
const VERSION_DIR = 'version-2';

/** Renders `conf`: the configuration of the running server. */
export function confWord(conf: ConfStatus): string {
  const lines = [
    `clientPort=${conf.clientPort}`,
    `secureClientPort=${conf.secureClientPort ?? -1}`,
    `dataDir=${conf.dataDir}/${VERSION_DIR}`,
    `dataDirSize=${conf.dataDirBytes}`,
    `dataLogDir=${conf.dataLogDir}/${VERSION_DIR}`,
    `dataLogSize=${conf.dataLogDirBytes}`,
    `tickTime=${conf.tickTimeMs}`,
    `maxClientCnxns=${conf.maxClientCnxns}`,
    `minSessionTimeout=${conf.minSessionTimeoutMs}`,
    `maxSessionTimeout=${conf.maxSessionTimeoutMs}`,
    `clientPortListenBacklog=${conf.listenBacklog ?? -1}`,
    `serverId=${conf.serverId}`,
  ];
  const { ensemble } = conf;
  if (ensemble === null) return `${lines.join('\n')}\n`;
  lines.push(
    `initLimit=${ensemble.initLimitTicks}`,
    `syncLimit=${ensemble.syncLimitTicks}`,
    // FastLeaderElection, the only remaining algorithm.
    'electionAlg=3',
    `electionPort=${ensemble.electionPort}`,
    `quorumPort=${ensemble.quorumPort}`,
    `peerType=${ensemble.isObserver ? 1 : 0}`,
  );
  const text = `${lines.join('\n')}\n`;
  // As in Apache's reply, the text of the configuration has no final line feed.
  return ensemble.membership === null ? text : `${text}membership: \n${ensemble.membership}`;
}

/** Renders `dirs`: the size of the data directories in bytes. */
export function dirsWord(conf: ConfStatus): string {
  return `datadir_size: ${conf.dataDirBytes}\nlogdir_size: ${conf.dataLogDirBytes}\n`;
}
