/** The rows of a history, for people. */
import { actionDoubt } from '../../../lib/text/action-doubt.ts';
import { toCountText, toPlural } from '../../../lib/text/quantities.ts';
import { countOf } from '../../../lib/text/repeats.ts';
import { fromApiAcl, fromApiData } from '../../../subtree/api/api-json.ts';
import type {
  ApiAuthor,
  ApiChange,
  ApiData,
  ApiOp,
  ApiRow,
} from '../../../subtree/api/api-types.ts';
import type { Environment } from '../../command/environment.ts';
import { shortened, textWidth, wrapLines } from '../../output/fitted-table.ts';
import type { TextStyle } from '../../output/output.ts';
import { aclText, isOpenAcl } from '../../output/value-text.ts';
import { paint, shownPath, visibleLine } from '../../output/visible-text.ts';
import { valueDifference } from '../node/value-difference.ts';
import { type UndoArguments, wholeCommand } from './undo-commands.ts';

export type TextPorts = Pick<Environment, 'style' | 'time'>;

/** 'hidden': the user may not see authors. Null: the client is unknown. */
export type RowAuthor = ApiAuthor | 'hidden' | null;

export const INDENT = '    ';
const VERBS: Readonly<Record<ApiOp, string>> = {
  create: 'created',
  set: 'changed',
  acl: 'set the ACL of',
  delete: 'deleted',
};
const COLOURS = { create: 'green', set: 'yellow', acl: 'yellow', delete: 'red' } as const;
const CAUSES = {
  client: '',
  'session end': ' (its session ended)',
  container: ' (an empty container)',
  ttl: ' (its TTL ended)',
} as const;
/** Changes of a row that are named. */
const NAMED_CHANGES = 5;
/** On a narrower terminal few rows fit one line, so all get two. */
const WIDE_COLUMNS = 110;
/** Lines of a difference on a terminal; a pipe gets all. */
const TERMINAL_LINES = 12;

/**
 * Returns the lines of a row. In a pipe, the first line has time, zxid, change and author, and all
 * further ones are indented.
 *
 * @param path the path of the query, which a row of many znodes names first
 */
export function rowLines(
  row: ApiRow,
  author: RowAuthor,
  path: string,
  ports: TextPorts & { readonly args: UndoArguments },
): string[] {
  const { style } = ports;
  const details = detailLines(row, path, style).map((line) => fitted(INDENT + line, style));
  const { repeats, whole } = row;
  const lines = headLines(row, author, ports);
  if (repeats) {
    const since = ports.time.formatLocal(repeats.firstWallMs);
    const note = `The last of ${toCountText(repeats.count)} such changes since ${since}.`;
    lines.push(...noteLines(note, style));
  }
  if (whole) {
    const command = visibleLine(wholeCommand(whole, ports.args));
    lines.push(`${INDENT}It may be a part of a larger change. For the whole: ${command}`);
  }
  return [...lines, ...details];
}

/** Returns when, what and who: in one line, or in two if the terminal is too narrow. */
export function headLines(row: ApiRow, author: RowAuthor, { style, time }: TextPorts): string[] {
  const when = paint(time.formatLocal(row.firstWallMs), 'bold', style);
  const head = `${when}  ${paint(row.lastZxid, 'dim', style)}  ${whatText(row, style)}`;
  const who = `by ${whoText(row, author, style)}`;
  const fits = style.width >= WIDE_COLUMNS && textWidth(`${head}  ${who}`) <= style.width;
  const isOneLine = style.isTerminal !== true || fits;
  const lines = isOneLine ? [`${head}  ${who}`] : [head, ...whoLines(who, style)];
  const doubt = actionDoubt(row.action);
  return doubt === null ? lines : [...lines, ...noteLines(doubt, style)];
}

function noteLines(note: string, style: TextStyle): string[] {
  const lines = wrapped(note, { ...style, width: style.width - INDENT.length }).split('\n');
  return lines.map((line) => INDENT + paint(line, 'yellow', style));
}

/** Gives the session a line of its own, if the terminal would otherwise break it. */
function whoLines(who: string, { width }: TextStyle): string[] {
  const parts = textWidth(INDENT + who) <= width ? [who] : who.split(/(?<=,) (?=session \w+$)/);
  return parts.map((part) => INDENT + part);
}

/** Shortens a line to the width of a terminal. */
export function fitted(line: string, style: TextStyle): string {
  if (style.isTerminal !== true) return line;
  // Measuring a line of a megabyte would take long.
  const spaced = line.slice(0, 20 * style.width).replaceAll('\t', '  ');
  return shortened(spaced, style.width);
}

/** Breaks a sentence at the width of a terminal. */
export function wrapped(text: string, { isTerminal, width }: TextStyle, indent = ''): string {
  return isTerminal === true ? wrapLines(text, width, indent).join('\n') : text;
}

/** Returns a path without control characters, also in a pipe. */
export function safePath(path: string, style: TextStyle): string {
  return visibleLine(shownPath(path, style));
}

/** Returns the difference of two values; on a terminal only its beginning. */
export function differenceLines(
  before: Uint8Array | null,
  after: Uint8Array | null,
  style: TextStyle,
): string[] {
  // Callers indent the lines by up to two levels.
  const width = Math.max(style.width - 2 * INDENT.length, 10);
  const limit = style.isTerminal === true ? { maxLines: TERMINAL_LINES, width } : {};
  return valueDifference(before, after, style, { context: 1, ...limit });
}

/** Returns the lines for an ACL that replaces another one. */
export function aclLines(before: string | null, after: string | null, style: TextStyle): string[] {
  return [
    ...(before === null ? [] : [paint(`-ACL ${visibleLine(before)}`, 'red', style)]),
    ...(after === null ? [] : [paint(`+ACL ${visibleLine(after)}`, 'green', style)]),
  ];
}

function whatText(row: ApiRow, style: TextStyle): string {
  const ops = (Object.keys(VERBS) as ApiOp[]).filter((op) => row.counts[op] > 0);
  const verb = (op: ApiOp): string => paint(VERBS[op], COLOURS[op], style);
  const path = safePath(row.path, style);
  const count = countOf(row);
  const ending = CAUSES[row.cause] || (row.isEphemeral ? ' (ephemeral)' : '');
  if (count === 1) return `${verb(ops[0]!)} ${path}${ending}`;
  if (row.move !== undefined) {
    const ends = `from ${safePath(row.move.from, style)} into ${safePath(row.move.into, style)}`;
    return `${paint('moved', 'yellow', style)} ${toPlural(row.counts.delete, 'znode')} ${ends}`;
  }
  if (ops.length > 1) {
    const parts = ops.map((op) => `${verb(op)} ${toCountText(row.counts[op])}`);
    return `${parts.join(', ')} in ${path}${ending}`;
  }
  const hasTop = ops[0] === 'delete' && row.changes[0]?.path === row.path;
  const what = `${verb(ops[0]!)} ${toPlural(count, 'znode')}`;
  return `${what}${hasTop ? `: ${path} and ${toCountText(count - 1)} below it` : ` in ${path}`}${ending}`;
}

export function whoText(
  { session }: Pick<ApiRow, 'session'>,
  author: RowAuthor,
  style: TextStyle,
): string {
  if (session === '0x0') return 'the server';
  if (author === 'hidden') return `session ${session}`;
  if (author === null) return `session ${session}, client unknown`;
  const users = userTexts(author, style);
  const { address, port } = author;
  const host = address?.includes(':') === true && port !== null ? `[${address}]` : address;
  const place = host === null ? [] : [visibleLine(port === null ? host : `${host}:${port}`)];
  const client = [...(users.length === 0 ? [] : [users.join(', ')]), ...place].join(' at ');
  return client === '' ? `session ${session}` : `${client}, session ${session}`;
}

/** The server gives the identity `super` in addition to the login that has proven it. */
function userTexts({ users }: ApiAuthor, style: TextStyle): string[] {
  const isSuper = users.some(({ scheme }) => scheme === 'super');
  const texts = users
    .filter(({ scheme, name }) => scheme !== 'super' && !(isSuper && name === 'super'))
    .map(({ scheme, name, isClaim }) => {
      const user = paint(visibleLine(name === '' ? scheme : `${scheme}:${name}`), 'cyan', style);
      return isClaim ? `${user} (claimed)` : user;
    });
  return isSuper ? [paint('the super user', 'cyan', style), ...texts] : texts;
}

function detailLines(row: ApiRow, path: string, style: TextStyle): string[] {
  const count = countOf(row);
  if (count === 1) return row.changes.flatMap((change) => changeLines(change, style));
  const sorted = row.changes.toReversed().sort((a, b) => {
    if (a.path === b.path) return 0;
    return a.path === path || (b.path !== path && a.path < b.path) ? -1 : 1;
  });
  const named = sorted.slice(0, NAMED_CHANGES);
  const lines = named.flatMap((change) => {
    const isShown = change.op === 'set' || change.path === path || count <= NAMED_CHANGES;
    const values = isShown ? changeLines(change, style).map((line) => `  ${line}`) : [];
    const verb = row.counts[change.op] === count ? '' : `${VERBS[change.op]} `;
    return [verb + safePath(change.path, style), ...values];
  });
  return count > named.length ? [...lines, `… ${toCountText(count - named.length)} more`] : lines;
}

function changeLines({ op, before, after }: ApiChange, style: TextStyle): string[] {
  const note = (text: string): string => paint(`(${text})`, 'dim', style);
  if (before === 'denied' || after === 'denied') return [note('an ACL forbids reading the value')];
  const [oldAcl, newAcl] = [before, after].map((value) => {
    if (value === null || value.acl === 'unknown') return null;
    const acl = fromApiAcl(value.acl);
    return op !== 'acl' && isOpenAcl(acl) ? null : aclText(acl);
  });
  const acls = op === 'set' ? [] : aclLines(oldAcl ?? null, newAcl ?? null, style);
  const unknown = note('the old value is lost: it is older than the logs');
  if (op === 'acl') return before?.acl === 'unknown' ? [unknown, ...acls] : acls;
  const [old, now] = [before?.data ?? null, after?.data ?? null];
  if (now === 'unknown') {
    return [note('the value is lost: the ACL that protected it is older than the logs'), ...acls];
  }
  if (old === 'omitted' || now === 'omitted') {
    return [note('the value is too long for a row; okapi get --at prints it'), ...acls];
  }
  const bytes = (data: ApiData): Uint8Array | null => {
    const value = fromApiData(data);
    return op !== 'set' && value?.length === 0 ? null : value;
  };
  if (old === 'unknown') return [unknown, ...differenceLines(null, bytes(now), style), ...acls];
  const lines = differenceLines(bytes(old), bytes(now), style);
  if (op === 'set') return lines.length === 0 ? [note('the same value')] : lines;
  // All lines are added or removed, so their places say nothing.
  return [
    ...(lines[0]?.includes('@@ -') === true && lines.length > 1 ? lines.slice(1) : lines),
    ...acls,
  ];
}
