import { ErrorCode } from '../../../../protocol/error-code.ts';
import { FEATURES_PATH, featuresToAcl } from '../../../../protocol/features.ts';
import { writeACL } from '../../../../protocol/generated/data.ts';
import { withoutHash } from '../../../../protocol/masked-acl.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { STAT_BYTES } from '../../../../storage/tree/memory/stat-layout.ts';
import type { ReadContext } from './read-context.ts';

/**
 * Executes getACL. A client with the ADMIN permission receives the whole ACL. A client with only
 * the READ permission receives digest ids without their hash.
 */
export function getACL(read: ReadContext): ErrorCode {
  const node = read.readNode('GetACLRequest.path');
  if (node < 0) return read.path === FEATURES_PATH ? getFeatures(read) : ErrorCode.NONODE;
  if (!read.permits(node, Permission.READ | Permission.ADMIN)) return ErrorCode.NOAUTH;
  const acl = read.tree.acl(node);
  const shown = read.permits(node, Permission.ADMIN) ? acl : acl.map(withoutHash);
  read.writer.writeCount(shown.length);
  for (const entry of shown) writeACL(read.writer, entry);
  read.tree.writeStat(node, read.writer);
  return ErrorCode.OK;
}

function getFeatures({ writer, canRaise, config }: ReadContext): ErrorCode {
  const enforcesQuota = config.enforceQuota;
  const entries = featuresToAcl({ canRaise, hasLifetimes: true, enforcesQuota });
  writer.writeCount(entries.length);
  for (const entry of entries) writeACL(writer, entry);
  writer.writeBytes(Buffer.alloc(STAT_BYTES));
  return ErrorCode.OK;
}
