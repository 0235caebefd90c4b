import type { Int64 } from 'jute-ts';
import { asBuffer } from '../../lib/as-buffer.ts';
import { toLetters } from '../../lib/text/permission-letters.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { int64ToHex } from '../../protocol/int64.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';

/** Formats of values for people and in JSON, the same in all tools. */

/** Formats zxids, session ids and digests: `0x100000001`. */
export function hexText(value: Int64): string {
  return `0x${int64ToHex(value)}`;
}

/**
 * Returns a path unchanged if it is unambiguous on one line; otherwise as a JSON string. The root
 * is `/`.
 */
export function pathText(path: string | null): string {
  if (path === null) return 'null';
  if (path === '') return '/';
  return isPlain(path) ? path : JSON.stringify(path);
}

/**
 * Returns text for a line of its own: unchanged, or as a JSON string if it has control characters.
 */
export function lineText(text: string): string {
  return hasControls(text) || /[\r\n]/.test(text) ? JSON.stringify(text) : text;
}

/** Returns data as a JSON string if it is text; otherwise as `base64:...`. */
export function dataText(data: Uint8Array | null): string {
  if (data === null) return 'null';
  const text = textOf(data);
  return text === null ? `base64:${Buffer.from(data).toString('base64')}` : JSON.stringify(text);
}

/** Returns data as JSON fields: `data` for text and null, otherwise `dataBase64`. */
export function dataJson(data: Uint8Array | null): Record<string, unknown> {
  if (data === null) return { data: null };
  const text = textOf(data);
  if (text !== null) return { data: text };
  return { dataBase64: Buffer.from(data).toString('base64') };
}

/** Returns a size as in `12 B`; `null` for null data. */
export function sizeText(bytes: number | null): string {
  return bytes === null ? 'null' : `${bytes} B`;
}

/** Returns an ACL in the format of zkCli: `world:anyone:cdrwa,ip:10.0.0.1:r`. */
export function aclText(acl: readonly ACL[] | null): string {
  if (acl === null) return 'null';
  if (acl.length === 0) return 'none';
  return acl
    .map(({ perms, id }) => `${pathText(id.scheme)}:${pathText(id.id)}:${permsText(perms)}`)
    .join(',');
}

/** Whether the ACL is `world:anyone` with all permissions, which is not printed. */
export function isOpenAcl(acl: readonly ACL[] | null): boolean {
  return acl !== null && aclText(acl) === aclText(OPEN_ACL_UNSAFE);
}

/** Returns permissions as zkCli writes them, as in `cdrwa`. */
export function permsText(perms: number): string {
  const other = perms & ~Permission.ALL;
  return toLetters(perms) + (other === 0 ? '' : `+${other}`) || '-';
}

function textOf(data: Uint8Array): string | null {
  const text = asBuffer(data).toString('utf8');
  const isText = !text.includes('\ufffd') && !hasControls(text);
  return isText ? text : null;
}

/** Whether the text has control characters other than tab, line feed and carriage return. */
function hasControls(text: string): boolean {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for
  return /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/.test(text);
}

function isPlain(text: string): boolean {
  return !/[\s"\ufffd]/.test(text) && !hasControls(text);
}
