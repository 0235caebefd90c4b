import { ErrorCode } from '../../../../../protocol/error-code.ts';
import type { Stat } from '../../../../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import { statMatches } from '../../../../../protocol/keeper.ts';
import { expectedStatOf, type WriteRequest } from '../../../../../protocol/write-request.ts';
import { prepareCheckVersion } from '../../write/check-version.ts';
import type { NodeState } from '../../write/node-state.ts';
import {
  isRefused,
  isSessionNode,
  type PrepareContext,
  type Prepared,
  type WriteOrigin,
} from '../../write/prepare-context.ts';

/** Prepares checkStat within a multi: a check that also compares fields of the Stat. */
export function prepareCheckStat(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const check = prepareCheckVersion(context, request, origin);
  if (isRefused(check)) return check;
  const actual = statOf(context, context.pending.find(request)!);
  return statMatches(expectedStatOf(request), actual) ? check : ErrorCode.BADVERSION;
}

/** Returns the Stat that clients will see. */
function statOf(context: PrepareContext, node: NodeState): Stat {
  return {
    czxid: { hi: node.czxidHi, lo: node.czxidLo },
    mzxid: node.mzxid,
    ctime: { hi: node.ctimeHi, lo: node.ctimeLo },
    mtime: node.mtime,
    version: node.version,
    // The node counts only creates; clients also see the deletes.
    cversion: (2 * node.cversion - node.childCount) | 0,
    aversion: node.aversion,
    ephemeralOwner: isSessionNode(context, node) ? node.ephemeralOwner : INT64_ZERO,
    dataLength: node.dataBytes,
    numChildren: node.childCount,
    pzxid: node.pzxid,
  };
}
