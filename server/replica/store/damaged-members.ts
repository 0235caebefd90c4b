import { unreadableConfig } from '../../../config/config-error.ts';
import type { Config } from '../../../config/config-type.ts';
import { isWitness } from '../../../config/read-witnesses.ts';
import { membersFileOf } from '../../../config/stored-members.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';

/**
 * Checks that the server lines can stand in for damaged stored members. They are outdated if their
 * file is read-only, or if a deployment tool has written it again; with them, replaced servers
 * could form a second ensemble.
 *
 * @param inData the result of the last reconfig in the data; null if the data is damaged, too
 * @throws ConfigError
 */
export function checkDamagedMembers(config: Config, inData: QuorumConfig | null): void {
  const { dataDir, ensemble } = config;
  if (ensemble?.damagedMembers === undefined) return;
  const { quorum } = ensemble;
  // A first leader only gives the lines a version, with the counter 0. A witness has no data.
  const isCurrent = equalInt64(quorum.version, INT64_ZERO)
    ? inData?.version.lo === 0 && inData.equals(quorum) && !isWitness(config)
    : inData !== null && compareInt64(inData.version, quorum.version) <= 0;
  if (isCurrent) return;
  throw unreadableConfig(membersFileOf(dataDir), ensemble.damagedMembers);
}
