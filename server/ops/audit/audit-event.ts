import { escapeUnprintable } from '../../../lib/client-text.ts';
import type { ActionOperation, AuditResult } from '../admin/actions.ts';

/** What an audit line can say, in the order of its fields (AuditEvent). Null: not in the line. */
export type AuditEvent = {
  readonly session?: string | null;
  /** Users of the client, separated by commas; the user of the process for its own operations. */
  readonly user?: string | null;
  readonly ip?: string | null;
  readonly operation: AuditOperation;
  readonly znode?: string | null;
  /** Mode of a create, such as `ephemeral_sequential`. */
  readonly znodeType?: string | null;
  readonly acl?: string | null;
  /** Okapi's own: the numbers after a write that raises them. */
  readonly version?: number;
  readonly aversion?: number;
  readonly sequence?: number;
  readonly result: AuditResult;
};

/** Names of operations in Apache ZooKeeper's audit log (AuditConstants). */
export type AuditOperation =
  | 'serverStart'
  | 'serverStop'
  | 'create'
  | 'delete'
  | 'setData'
  | 'setAcl'
  | 'multiOperation'
  | 'reconfig'
  /** Okapi's own: the operator actions. */
  | ActionOperation
  /** Okapi's own: the next sequential number of a znode is raised. */
  | 'raise'
  /** Okapi's own: requests of a backup over the network. */
  | 'backup'
  | 'ephemeralZNodeDeletionOnSessionCloseOrExpire';

/** Destination of the audit log. */
export interface AuditOutput {
  /** Writes a line. Never blocks or throws. */
  write(event: AuditEvent): void;
}

/**
 * Returns the text of an event as Apache ZooKeeper writes it: `key=value`, separated by tabs.
 * Control characters could forge a field or a line. They are escaped, because without them the
 * line would name another znode or user.
 */
export function auditText(event: AuditEvent): string {
  const { session, user, ip, operation, znode, znodeType, acl } = event;
  const { version, aversion, sequence, result } = event;
  const common = { session, user, ip, operation, znode, znode_type: znodeType, acl };
  return Object.entries({ ...common, version, aversion, sequence, result })
    .filter(([, value]) => value !== null && value !== undefined)
    .map(([key, value]) => `${key}=${escapeUnprintable(String(value))}`)
    .join('\t');
}

/** Name of the audit log in `log.dir`, as in Apache ZooKeeper's logback.xml. */
export const AUDIT_FILE_NAME = 'zookeeper_audit.log';
