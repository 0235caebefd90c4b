import { MAX_CONSOLE_FILE, OVER_CONSOLE_FILE } from '../../lib/text/console-file.ts';
import { maskedExportText } from '../../lib/text/masked-export.ts';
import { toLetters } from '../../lib/text/permission-letters.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { readLines, send } from '../api/client.ts';
import { formatCount } from '../text/format.ts';
import { visible } from '../text/visible.ts';
import { commandText, copyText, download } from '../ui/command.tsx';
import { toast } from '../ui/toast.tsx';
import { atOption } from './data-route.ts';
import { comparePaths, lineageOf, nameOf, sharedTop, topsOf } from './paths.ts';
import { readNode } from './requests.ts';

/** The lines of an export between its first and its last, and what the last one says. */
type Part = {
  readonly lines: readonly string[];
  readonly count: number;
  readonly denied: number;
  readonly masked: number;
  readonly consistent?: false;
};

/**
 * Saves subtrees as one file of `okapi export`, and reports the outcome. Such a file has one top,
 * so several subtrees come with their ancestors, up to the nearest that they share.
 */
export async function exportSubtrees(paths: Iterable<string>, at?: string): Promise<void> {
  const tops = topsOf(paths);
  const top = sharedTop(tops);
  const all = [...new Set(tops.flatMap(lineageOf))].filter((it) => isBelow(it, top));
  const command = tops.map((it) => commandText(['export', it, ...atOption()])).join('\n');
  const action = { label: 'Copy command', run: () => void copyText(command) };
  try {
    const parts: Part[] = [];
    for (const path of all.sort(comparePaths)) {
      parts.push(await (tops.includes(path) ? readSubtree : readAncestor)(path, at));
    }
    const count = parts.reduce((sum, it) => sum + it.count, 0);
    const denied = parts.reduce((sum, it) => sum + it.denied, 0);
    const masked = parts.reduce((sum, it) => sum + it.masked, 0);
    // Each request without a point in time reads its own state.
    const isMixed = parts.some((it) => it.consistent === false) || (parts.length > 1 && !at);
    const texts = [
      toLine({ format: 'okapi-export', version: 1, path: top }),
      ...parts.flatMap((it) => it.lines),
      toLine({
        end: true,
        count,
        denied,
        ...(masked > 0 && { masked }),
        ...(isMixed && { consistent: false }),
      }),
    ];
    const file = new Blob(texts);
    download(`${top === '/' ? 'tree' : nameOf(top)}.jsonl`, [file]);
    const isLarge = count > MAX_CONSOLE_FILE.znodes || file.size > MAX_CONSOLE_FILE.bytes;
    const ancestors = all.length - tops.length;
    const message = [
      `Exported ${formatCount(count, 'znode')}`,
      ancestors > 0 && `, including ${formatCount(ancestors, 'parent')}`,
      denied > 0 && `; skipped ${formatCount(denied, 'subtree')} that you cannot read`,
      masked > 0 && `; ${maskedExportText(masked)}; log in as a user who may administer them`,
      isMixed && '; they were read in parts, so they can mix several states',
      isLarge && `; ${OVER_CONSOLE_FILE}, so only okapi import can read it`,
    ];
    toast(message.filter(Boolean).join(''), {
      tone: denied + masked > 0 ? 'warn' : 'ok',
      action,
    });
  } catch (error) {
    toast(`Cannot export: ${visible((error as Error).message)}`, { tone: 'bad', action });
  }
}

async function readSubtree(path: string, at: string | undefined): Promise<Part> {
  const lines: string[] = [];
  let last = '{}';
  for await (const line of readLines(await send('download', { query: { path, at } }))) {
    if (line.startsWith('{"path":')) lines.push(`${line}\n`);
    else last = line || last;
  }
  const { end, message, count, denied, masked = 0, consistent } = JSON.parse(last);
  if (end !== true) throw new Error(`${message ?? 'the reply is truncated'}; try again`);
  return { lines, count, denied, masked, consistent };
}

async function readAncestor(path: string, at: string | undefined): Promise<Part> {
  const node = await readNode({ path, at });
  if (node === null) throw new Error(`${path} has been deleted; select other znodes`);
  const acl = node.acl.map(({ scheme, id, perms }) => ({
    scheme,
    id: id ?? '',
    permissions: toLetters(perms),
  }));
  const masked = Number(node.acl.some((it) => it.isMasked));
  return {
    lines: [toLine({ path, value: node.data, acl })],
    count: 1,
    denied: 0,
    masked,
  };
}

function toLine(fields: object): string {
  return `${JSON.stringify(fields)}\n`;
}
