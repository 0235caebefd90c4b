/** What an undo leaves missing, and who has deleted what, for people. */

import { addToHex } from '../../../history/reader/history.ts';
import { pointText } from '../../../history/reader/reach-text.ts';
import type { Missing } from '../../../history/undo/checked-undo.ts';
import { toCountText, toPlural } from '../../../lib/text/quantities.ts';
import { RESTART_OWNERS } from '../../../lib/text/undo-words.ts';
import type { ApiBySession, ApiSessionShare } from '../../../subtree/api/undo-types.ts';
import { paint } from '../../output/visible-text.ts';
import { INDENT, safePath, type TextPorts, whoText, wrapped } from './row-text.ts';
import { type UndoArguments, widerCommand } from './undo-commands.ts';

type Args = UndoArguments & { readonly 'dry-run': boolean; readonly except: string | null };
type Ports = TextPorts & { readonly args: Args };

/** Sessions of each list that a plan names, except with `--dry-run`. */
const NAMED_SESSIONS = 10;

export function deleterLines(deleters: ApiBySession | undefined, ports: Ports): string[] {
  if (deleters === undefined || deleters.count === 0) return [];
  return [
    paint('Deleted by:', 'bold', ports.style),
    ...sessionLines(deleters, ports, (it) => [deletedLine(it, ports)]),
    wrapped(
      'To leave out an application’s own deletes, add --except SESSION or --except PATH.',
      ports.style,
    ),
  ];
}

export function missingLines(missing: Missing, ports: Ports): string[] {
  if (missing === undefined) return [];
  const { style, time, args } = ports;
  const lines: string[] = [];
  const heading = (text: string): unknown => lines.push(paint(wrapped(text, style), 'bold', style));
  const offer = (it: ApiSessionShare): string[] => [
    deletedLine(it, ports),
    ...commandLine(it, args),
  ];
  if ('lost' in missing) {
    const { path, at, lost, whole, ephemeral, excepted, other, emptied } = missing;
    if (lost.count > 0) {
      heading(
        `This restores only a part: ${safePath(path, style)} will lack ${toPlural(lost.count, 'znode')} deleted after ${pointText(at, time)}.`,
      );
      if (whole !== undefined) {
        lines.push(
          wrapped('For the whole, unless the application has deleted them itself:', style),
          `  ${widerCommand(whole, args)}`,
          'Deleted by:',
        );
      }
      lines.push(...sessionLines(lost, ports, whole ? offer : (it) => [deletedLine(it, ports)]));
    }
    if (excepted.count > 0) heading('Left out by --except:');
    lines.push(...sessionLines(excepted, ports, (it) => [deletedLine(it, ports)]));
    if (other.count > 0) heading('Other recent deletes, which this does not revert:');
    lines.push(...sessionLines(other, ports, offer));
    if (emptied.count > 0) heading('Deleted with a value, and recreated empty:');
    lines.push(...sessionLines(emptied, ports, offer));
    if (ephemeral.count > 0) {
      heading(`${toPlural(ephemeral.count, 'ephemeral znode')} will be missing.`);
      lines.push(wrapped(`${RESTART_OWNERS}:`, style));
    }
    lines.push(...sessionLines(ephemeral, ports, (it) => [ownerLine(it, ports)]));
  }
  for (const why of missing.unchecked) heading(`More can be missing: ${why}.`);
  return lines;
}

function sessionLines(
  { sessions, sessionCount }: ApiBySession,
  { args }: Ports,
  linesOf: (share: ApiSessionShare) => string[],
): string[] {
  const named = args['dry-run'] ? sessions : sessions.slice(0, NAMED_SESSIONS);
  const more = sessionCount - named.length;
  return [
    ...named.flatMap(linesOf),
    ...(more > 0 ? [`  … ${toPlural(more, 'more session')}`] : []),
  ];
}

function deletedLine(share: ApiSessionShare, { style, time }: Ports): string {
  const { session, author, count, first, last } = share;
  const path = safePath(share.path, style);
  const what = count === 1 ? path : `${toCountText(count)} znodes in ${path}`;
  if (session === null) return wrapped(`  after the end of the files  ${what}`, style, INDENT);
  const [from, to] = [time.formatLocal(first.wallMs!), time.formatLocal(last.wallMs!)];
  const day = from.slice(0, from.indexOf(' ') + 1);
  const when = from === to ? from : `${from} to ${to.replace(day, '')}`;
  const who =
    session === '0x0' ? 'the server, session 0x0' : whoText({ session }, author ?? 'hidden', style);
  return wrapped(`  ${when}  ${what}  by ${who}`, style, INDENT);
}

function commandLine({ session, path, first, last }: ApiSessionShare, args: Args): string[] {
  // `--deleted-by` cannot leave out a subtree.
  if (session === null || session === '0x0' || args.except?.includes('/')) return [];
  const deletes = { path, to: addToHex(first.zxid, -1), until: last.zxid, deletedBy: session };
  return [INDENT + widerCommand(deletes, args)];
}

function ownerLine({ session, author, count, example }: ApiSessionShare, { style }: Ports): string {
  const more = count === 1 ? '' : ` and ${toCountText(count - 1)} more`;
  const who = whoText({ session: session! }, author ?? 'hidden', style);
  return wrapped(`  ${who}: ${safePath(example, style)}${more}`, style, INDENT);
}
