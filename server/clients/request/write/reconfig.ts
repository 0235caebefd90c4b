import { QuorumConfig, QuorumConfigError } from '../../../../election/membership/quorum-config.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { ReconfigRequest } from '../../../../protocol/generated/proto.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { CONFIG_PATH } from '../../../../protocol/path.ts';
import { encodePath } from '../../../../protocol/path-bytes.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import { changedMembers, replacedMembers } from './new-members.ts';
import {
  type ChangeableEnsemble,
  checkSession,
  type PrepareContext,
  type Prepared,
  permits,
  type WriteOrigin,
} from './prepare-context.ts';

/**
 * Prepares a change of the members of the ensemble. As in Apache's server, the transaction sets the
 * data of `/zookeeper/config`, and its zxid becomes the version of the members.
 */
export function prepareReconfig(
  context: PrepareContext,
  request: ReconfigRequest,
  origin: WriteOrigin,
): Prepared {
  // The leader's own request, for `declaredSize`. A local session of a learner has an owner.
  const isOwn = origin.session === null && origin.owner === null;
  if (!context.options.reconfigEnabled && !isOwn) return ErrorCode.RECONFIGDISABLED;
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  const { ensemble } = context;
  // A standalone server has no members.
  if (ensemble === null) return ErrorCode.UNIMPLEMENTED;
  if (ensemble.isChanging) return ErrorCode.RECONFIGINPROGRESS;
  const { curConfigId } = request;
  const isExpected = equalInt64(curConfigId, ensemble.committed.version);
  if (!isExpected && !equalInt64(curConfigId, INT64_MINUS_ONE)) return ErrorCode.BADVERSION;
  const config = newConfig(ensemble, request, origin);
  if (!(config instanceof QuorumConfig)) return config;
  if (!ensemble.hasQuorumOf(config.verifier)) return ErrorCode.NEWCONFIGNOQUORUM;
  const node = context.pending.find(encodePath(CONFIG_PATH));
  if (node === undefined) return ErrorCode.NONODE;
  if (!isOwn && !permits(context, node, Permission.WRITE, origin)) return ErrorCode.NOAUTH;
  // All servers would keep the present members, because a change needs a later version. If the
  // leader alone applied the change, it could commit without a quorum of the others.
  // deviates: Apache's leader replies with the present members, and then RECONFIGINPROGRESS.
  if (compareInt64(origin.zxid, ensemble.committed.version) <= 0) return ErrorCode.RECONFIGDISABLED;
  const content = EncodedOp.of(OpCode.reconfig, CONFIG_PATH, Buffer.from(config.text));
  const op = context.txn.setData(content, -1);
  context.pending.change(node, origin.zxid);
  node.mzxid = origin.zxid;
  node.mtime = origin.time;
  node.setData(op);
  return op;
}

function newConfig(
  { committed, options }: ChangeableEnsemble,
  { newMembers, joiningServers: joining, leavingServers: leaving }: ReconfigRequest,
  { zxid: version }: WriteOrigin,
): QuorumConfig | ErrorCode {
  const members =
    newMembers === null
      ? changedMembers(committed, { joining, leaving }, options)
      : replacedMembers(newMembers, options);
  if (typeof members === 'number') return members;
  const voterCount = members.servers.filter(({ role }) => role === 'participant').length;
  if (voterCount < (options.standaloneEnabled ? 2 : 1)) return ErrorCode.BADARGUMENTS;
  try {
    return new QuorumConfig({ version, ...members });
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    return ErrorCode.BADARGUMENTS;
  }
}
