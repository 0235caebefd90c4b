/**
 * Values that prove where they belong. Length and content follow from a checksum of path and
 * version: its four bytes, as far as they fit, and then a part of a fixed random text.
 */
import { Random } from '../../../support/random.ts';
import { drawValueBytes, MAX_VALUE_BYTES } from '../../../support/shapes.ts';
import { Violation } from './violation.ts';

/** The values of one znode. */
export type ValueRule = {
  readonly path: string;
  readonly pathHash: number;
  readonly minBytes: number;
  readonly maxBytes: number;
};

const CHECKSUM_BYTES = 4;
const OFFSET_MASK = 0xffff;
const TEXT = new Random(1).bytes(MAX_VALUE_BYTES + OFFSET_MASK);

export function valueRule(path: string, maxBytes: number, minBytes = 0): ValueRule {
  let pathHash = 0x811c9dc5;
  for (let i = 0; i < path.length; i += 1) {
    pathHash = Math.imul(pathHash ^ path.charCodeAt(i), 0x01000193);
  }
  return { path, pathHash, minBytes, maxBytes };
}

/** Returns the one value that a znode may have at a version. */
export function valueAt(rule: ValueRule, version: number): Buffer {
  const checksum = checksumOf(rule, version);
  const offset = checksum & OFFSET_MASK;
  const value = Buffer.from(TEXT.subarray(offset, offset + valueBytesAt(rule, version)));
  for (let i = 0; i < Math.min(CHECKSUM_BYTES, value.length); i += 1) {
    value[i] = checksum >>> (8 * i);
  }
  return value;
}

export function valueBytesAt(rule: ValueRule, version: number): number {
  const random = Random.withState(checksumOf(rule, version));
  return Math.max(rule.minBytes, drawValueBytes(random, rule.maxBytes));
}

/** Throws unless `data` is the value of that version, in each byte. */
export function checkValue(rule: ValueRule, version: number, data: Buffer | null): void {
  if (data !== null && isValueAt(rule, version, data)) return;
  const expected = valueAt(rule, version);
  const found = data?.findIndex((byte, i) => byte !== expected[i]) ?? 0;
  const at = found < 0 ? data!.length : found;
  const show = (bytes: Buffer): string =>
    `${bytes.length} bytes, ${bytes.toString('hex', at, at + 16) || 'none'} from byte ${at}`;
  throw new Violation(
    'Value',
    `${rule.path} at version ${version} has ${data === null ? 'null' : show(data)}, in place of ${show(expected)}`,
  );
}

function isValueAt(rule: ValueRule, version: number, data: Buffer): boolean {
  const { length } = data;
  if (length !== valueBytesAt(rule, version)) return false;
  const checksum = checksumOf(rule, version);
  for (let i = 0; i < Math.min(CHECKSUM_BYTES, length); i += 1) {
    if (data[i] !== ((checksum >>> (8 * i)) & 0xff)) return false;
  }
  if (length <= CHECKSUM_BYTES) return true;
  const offset = checksum & OFFSET_MASK;
  return TEXT.compare(data, CHECKSUM_BYTES, length, offset + CHECKSUM_BYTES, offset + length) === 0;
}

function checksumOf(rule: ValueRule, version: number): number {
  const mixed = Math.imul(rule.pathHash ^ Math.imul(version + 1, 0x9e3779b1), 0x85ebca6b);
  return mixed ^ (mixed >>> 15);
}
