import type { ApiNode } from '../../subtree/api/api-types.ts';
import { toBytes } from '../text/bytes.ts';
import { isGzip, joinBytes, toApiData } from './value-codec.ts';

/** A value of 1 MB can expand to 1 GB; decompression stops at this size. */
export const MAX_OPENED_BYTES: number = 8 * 1024 * 1024;

/** Input is written in small parts, since a stream expands each part whole. */
const PART_BYTES = 4096;
/** Each wrong guess of the end of a member decompresses that member once more. */
const MAX_MISSES = 32;
/** A value of 1 MB can have 50,000 empty members, which would keep the tab busy for seconds. */
const MAX_MEMBERS = 1000;

export type OpenedGzip = { readonly bytes: Uint8Array; readonly isCut: boolean };

/**
 * Decompresses gzip up to {@link MAX_OPENED_BYTES}; returns null if the data is damaged. As zlib
 * does, it accepts several members, and zeros after the last. A browser reads exactly one member
 * and does not tell where that ends, so the possible ends are tried.
 */
export async function openGzip(gzip: Uint8Array): Promise<OpenedGzip | null> {
  const whole = await openMember(gzip, MAX_OPENED_BYTES);
  if (whole !== null) return whole;
  const zerosAt = gzip.findLastIndex((byte) => byte !== 0) + 1;
  const parts: Uint8Array[] = [];
  let [start, room, missCount] = [0, MAX_OPENED_BYTES, 0];
  for (let end = 1; end <= gzip.length && missCount < MAX_MISSES; end++) {
    if (end < zerosAt && !(gzip[end] === 0x1f && isGzip(gzip.subarray(end)))) continue;
    const member = await openMember(gzip.subarray(start, end), room);
    if (member === null) {
      missCount += 1;
      continue;
    }
    parts.push(member.bytes);
    if (member.isCut || end >= zerosAt) return { ...member, bytes: joinBytes(parts) };
    if (parts.length === MAX_MEMBERS) return { bytes: joinBytes(parts), isCut: true };
    [start, room] = [end, room - member.bytes.length];
  }
  return null;
}

async function openMember(gzip: Uint8Array, maxBytes: number): Promise<OpenedGzip | null> {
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
    for (let size = 0; size <= maxBytes;) {
      const { done, value } = await reader.read();
      if (done) return { bytes: joinBytes(parts), isCut: false };
      parts.push(value);
      size += value.length;
    }
    await reader.cancel();
    return { bytes: joinBytes(parts).subarray(0, maxBytes), isCut: true };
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
