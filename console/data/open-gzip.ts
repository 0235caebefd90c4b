import type { ApiNode } from '../../subtree/api/api-types.ts';
import { toBytes } from '../text/bytes.ts';
import { joinBytes, toApiData } from './value-codec.ts';

/** A value of 1 MB can expand to 1 GB; decompression stops at this size. */
export const MAX_OPENED_BYTES: number = 8 * 1024 * 1024;

/** Input is written in small parts, since a stream expands each part whole. */
const PART_BYTES = 4096;

export type OpenedGzip = { readonly bytes: Uint8Array; readonly isCut: boolean };

/** Decompresses gzip up to {@link MAX_OPENED_BYTES}; returns null if the data is damaged. */
export async function openGzip(gzip: Uint8Array): Promise<OpenedGzip | null> {
  let offset = 0;
  const reader = new ReadableStream({
    pull(controller) {
      if (offset >= gzip.length) controller.close();
      else controller.enqueue(gzip.slice(offset, offset + PART_BYTES));
      offset += PART_BYTES;
    },
  })
    .pipeThrough<Uint8Array>(new DecompressionStream('gzip'))
    .getReader();
  const parts: Uint8Array[] = [];
  try {
    for (let size = 0; size <= MAX_OPENED_BYTES;) {
      const { done, value } = await reader.read();
      if (done) return { bytes: joinBytes(parts), isCut: false };
      parts.push(value);
      size += value.length;
    }
    await reader.cancel();
    return { bytes: joinBytes(parts).subarray(0, MAX_OPENED_BYTES), isCut: true };
  } catch {
    return null;
  }
}

export async function toGzip(bytes: Uint8Array): Promise<Uint8Array> {
  const packed = new Blob([bytes.slice()]).stream().pipeThrough(new CompressionStream('gzip'));
  return new Uint8Array(await new Response(packed).arrayBuffer());
}

/** Returns a znode with the content of its gzip as data; `node` itself if it has no whole gzip. */
export async function unpacked(node: ApiNode): Promise<ApiNode> {
  const opened = await openGzip(toBytes(node.data));
  return opened === null || opened.isCut ? node : { ...node, data: toApiData(opened.bytes) };
}
