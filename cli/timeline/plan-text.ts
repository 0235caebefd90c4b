/** The plan of an undo, for people and as JSON. */

import { asBuffer } from '../../lib/as-buffer.ts';
import { toApiAcl, toApiData, toApiLifetime } from '../../znodes/api/api-json.ts';
import { REASONS } from '../../znodes/undo/plan-words.ts';
import type {
  Finding,
  LimitReason,
  ObstacleReason,
  UndoAction,
  UndoPlan,
} from '../../znodes/undo/undo-plan.ts';
import type { TextStyle } from '../command/environment.ts';
import { paint, visibleLine } from '../command/visible-text.ts';
import { toBytesText, toCountText, toPlural } from '../tool/text-table.ts';
import { aclText, isOpenAcl } from '../tool/value-text.ts';
import { aclLines, differenceLines, fitted, INDENT, safePath, wrapped } from './row-text.ts';

/** Returns what the undo does. `maxCount` znodes of each kind are named. */
export function actionLines(plan: UndoPlan, style: TextStyle, maxCount: number): string[] {
  const lines = (['delete', 'create', 'change'] as const).flatMap((kind) => {
    const actions = plan.actions.filter((it) => it.kind === kind);
    const more = actions.length - maxCount;
    return [
      ...actions.slice(0, maxCount).flatMap((action) => linesOf(action, style)),
      ...(more > 0 ? [`… ${toCountText(more)} more to ${kind}; --dry-run lists all`] : []),
    ];
  });
  for (const [path, count] of plan.counters) {
    const numbers = toPlural(count, 'sequential number');
    lines.push(`skip    ${numbers} of ${safePath(path, style)}, so that new children sort last`);
  }
  return lines.map((line) => fitted(`  ${line}`, style));
}

/** Returns a line for each znode that stays as it is, at most `maxCount` for each reason. */
export function findingLines(
  findings: readonly Finding<ObstacleReason | LimitReason>[],
  style: TextStyle,
  maxCount: number,
): string[] {
  return [...new Set(findings.map(({ reason }) => reason))].flatMap((reason) => {
    const all = findings.filter((it) => it.reason === reason);
    const lines = all
      .slice(0, maxCount)
      .map(({ path }) => wrapped(`  ${safePath(path, style)}: ${REASONS[reason]}`, style, INDENT));
    const more = all.length - maxCount;
    return more > 0 ? [...lines, `  … ${toCountText(more)} more`] : lines;
  });
}

/** Returns the numbers of a plan, as in `create 3, delete 1`. */
export function countsText({ actions }: UndoPlan, tense: 'plan' | 'done'): string {
  const parts = (['create', 'change', 'delete'] as const).flatMap((kind) => {
    const count = actions.filter((it) => it.kind === kind).length;
    return count === 0 ? [] : [`${kind}${tense === 'done' ? 'd' : ''} ${toPlural(count, 'znode')}`];
  });
  return parts.join(', ') || (tense === 'done' ? 'skipped numbers' : 'skip numbers');
}

/** Returns an action with the values that it writes, in the forms of the API. */
export function actionJson(action: UndoAction): object {
  const { kind, path } = action;
  if (kind === 'delete') return { kind, path };
  const { data, acl } = action;
  return {
    kind,
    path,
    ...(data === undefined ? {} : { data: toApiData(data && asBuffer(data)) }),
    ...(acl === undefined ? {} : { acl: toApiAcl(acl, 'whole') }),
    ...(kind === 'create' ? { lifetime: toApiLifetime(action.lifetime) } : {}),
  };
}

function linesOf(action: UndoAction, style: TextStyle): string[] {
  const path = safePath(action.path, style);
  if (action.kind === 'delete') return [`${paint('delete', 'red', style)}  ${path}`];
  if (action.kind === 'create') {
    const { data, acl, lifetime } = action;
    const facts = [
      data !== null && data.length > 0 && toBytesText(data.length),
      lifetime.kind === 'container' && 'container',
      lifetime.kind === 'ttl' && `TTL ${toCountText(lifetime.ttlMs)} ms`,
      !isOpenAcl(acl) && `ACL ${visibleLine(aclText(acl))}`,
    ].filter((it) => typeof it === 'string');
    const more = facts.length === 0 ? '' : `  ${paint(facts.join(', '), 'dim', style)}`;
    return [`${paint('create', 'green', style)}  ${path}${more}`];
  }
  const { data, acl, present } = action;
  const isCompared = data !== undefined && present.data !== 'unknown';
  const details = [
    ...(isCompared ? differenceLines(present.data as Uint8Array | null, data, style) : []),
    ...(acl === undefined ? [] : aclLines(aclText(present.acl), aclText(acl), style)),
  ];
  return [`${paint('change', 'yellow', style)}  ${path}`, ...details.map((line) => INDENT + line)];
}
