import type { Config } from '../../../config/config.ts';
import { toCountText } from '../../../lib/text/quantities.ts';
import { API_VERSION_PATH, FEATURE_FLAGS_PATH, KEEPER_PATH } from '../../../protocol/keeper.ts';
import type { Database } from '../../../storage/database.ts';
import type { Diagnosis } from './diagnosis.ts';

const TOPIC = 'clickhouse';
const REMOVAL = 'okapi rm -r /keeper';

/** Reports the settings that take from ClickHouse what `clickhouse.enabled` gives it. */
export function examineKeeperSettings(config: Config, diagnosis: Diagnosis): void {
  if (config.keeper === null) return;
  const { maxOps } = config.multiRead;
  if (maxOps !== null) {
    diagnosis.warn({
      topic: TOPIC,
      what: `multiRead.maxOps refuses more than ${toCountText(maxOps)} reads in a multiRead, but ClickHouse puts tens of thousands into one, and its query then fails`,
      remedy: 'remove multiRead.maxOps; multiRead.maxResponseBytes still limits the reply',
    });
  }
  if (!config.extendedTypesEnabled) {
    diagnosis.warn({
      topic: TOPIC,
      what: 'extendedTypesEnabled=false turns the feature flag CREATE_TTL off, so ClickHouse refuses the features that need znodes with a TTL',
      remedy: 'remove extendedTypesEnabled on all members; with clickhouse.enabled it is true',
    });
  }
}

/** Reports a stored `/keeper`, which is where ClickHouse asks what its server can do. */
export function examineStoredKeeper(
  { tree }: Database,
  config: Config | null,
  diagnosis: Diagnosis,
): void {
  const has = (path: string): boolean => tree.find(path) >= 0;
  if (!has(KEEPER_PATH)) return;
  const believed = [FEATURE_FLAGS_PATH, API_VERSION_PATH].find(has);
  if (config?.keeper) {
    diagnosis.warn({
      topic: TOPIC,
      what: `${KEEPER_PATH} is stored in the data, but with clickhouse.enabled it belongs to the server: its znodes cannot be changed, and ClickHouse reads the server's own values instead of them`,
      remedy: `copy what an application needs to another path, then run ${REMOVAL}`,
    });
  } else if (believed !== undefined) {
    diagnosis.warn({
      topic: TOPIC,
      what: `${believed} is stored in the data: ClickHouse believes it, and can send requests that a server without clickhouse.enabled lacks`,
      remedy: `run ${REMOVAL}; clickhouse.enabled=true gives ClickHouse these requests`,
    });
  } else {
    diagnosis.note({
      topic: TOPIC,
      what: `${KEEPER_PATH} is stored in the data; with clickhouse.enabled=true its znodes could not be changed any more`,
      remedy: `before you set that key, copy them to another path, and run ${REMOVAL}`,
    });
  }
}
