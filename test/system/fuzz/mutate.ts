import { type DerElement, DerError, DerReader, der } from '../../../security/der.ts';
import { mutateBytes } from '../../support/mutate-bytes.ts';
import type { Random } from '../../support/random.ts';
import type { Entry } from './target.ts';

export type Mutation = {
  readonly random: Random;
  /** Texts to insert, and other inputs to take parts from. Neither list is empty. */
  readonly words: readonly string[];
  readonly others: readonly Buffer[];
  /** If not 0, the mutation repeats or nests a part until the input has grown by this much. */
  readonly growthBytes: number;
};

const INTEGERS = [-(2 ** 31), -11, -2, -1, 0, 1, 255, 65_536, 0xf_ffff, 2 ** 28, 2 ** 31 - 1];
const CHARACTERS = [...' \t\r\n\0"\\/%:,.=&*-+09a[{é\u2028😀', '%00', '%ff', '..', '__proto__'];
const JSON_VALUES = [
  ...['null', 'true', '0', '-1', '0.5', '1e999', '4294967296', '9007199254740993', '""', '[]'],
  ...['{}', '[null]', '[{}]', '"\\ud800"', '"\\u0000"', '"constructor"', '{"toString":0}'],
];

/** Returns a changed copy of an input. */
export function mutate(entry: Entry, input: Buffer, mutation: Mutation): Buffer {
  const change = { bytes: inBytes, der: inDer, frames: inFrames, json: inJson }[entry.format];
  const changed = (mutation.random.chance(85) ? change : inBytes)(input, mutation);
  return changed.subarray(0, entry.maxBytes);
}

function inBytes(input: Buffer, { random, words, others, growthBytes }: Mutation): Buffer {
  const at = random.between(0, input.length);
  const put = (bytes: Buffer, removed = random.pick([0, bytes.length, random.below(12)])) =>
    Buffer.concat([input.subarray(0, at), bytes, input.subarray(at + removed)]);
  if (growthBytes > 0) {
    const part = input.subarray(at, at + random.between(1, random.pick([2, 40])));
    const unit = part.length > 0 && random.chance(60) ? part : Buffer.from(random.pick(CHARACTERS));
    return put(repeated(unit, growthBytes), 0);
  }
  return random.pick([
    () => mutateBytes(input, random),
    () => put(random.bytes(1), 1),
    () => put(Buffer.of((input[at] ?? 0) + random.between(-4, 4)), 1),
    () => put(int32(random.chance(50) ? random.pick(INTEGERS) : random.below(128)), 4),
    () => put(Buffer.from(random.pick(CHARACTERS))),
    () => put(Buffer.from(random.pick(words))),
    () => {
      const other = random.pick(others);
      return put(other.subarray(random.below(other.length)).subarray(0, random.between(1, 64)));
    },
  ])();
}

/** Changes one element, and corrects the lengths around it. */
function inDer(input: Buffer, mutation: Mutation, depth = 0): Buffer {
  const { random, growthBytes } = mutation;
  const elements = depth < 30 ? elementsOf(input) : [];
  if (elements.length === 0) return inBytes(input, mutation);
  const chosen = random.weighted(elements.map((it) => [Math.sqrt(it.bytes.length), it] as const));
  const { tag, content, bytes } = chosen;
  const open = Buffer.of(tag, 0x80);
  const changes =
    growthBytes > 0
      ? [
          () => repeated(bytes, growthBytes),
          () => Buffer.concat([bytes, repeated(der(tag), growthBytes)]),
          () => Buffer.concat([repeated(open, growthBytes / 2), Buffer.alloc(growthBytes >> 1)]),
        ]
      : [
          () => Buffer.alloc(0),
          () => der(tag),
          () => der(tag, bytes),
          () => der(random.pick([0, tag & 0xe0, 0x80, 0xa0]) | random.below(31), content),
          () => Buffer.concat([bytes, der(tag + random.below(3), content)]),
          () => Buffer.concat([open, content, Buffer.alloc(2)]),
          () => someElement(random.pick(mutation.others), random),
        ];
  const changed = random.chance(88)
    ? der(tag, inDer(content, mutation, depth + 1))
    : random.pick(changes)();
  return Buffer.concat(elements.map((it) => (it === chosen ? changed : it.bytes)));
}

function someElement(input: Buffer, random: Random): Buffer {
  const elements = elementsOf(input);
  if (elements.length === 0) return input;
  const { bytes, content } = random.pick(elements);
  return random.chance(25) ? bytes : someElement(content, random);
}

function elementsOf(input: Buffer): DerElement[] {
  try {
    return new DerReader(input).rest();
  } catch (error) {
    if (error instanceof DerError) return [];
    throw error;
  }
}

/** Changes something that looks like a frame or a string in it, and corrects the lengths. */
function inFrames(input: Buffer, mutation: Mutation): Buffer {
  const { random } = mutation;
  const frames: [start: number, end: number][] = [];
  for (let at = 0; at + 4 < input.length; at++) {
    const end = at + 4 + input.readUInt32BE(at);
    if (end > at + 4 && end <= input.length) frames.push([at, end]);
  }
  if (frames.length === 0) return inBytes(input, mutation);
  const [start, end] = random.pick(frames);
  const content = (random.chance(50) ? inFrames : inBytes)(
    input.subarray(start + 4, end),
    mutation,
  );
  const parts = [input.subarray(0, start), int32(content.length), content, input.subarray(end)];
  return Buffer.concat(parts);
}

/** Changes a string, a number, or an array or object that contains no other. */
function inJson(input: Buffer, mutation: Mutation): Buffer {
  const { random, words, growthBytes } = mutation;
  const text = input.toString();
  const pattern = random.chance(80) ? /"(?:[^"\\]|\\.)*"|[\w.-]+/g : /\[[^[\]]*\]|\{[^{}]*\}/g;
  const values = [...text.matchAll(pattern)];
  if (values.length === 0) return inBytes(input, mutation);
  const { 0: value, index } = random.pick(values);
  const word = JSON.stringify(random.pick(words));
  const inString = () => JSON.stringify(`${inBytes(Buffer.from(value.slice(1, -1)), mutation)}`);
  const changes =
    growthBytes > 0
      ? [
          () => `${value},`.repeat(growthBytes / (value.length + 1)) + value,
          () => '['.repeat(growthBytes / 2) + ']'.repeat(growthBytes / 2),
          () => `${'{"a":'.repeat(growthBytes / 6)}0${'}'.repeat(growthBytes / 6)}`,
        ]
      : [
          () => random.pick(JSON_VALUES),
          () => random.pick([word, random.pick(values)[0]]),
          () => `${value},${word}:${random.pick([value, ...JSON_VALUES])}`,
        ];
  const changed = random.pick([inString, inString, ...changes])();
  return Buffer.from(text.slice(0, index) + changed + text.slice(index + value.length));
}

function repeated(unit: Buffer, maxBytes: number): Buffer {
  return Buffer.alloc(Math.floor(maxBytes / unit.length) * unit.length, unit);
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
