/** The plan of an undo as the console shows it. */
import { createHash } from 'node:crypto';
import { asBuffer } from '../../lib/as-buffer.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { commonAncestor } from '../../storage/timeline/rows.ts';
import { toApiAcl, toApiData } from '../api/api-json.ts';
import type {
  ApiUndoAction,
  ApiUndoCounts,
  ApiUndoData,
  ApiUndoFinding,
  ApiUndoPlan,
} from '../api/undo-types.ts';
import { REASONS } from './plan-words.ts';
import type { UndoAction, UndoPlan } from './undo-plan.ts';

/** Actions of each kind, and paths for each reason, that a plan names. */
const NAMED_ZNODES = 100;
/** Bytes of data in a plan, beyond which further values are omitted. */
const SHOWN_BYTES = 1 << 20;
const KINDS = ['delete', 'create', 'change'] as const;

export function countsOf({ actions }: UndoPlan): ApiUndoCounts {
  const counts = { create: 0, change: 0, delete: 0 };
  for (const { kind } of actions) counts[kind] += 1;
  return counts;
}

/** @param top the `path` of a plan without actions */
export function planJson(
  plan: UndoPlan,
  top: string,
): Pick<ApiUndoPlan, 'path' | 'counts' | 'actions' | 'conflicts' | 'limits'> {
  const paths = plan.actions.map(({ path }) => path);
  let bytes = 0;
  const dataOf = (data: Uint8Array | null | 'unknown'): ApiUndoData['to'] => {
    bytes += data?.length ?? 0;
    if (data === 'unknown' || bytes > SHOWN_BYTES) return 'omitted';
    return toApiData(data && asBuffer(data));
  };
  const actions = KINDS.flatMap((kind) =>
    plan.actions.filter((it) => it.kind === kind).slice(0, NAMED_ZNODES),
  );
  return {
    path: paths.reduce((a, b) => commonAncestor(a, b), paths[0] ?? top),
    counts: countsOf(plan),
    actions: actions.map((action) => actionJson(action, dataOf)),
    conflicts: findingsJson(plan.obstacles),
    limits: findingsJson(plan.limits),
  };
}

/** Returns a hash of the writes, and of the state of the znodes that they replace. */
export function* fingerprintOf({ actions, counters }: UndoPlan): Generator<void, string> {
  const hash = createHash('sha256').update(JSON.stringify([...counters.keys()]));
  for (const [index, action] of actions.entries()) {
    const { kind, path } = action;
    const { data, acl } = kind === 'delete' ? {} : action;
    const stat = kind === 'create' ? null : action.present.stat;
    const state = kind === 'create' ? action.lifetime : [stat?.czxid, stat?.mzxid, stat?.aversion];
    hash.update(JSON.stringify([kind, path, data === null ? -1 : data?.length, acl, state]));
    if (data) hash.update(data);
    if (index % 16 === 0 || (data?.length ?? 0) > 4096) yield;
  }
  return hash.digest('base64url');
}

function actionJson(
  action: UndoAction,
  dataOf: (data: Uint8Array | null | 'unknown') => ApiUndoData['to'],
): ApiUndoAction {
  const { kind, path } = action;
  // The ACLs have been masked for the visitor already.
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

function findingsJson(
  findings: readonly UndoPlan['obstacles' | 'limits'][number][],
): ApiUndoFinding[] {
  return [...new Set(findings.map(({ reason }) => reason))].map((reason) => {
    const all = findings.filter((it) => it.reason === reason);
    const paths = all.slice(0, NAMED_ZNODES).map(({ path }) => path);
    return { reason, text: REASONS[reason], count: all.length, paths };
  });
}
