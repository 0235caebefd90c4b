import type { Lifetime } from '../../storage/history-types.ts';
import { ApiError } from '../api/api-error.ts';
import { fromApiNode, toApiNode, toHex } from '../api/api-json.ts';
import type { ApiDenied, ApiNode, ApiStart } from '../api/api-types.ts';
import type { ApiStateStart, ApiWalked } from '../api/tree-types.ts';
import { openSubtree, withTop } from '../tree/open-subtree.ts';
import type { Walked } from '../tree/tree-port.ts';
import type { TreeRequest } from '../tree/tree-walk.ts';
import { isKeepersOwn, toSourceNode } from './copy-source.ts';
import { ExportWriter } from './export-writer.ts';

/** Characters at which the lines about the past are sent. */
const CHUNK_CHARACTERS = 64 << 10;

/** Yields the file of `okapi export` for a present subtree. */
export async function* downloadPresent(
  request: TreeRequest,
  top: string,
): AsyncGenerator<Uint8Array> {
  const subtree = await openSubtree(request, top);
  const writer = new ExportWriter();
  let text = `${writer.header(top)}\n`;
  let deniedCount = 0;
  try {
    for await (const batch of withTop(subtree.batches(), top)) {
      for (const { path, entry } of batch) {
        if (entry === 'denied') deniedCount += 1;
        else if (path === top || !isKeepersOwn(path, entry.stat))
          text += `${writer.node(toSourceNode(path, entry))}\n`;
      }
      yield Buffer.from(text);
      text = '';
    }
  } finally {
    await subtree.close();
  }
  yield Buffer.from(`${writer.end(deniedCount, { isWalked: subtree.whyWalked !== null })}\n`);
}

/** Yields the lines of the route `subtree`, some at a time. */
export async function* stateLines(
  { tree, signal }: TreeRequest,
  top: string,
): AsyncGenerator<ApiStateStart | readonly ApiWalked[]> {
  const state = await tree.openState(top, signal);
  if (typeof state === 'string')
    throw new ApiError('NOT_SUPPORTED', `cannot read one state of ${top}: ${state}`);
  try {
    yield { kind: 'start', zxid: toHex(state.zxid) };
    for await (const batch of state.batches()) yield batch.map(toApiWalked);
  } finally {
    await state.close();
  }
}

/** The tree has masked the ACL already. */
function toApiWalked({ path, depth, entry }: Walked): ApiWalked {
  if (entry === 'denied') return { kind: 'denied', path, depth };
  const { data, acl, stat, lifetime } = entry;
  const node = toApiNode({ path, data, acl, stat, lifetime: lifetime as Lifetime }, 'whole');
  return Object.assign(node, { depth });
}

/** Yields the file of `okapi export` for the lines of the route `export`. */
export async function* downloadHistory(
  lines: AsyncIterable<ApiStart | ApiNode | ApiDenied>,
  top: string,
): AsyncGenerator<Uint8Array> {
  const writer = new ExportWriter();
  let text = `${writer.header(top)}\n`;
  let deniedCount = 0;
  for await (const line of lines) {
    if (line.kind === 'denied') deniedCount += 1;
    if (line.kind !== 'node') continue;
    text += `${writer.node(toSourceNode(line.path, fromApiNode(line)))}\n`;
    if (text.length < CHUNK_CHARACTERS) continue;
    yield Buffer.from(text);
    text = '';
  }
  yield Buffer.from(`${text}${writer.end(deniedCount)}\n`);
}

/** Returns a name for the file of a subtree that needs no quoting. */
export function downloadName(path: string): string {
  const name = path
    .replace(/[^\w.-]+/g, '-')
    .slice(-100)
    .replace(/^[-.]+|-$/g, '');
  return `${name === '' ? 'znodes' : name}.jsonl`;
}
