import { validatePath } from '../../protocol/path.ts';
import type { AuditConfig } from '../config-type.ts';
import type { Settings } from '../settings.ts';

/** Apache ZooKeeper's own classes, whose lines Okapi writes. */
const OWN_CLASS = /^org\.apache\.zookeeper\.audit\.(Slf4j|Log4j)AuditLogger$/;

/** Reads where the audit log is written; null if there is none. */
export function readAudit(settings: Settings): AuditConfig | null {
  if (!settings.value('audit.enable')) return null;
  const logger = settings.value('audit.impl.class');
  if (logger !== null && !OWN_CLASS.test(logger)) {
    const text = `audit.impl.class=${logger}: Okapi cannot load this class, which would receive no audit events; remove it, and read the events from the server's log or from log.dir`;
    settings.error('NOT_IN_THIS_RELEASE', 'audit.impl.class', text);
  }
  const directory = settings.value('log.dir');
  const excludedSetData = readExcluded(settings);
  return excludedSetData.length === 0 ? { directory } : { directory, excludedSetData };
}

function readExcluded(settings: Settings): readonly string[] {
  const key = 'audit.excludeSetData';
  const paths = settings.value(key).map((it) => it.replace(/(?<=.)\/$/, ''));
  const invalid = paths.find((path) => validatePath(path) !== null);
  if (invalid !== undefined) {
    const text = `${key}: ${invalid} is not the path of a znode; write paths such as /okapi-vip, separated by commas`;
    settings.error('BAD_VALUE', key, text);
  }
  return paths;
}
