import { validatePath } from '../../protocol/path.ts';
import type { Findings } from '../config-error.ts';
import type { AuditConfig } from '../config-type.ts';
import type { Settings } from '../settings.ts';

/** Apache ZooKeeper's own classes, whose lines Okapi writes. */
const OWN_CLASS = /^org\.apache\.zookeeper\.audit\.(Slf4j|Log4j)AuditLogger$/;

/** Reads where the audit log is written; null if there is none. */
export function readAudit(settings: Settings, findings: Findings): AuditConfig | null {
  if (!settings.value('audit.enable')) return null;
  const logger = settings.get('audit.impl.class');
  if (logger !== undefined && logger.text !== '' && !OWN_CLASS.test(logger.text)) {
    const text = `${logger.name}=${logger.text}: Okapi cannot load this class, which would receive no audit events; remove it, and read the events from the server's log or from log.dir`;
    findings.error('NOT_IN_THIS_RELEASE', logger, logger.name, text);
  }
  const directory = settings.value('log.dir');
  const excludedSetData = readExcluded(settings, findings);
  return excludedSetData.length === 0 ? { directory } : { directory, excludedSetData };
}

function readExcluded(settings: Settings, findings: Findings): readonly string[] {
  const setting = settings.get('audit.excludeSetData');
  if (setting === undefined) return [];
  const paths = settings.value('audit.excludeSetData').map((it) => it.replace(/(?<=.)\/$/, ''));
  const invalid = paths.find((path) => validatePath(path) !== null);
  if (invalid !== undefined) {
    const text = `${setting.name}: ${invalid} is not the path of a znode; write paths such as /okapi-vip, separated by commas`;
    findings.error('BAD_VALUE', setting, setting.name, text);
  }
  return paths;
}
