import { fromApiNode } from '../api/api-json.ts';
import type { ApiDenied, ApiNode, ApiStart } from '../api/api-types.ts';
import { type TreeRequest, walkTree } from '../tree/tree-walk.ts';
import { isKeepersOwn, toSourceNode } from './copy-source.ts';
import { ExportWriter } from './export-writer.ts';

/** Characters at which the lines about the past are sent. */
const CHUNK_CHARACTERS = 64 << 10;

/** Yields the file of `okapi export` for a present subtree, which clients can change meanwhile. */
export async function* downloadPresent(
  request: TreeRequest,
  top: string,
): AsyncGenerator<Uint8Array> {
  await request.tree.sync();
  const writer = new ExportWriter();
  let text = `${writer.header(top)}\n`;
  let deniedCount = 0;
  for await (const batch of walkTree(request, { path: top, parts: 'all' })) {
    for (const { path, entry } of batch) {
      if (entry === 'denied') {
        deniedCount += 1;
        continue;
      }
      if (path === top || !isKeepersOwn(path, entry.stat))
        text += `${writer.node(toSourceNode(path, entry))}\n`;
    }
    yield Buffer.from(text);
    text = '';
  }
  yield Buffer.from(`${writer.end(deniedCount)}\n`);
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
