import { unreadableConfig } from '../../config/config-error.ts';
import type { Config } from '../../config/config-type.ts';
import { membersFileOf } from '../../config/stored-members.ts';
import type { QuorumConfig } from '../../election/quorum-config.ts';
import { compareInt64 } from '../../protocol/int64.ts';

/**
 * Checks that `dynamicConfigFile` can stand in for damaged stored members. That file is outdated if
 * it is read-only, or if a deployment tool has written it again; with its members, replaced servers
 * could form a second ensemble.
 *
 * @param inData the result of the last reconfig in the data; null if the data is damaged, too
 * @throws ConfigError
 */
export function checkDamagedMembers(
  { dataDir, ensemble }: Config,
  inData: QuorumConfig | null,
): void {
  if (ensemble?.damagedMembers === undefined) return;
  if (inData !== null && compareInt64(inData.version, ensemble.quorum.version) <= 0) return;
  throw unreadableConfig(membersFileOf(dataDir), ensemble.damagedMembers);
}
