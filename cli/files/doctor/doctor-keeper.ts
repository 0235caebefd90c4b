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
      what: `multiRead.maxOps refuses more than ${toCountText(maxOps)} reads, but ClickHouse sends tens of thousands`,
      remedy: 'remove that key',
    });
  }
  if (!config.extendedTypesEnabled) {
    diagnosis.warn({
      topic: TOPIC,
      what: 'extendedTypesEnabled=false turns off CREATE_TTL, which some features of ClickHouse need',
      remedy: 'remove that key on all members',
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
      what: `${KEEPER_PATH} is stored in the data, but clickhouse.enabled hides it and makes it read-only`,
      remedy: `copy what you need, then run ${REMOVAL}`,
    });
  } else if (believed !== undefined) {
    diagnosis.warn({
      topic: TOPIC,
      what: `${believed} is stored in the data, so ClickHouse can send requests that this server lacks`,
      remedy: `run ${REMOVAL}, and set clickhouse.enabled=true`,
    });
  } else {
    diagnosis.note({
      topic: TOPIC,
      what: `${KEEPER_PATH} is stored in the data, and would be read-only with clickhouse.enabled`,
      remedy: `before you set that key, copy it, and run ${REMOVAL}`,
    });
  }
}
