/** The plan of an undo, for people and as JSON. */

import { REASONS, type Reason } from '../../../history/undo/plan-words.ts';
import { namedActions, type UndoPlan } from '../../../history/undo/undo-plan.ts';
import { type ActionKind, kindOf } from '../../../history/undo/verdict.ts';
import { asBuffer } from '../../../lib/as-buffer.ts';
import { toBytesText, toCountText, toPlural } from '../../../lib/text/quantities.ts';
import { toApiAcl, toApiData } from '../../../subtree/api/api-json.ts';
import {
  type Counters,
  countersOf,
  lowerCounters,
  NO_COUNTERS,
  shortfall,
} from '../../../subtree/tree/counters.ts';
import type { Finding } from '../../../subtree/tree/findings.ts';
import type { NodeChange, NodeCreation, NodeUpdate } from '../../../subtree/write/node-change.ts';
import type { TextStyle } from '../../output/output.ts';
import { aclText, isOpenAcl } from '../../output/value-text.ts';
import { paint, visibleLine } from '../../output/visible-text.ts';
import { aclLines, differenceLines, fitted, INDENT, safePath, wrapped } from './row-text.ts';

/** Znodes of each kind that a plan names, except with `--dry-run`. */
const NAMED_ZNODES = 10;

/** Returns the first actions of each kind. */
export function actionLines(plan: UndoPlan, style: TextStyle): string[] {
  return (['delete', 'create', 'change', 'raise'] as const).flatMap((kind) => {
    const more = plan.actions.of(kind).count - NAMED_ZNODES;
    return [
      ...namedActions(plan, kind)
        .slice(0, NAMED_ZNODES)
        .flatMap((it) => changeLines(it, style)),
      ...(more > 0 ? [`  … ${toCountText(more)} more to ${kind}; --dry-run lists all`] : []),
    ];
  });
}

export function changeLines(change: NodeChange, style: TextStyle): string[] {
  return linesOf(change, style).map((line) => fitted(`  ${line}`, style));
}

/** Returns a line for the first znodes of each reason. */
export function findingLines(all: readonly Finding<Reason>[], style: TextStyle): string[] {
  return all.flatMap(({ reason, count, named }) => {
    const lines = named.slice(0, NAMED_ZNODES).map((path) => findingLine(path, reason, style));
    return count > lines.length
      ? [...lines, `  … ${toCountText(count - lines.length)} more`]
      : lines;
  });
}

export function findingLine(path: string, reason: Reason, style: TextStyle): string {
  return wrapped(`  ${safePath(path, style)}: ${REASONS[reason]}`, style, INDENT);
}

/** Returns the numbers of a plan, as in `create 3 znodes, delete 1 znode`. */
export function countsText(counts: Record<ActionKind, number>, tense: 'plan' | 'done'): string {
  const parts = (['create', 'change', 'delete', 'raise'] as const).flatMap((kind) => {
    const verb = `${kind}${tense === 'done' ? 'd' : ''}${kind === 'raise' ? ' the counters of' : ''}`;
    return counts[kind] === 0 ? [] : [`${verb} ${toPlural(counts[kind], 'znode')}`];
  });
  return parts.join(', ') || 'nothing was left to do';
}

/**
 * Returns the lines of an action, with the values that it writes in the forms of the API. A line
 * `skipNumbers` says by how much the next sequential number rises.
 */
export function actionJson(action: NodeChange): object[] {
  const { kind, path } = action;
  if (kind === 'delete') return [{ kind, path }];
  const { data, acl, counters = NO_COUNTERS } = action;
  const present = kind === 'create' ? NO_COUNTERS : countersOf(action.present.stat);
  const count = shortfall(present.sequence, counters.sequence);
  const skip = { kind: 'skipNumbers', path, count, counters };
  if (kindOf(action) === 'raise') return [skip];
  const write = {
    kind,
    path,
    ...(data === undefined ? {} : { data: toApiData(data && asBuffer(data)) }),
    ...(acl === undefined ? {} : { acl: toApiAcl(acl, 'whole') }),
    ...(kind === 'create' ? { lifetime: action.lifetime, counters } : {}),
  };
  return count > 0 ? [write, skip] : [write];
}

function linesOf(action: NodeChange, style: TextStyle): string[] {
  const path = safePath(action.path, style);
  if (action.kind === 'delete') return [`${paint('delete', 'red', style)}  ${path}`];
  if (action.kind === 'create') {
    const { data, acl, lifetime } = action;
    const facts = [
      data !== null && data.length > 0 && toBytesText(data.length),
      lifetime?.kind === 'container' && 'container',
      lifetime?.kind === 'ttl' && `TTL ${toCountText(lifetime.ttlMs)} ms`,
      ...counterTexts(NO_COUNTERS, action),
      !isOpenAcl(acl) && `ACL ${visibleLine(aclText(acl))}`,
    ].filter((it) => typeof it === 'string');
    const more = facts.length === 0 ? '' : `  ${paint(facts.join(', '), 'dim', style)}`;
    return [`${paint('create', 'green', style)}  ${path}${more}`];
  }
  const { data, acl, present } = action;
  const counters = paint(counterTexts(countersOf(present.stat), action).join(', '), 'dim', style);
  if (kindOf(action) === 'raise') return [`raise   ${path}  ${counters}`];
  const isCompared = data !== undefined && present.data !== 'unknown';
  const details = [
    ...(isCompared ? differenceLines(present.data as Uint8Array | null, data, style) : []),
    ...(acl === undefined ? [] : aclLines(aclText(present.acl), aclText(acl), style)),
  ];
  return [`${paint('change', 'yellow', style)}  ${path}`, ...details.map((line) => INDENT + line)];
}

function counterTexts(
  present: Counters,
  { counters = NO_COUNTERS }: NodeCreation | NodeUpdate,
): string[] {
  return lowerCounters(present, counters).map(
    (name) => `${name === 'sequence' ? 'next number' : name} ${counters[name]}`,
  );
}
