/**
 * The shapes of the trees that applications keep, for every generator of random requests. Most
 * draws are small, so a test stays cheap, but each range is drawn from end to end.
 */
import type { Random } from './random.ts';

/** Of one name, in UTF-8. */
export const MAX_NAME_BYTES = 500;
/** Names in a path. */
export const MAX_DEPTH = 20;
/**
 * 1 MB. It leaves 48,575 bytes of the default `jute.maxbuffer` to the rest of a request or reply,
 * of which the longest path takes 10,020.
 */
export const MAX_VALUE_BYTES = 1_000_000;
/** Of one parent. Their listing fits a client's default `jute.maxbuffer` only with short names. */
export const MAX_CHILD_COUNT = 50_000;

/** Rows of the weight, in percent, of the numbers above the previous row's and up to its own. */
type Bands = readonly (readonly [weight: number, upTo: number])[];

/** The means are about 55 bytes, 4 names, 5 KB and 300 children. */
const NAME_BANDS: Bands = [
  [30, 4],
  [40, 24],
  [20, 100],
  [10, MAX_NAME_BYTES],
];
const DEPTH_BANDS: Bands = [
  [70, 3],
  [22, 8],
  [8, MAX_DEPTH],
];
const VALUE_BANDS: Bands = [
  [8, 0],
  [50, 32],
  [30, 512],
  [9, 8192],
  [2.6, 131_072],
  [0.4, MAX_VALUE_BYTES],
];
const CHILD_BANDS: Bands = [
  [15, 0],
  [55, 8],
  [22, 100],
  [7.4, 2000],
  [0.6, MAX_CHILD_COUNT],
];
/** How often the draw is the end of its band, which a uniform draw would hardly ever give. */
const END_PERCENT = 20;

const LETTERS = [...'abcdefghijklmnopqrstuvwxyz'];
const PLAIN = [...LETTERS, ...'ABCXYZ0123456789-_.:@=, '];
/** Dubbo registers a provider under its URL. */
const URL_START = 'dubbo%3A%2F%2F';
const URL_PIECES = [
  ...'%2F %3F %3D %26 %2C %3A20880 10.0.3.17 org.example.OrderService'.split(' '),
  ...'anyhost application interface methods timestamp version true 2.7.15'.split(' '),
];
/** Of two and three bytes, with the neighbours of the ranges that ZooKeeper forbids. */
const NOT_ASCII = [...'éüßñжяλ\u00a0\u07ff\u0800节点配置サ서€\ud7ff\uf900\uffef', ...'ab1-'];

/**
 * Draws a valid name of 1 to `maxBytes` bytes in UTF-8: plain, URL-encoded, or not ASCII. Short
 * names repeat, and none is `zookeeper` or begins with a dot.
 */
export function drawName(random: Random, maxBytes: number = MAX_NAME_BYTES): string {
  const bytes = drawFrom(random, NAME_BANDS, { min: 1, max: maxBytes });
  const kind = random.below(4);
  if (kind === 0) return fill(random, '', NOT_ASCII, bytes);
  if (kind === 1 && bytes > URL_START.length) return fill(random, URL_START, URL_PIECES, bytes);
  const name = fill(random, random.pick(LETTERS), PLAIN, bytes);
  return name === 'zookeeper' ? 'zookeepes' : name;
}

/** Draws the number of names in a path, from 1 to `max`. */
export function drawDepth(random: Random, max: number = MAX_DEPTH): number {
  return drawFrom(random, DEPTH_BANDS, { min: 1, max });
}

/** Draws a path of 1 to `maxDepth` names. */
export function drawPath(random: Random, maxDepth: number = MAX_DEPTH): string {
  return Array.from({ length: drawDepth(random, maxDepth) }, () => `/${drawName(random)}`).join('');
}

/** Draws `count` names that differ. */
export function drawNames(random: Random, count: number): string[] {
  const names = new Set<string>();
  while (names.size < count) names.add(drawName(random));
  return [...names];
}

/** Returns the paths that must be created for `path` in an empty tree, with itself as the last. */
export function pathsDownTo(path: string): string[] {
  const names = path.split('/');
  return names.slice(1).map((_, i) => names.slice(0, i + 2).join('/'));
}

/** Draws the length of a value, from 0 to `max`. */
export function drawValueBytes(random: Random, max: number = MAX_VALUE_BYTES): number {
  return drawFrom(random, VALUE_BANDS, { min: 0, max });
}

/** Draws the number of children of a parent, from 0 to `max`. */
export function drawChildCount(random: Random, max: number = MAX_CHILD_COUNT): number {
  return drawFrom(random, CHILD_BANDS, { min: 0, max });
}

/**
 * Draws the `max` of `drawValueBytes` for one run of a simulation. Few runs have the whole range,
 * because each server copies and checks each byte many times.
 */
export function drawMaxValueBytes(random: Random): number {
  return random.weighted([
    [74, 256],
    [16, 8192],
    [10, MAX_VALUE_BYTES],
  ]);
}

/** A case that tidy inputs do not have. The seeds of a simulation must reach each. */
export type RareShape = 'long name' | 'name beyond ASCII' | 'deep path' | 'large value';

/** Returns what is rare in a znode: more than 255 bytes of name, 12 names, or 64 KiB of data. */
export function rareShapesOf(path: string, valueBytes: number): RareShape[] {
  const names = path.split('/').slice(1);
  const shapes: RareShape[] = [];
  if (names.some((name) => Buffer.byteLength(name) > 255)) shapes.push('long name');
  if (Buffer.byteLength(path) > path.length) shapes.push('name beyond ASCII');
  if (names.length > 12) shapes.push('deep path');
  if (valueBytes > 65_536) shapes.push('large value');
  return shapes;
}

/** A lower `max` cuts the bands, and the weight of those above it goes to the highest one left. */
function drawFrom(random: Random, bands: Bands, range: { min: number; max: number }): number {
  if (range.max < range.min) throw new RangeError(`the maximum must be at least ${range.min}`);
  let point = random.fraction() * 100;
  let low = range.min;
  let high = low;
  for (const [weight, upTo] of bands) {
    high = Math.min(upTo, range.max);
    point -= weight;
    if (point < 0 || high === range.max || upTo === bands.at(-1)![1]) break;
    low = upTo + 1;
  }
  return random.chance(END_PERCENT) ? high : random.between(low, high);
}

/** Appends pieces to `start` up to `bytes` bytes; a letter replaces a piece that is too long. */
function fill(random: Random, start: string, pieces: readonly string[], bytes: number): string {
  let name = start;
  for (let left = bytes - start.length; left > 0;) {
    const drawn = random.pick(pieces);
    const piece = Buffer.byteLength(drawn) <= left ? drawn : random.pick(LETTERS);
    name += piece;
    left -= Buffer.byteLength(piece);
  }
  return name;
}
