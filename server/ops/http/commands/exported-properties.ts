import { PARSED } from '../../../../config/apache-value.ts';
import type { GivenSetting } from '../../../../config/given-settings.ts';
import type { Environment } from '../../../server-status.ts';

/**
 * Keys of zoo.cfg that Apache's server uses itself, besides `PARSED`. It exports every other one as
 * a system property `zookeeper.<key>`.
 */
const USED_FAMILY =
  /^(metricsProvider\.|quorum\.|jvm\.pause\.|multiAddress\.(enabled|reachabilityCheck(Enabled|TimeoutMs))$)/;

/** Properties in `envi` that are no system properties of Java. */
const NO_PROPERTY = /^(zookeeper|host|os\.memory|node)\./;

/**
 * Returns the system properties that Apache's server would have with these settings, sorted by
 * name: facts about the machine, `-D`, and the keys of zoo.cfg that it exports.
 */
export function exportedProperties(
  settings: readonly GivenSetting[],
  environment: Environment,
): readonly (readonly [name: string, value: string])[] {
  const facts = environment.filter(([name, value]) => !NO_PROPERTY.test(name) && value !== '<NA>');
  const given = settings.filter(({ isInFile }) => !isInFile);
  const exported = settings.filter(
    ({ name, isInFile }) => isInFile && !PARSED.has(name) && !USED_FAMILY.test(name),
  );
  const properties = new Map<string, string>([
    ...facts,
    ...given.map(({ name, value }) => [name, value] as const),
    ...exported.map(({ name, value }) => [prefixed(name), value] as const),
  ]);
  return [...properties].sort(([a], [b]) => (a < b ? -1 : 1));
}

function prefixed(name: string): string {
  return name.startsWith('zookeeper.') ? name : `zookeeper.${name}`;
}
