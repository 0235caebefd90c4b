/** The plan of an undo as the console shows it. */
import { asBuffer } from '../../lib/as-buffer.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { toApiAcl, toApiData } from '../../subtree/api/api-json.ts';
import type {
  ApiUndoAction,
  ApiUndoData,
  ApiUndoFinding,
  ApiUndoPlan,
} from '../../subtree/api/undo-types.ts';
import type { Finding } from '../../subtree/tree/findings.ts';
import type { NodeChange } from '../../subtree/write/node-change.ts';
import { REASONS, type Reason } from './plan-words.ts';
import { countsOf, namedActions, type UndoPlan } from './undo-plan.ts';

/** Bytes of data in a plan, beyond which further values are omitted. */
const SHOWN_BYTES = 1 << 20;
const KINDS = ['delete', 'create', 'change'] as const;

/** @param top the `path` of a plan without actions */
export function planJson(
  plan: UndoPlan,
  top: string,
): Pick<
  ApiUndoPlan,
  'path' | 'counts' | 'actions' | 'conflicts' | 'limits' | 'live' | 'behind' | 'raised'
> {
  const { raise: raised, ...counts } = countsOf(plan);
  let bytes = 0;
  const dataOf = (data: Uint8Array | null | 'unknown'): ApiUndoData['to'] => {
    bytes += data?.length ?? 0;
    if (data === 'unknown' || bytes > SHOWN_BYTES) return 'omitted';
    return toApiData(data && asBuffer(data));
  };
  const actions = KINDS.flatMap((kind) => namedActions(plan, kind));
  return {
    path: plan.path ?? top,
    counts,
    raised,
    actions: actions.map((action) => actionJson(action, dataOf)),
    conflicts: findingsJson(plan.obstacles),
    limits: findingsJson(plan.limits),
    live: findingsJson(plan.live),
    behind: findingsJson(plan.behind),
  };
}

function actionJson(
  action: NodeChange,
  dataOf: (data: Uint8Array | null | 'unknown') => ApiUndoData['to'],
): ApiUndoAction {
  const { kind, path } = action;
  // The ACLs have been masked for the caller already.
  const aclOf = (acl: readonly ACL[]): ReturnType<typeof toApiAcl> => toApiAcl(acl, 'whole');
  if (kind === 'delete') return { kind, path };
  if (kind === 'create') {
    return { kind, path, dataLength: action.data?.length ?? 0, acl: aclOf(action.acl) };
  }
  const { data, acl, present } = action;
  return {
    kind,
    path,
    data: data === undefined ? null : { from: dataOf(present.data), to: dataOf(data) },
    acl: acl === undefined ? null : { from: aclOf(present.acl), to: aclOf(acl) },
  };
}

function findingsJson({ all }: { readonly all: readonly Finding<Reason>[] }): ApiUndoFinding[] {
  return all.map(({ reason, count, named }) => ({
    reason,
    text: REASONS[reason],
    count,
    paths: named,
  }));
}
