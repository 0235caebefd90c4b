import type { Findings } from '../config-error.ts';
import type { KeeperConfig } from '../config-type.ts';
import type { Settings } from '../settings.ts';

/** Reads what the server offers to ClickHouse; null if it has none of Keeper's requests. */
export function readKeeper(settings: Settings, findings: Findings): KeeperConfig | null {
  if (settings.boolean('clickhouse.enabled')) {
    return {
      availabilityZone: settings.text('clickhouse.availabilityZone'),
      impliesTtl: isLeftToKeeper(settings, 'extendedTypesEnabled'),
    };
  }
  const zone = settings.get('clickhouse.availabilityZone');
  if (zone !== undefined && zone.text !== '') {
    const text = `${zone.name} has no effect: without clickhouse.enabled=true there is no /keeper; set that key, or remove this one`;
    findings.warn('DISABLED', zone, zone.name, text);
  }
  return null;
}

/** Returns whether a key is not set, and has the default that ClickHouse needs. */
export function isLeftToKeeper(
  settings: Settings,
  key: 'extendedTypesEnabled' | 'multiRead.maxOps' | 'multiRead.maxResponseBytes',
): boolean {
  return settings.boolean('clickhouse.enabled') && settings.get(key) === undefined;
}
