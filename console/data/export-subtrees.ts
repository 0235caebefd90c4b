import { maskedExportText } from '../../lib/text/masked-export.ts';
import { toLetters } from '../../lib/text/permission-letters.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { send } from '../api/client.ts';
import { formatCount } from '../text/format.ts';
import { visible } from '../text/visible.ts';
import { commandText, copyText, download } from '../ui/command.tsx';
import { toast } from '../ui/toast.tsx';
import { atOption } from './data-route.ts';
import { comparePaths, lineageOf, nameOf, sharedTop, topsOf } from './paths.ts';
import { readNode } from './requests.ts';

/** The lines of an export between its first and its last, and what the last one says. */
type Part = {
  readonly lines: string;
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
    download(`${top === '/' ? 'tree' : nameOf(top)}.jsonl`, [
      toLine({ format: 'okapi-export', version: 1, path: top }),
      ...parts.map((it) => it.lines),
      toLine({
        end: true,
        count,
        denied,
        ...(masked > 0 && { masked }),
        ...(isMixed && { consistent: false }),
      }),
    ]);
    const ancestors = all.length - tops.length;
    const message = [
      `Exported ${formatCount(count, 'znode')}`,
      ancestors > 0 && `, including ${formatCount(ancestors, 'parent')}`,
      denied > 0 && `; skipped ${formatCount(denied, 'subtree')} that you cannot read`,
      masked > 0 && `; ${maskedExportText(masked)}; log in as a user who may administer them`,
      isMixed && '; they were read in parts, so they can mix several states',
    ];
    const command = tops.map((it) => commandText(['export', it, ...atOption()])).join('\n');
    toast(message.filter(Boolean).join(''), {
      tone: denied + masked > 0 ? 'warn' : 'ok',
      action: { label: 'Copy command', run: () => void copyText(command) },
    });
  } catch (error) {
    toast(`Cannot export: ${visible((error as Error).message)}`, { tone: 'bad' });
  }
}

async function readSubtree(path: string, at: string | undefined): Promise<Part> {
  const text = await (await send('download', { query: { path, at } })).text();
  const lastStart = text.lastIndexOf('\n', text.length - 2) + 1;
  const last = text.endsWith('}\n') ? JSON.parse(text.slice(lastStart)) : {};
  if (last.end !== true) throw new Error(`${last.message ?? 'the reply is truncated'}; try again`);
  const lines = text.slice(text.indexOf('}\n') + 2, lastStart);
  const { count, denied, masked = 0, consistent } = last;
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
  return { lines: toLine({ path, value: node.data, acl }), count: 1, denied: 0, masked };
}

function toLine(fields: object): string {
  return `${JSON.stringify(fields)}\n`;
}
