import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { Random } from '../../random.ts';
import { TLS_VECTORS } from './tls-vectors.ts';

/**
 * Asks Java about random distinguished names, and writes its answers to `names.json`. Java 17 and
 * before decode every text as UTF-8.
 *
 * Usage: JAVA=<program of Java 21> node dist/test/support/vectors/tls/record-names.js [COUNT] [SEED] [FILE]
 */
const [count = '250', seed = '1', file = path.join(TLS_VECTORS, 'names.json')] =
  process.argv.slice(2);
const random = new Random(Number(seed));

/** Types with a keyword of RFC 2253, with another one, and without any. */
const TYPES = [
  ...['550403', '550406', '550407', '550408', '550409', '55040a', '55040b'],
  ...['0992268993f22c640101', '0992268993f22c640119'],
  ...['2a864886f70d010901', '550405', '55040c', '2b0601040182371', '883703'].map((it) =>
    it.length % 2 === 0 ? it : `${it}5`,
  ),
];

const CHARACTERS = [...'aZ09  ,=+<>#;"\\\r\n\t\0\'()-./:?*@_é€😀ß\u00a0\ufeff'];

function randomText(maxLength: number): string {
  return Array.from({ length: random.below(maxLength + 1) }, () => random.pick(CHARACTERS)).join(
    '',
  );
}

function der(tag: number, ...content: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat(content);
  const length =
    bytes.length < 128 ? [bytes.length] : [0x82, bytes.length >> 8, bytes.length & 255];
  return Buffer.concat([Buffer.from([tag, ...length]), bytes]);
}

function randomValue(): Buffer {
  const text = randomText(7);
  const tag = random.pick([0x0c, 0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1c, 0x1e, 0x03, 0x04]);
  if (tag === 0x1e) return der(tag, Buffer.from(text, 'utf16le').swap16());
  return der(tag, tag === 0x0c ? Buffer.from(text) : random.bytes(4));
}

function randomName(): Buffer {
  const attribute = (): Buffer =>
    der(0x30, der(0x06, Buffer.from(random.pick(TYPES), 'hex')), randomValue());
  const relativeName = (): Buffer =>
    der(0x31, ...Array.from({ length: random.chance(80) ? 1 : 2 }, attribute));
  return der(0x30, ...Array.from({ length: random.below(4) }, relativeName));
}

const FRAGMENTS = [
  ...[
    'CN',
    'cn',
    ' O ',
    'OU',
    'DC',
    'UID',
    'email',
    'ST',
    'X',
    'OID.2.5.4.3',
    '1.2.3',
    '1.40',
    '3.1',
  ],
  ...['=', '=', '=', '=', '=', ',', ',', '+', ';', ' ', '\\', '\\', '\\\\', '"', '"', '\n', '#'],
  ...['a', 'b c', 'é', '\\,', '\\+', '\\"', '\\41', '\\4', '\\x', '\\ ', '#0401', '#0c0161', '<'],
];

function randomSyntax(): string {
  const parts = Array.from({ length: random.between(1, 3) }, () => {
    const value = Array.from({ length: random.below(4) }, () => random.pick(FRAGMENTS)).join('');
    const quoted = random.chance(25) ? `"${value}"` : value;
    return `${random.pick(FRAGMENTS.slice(0, 11))}=${quoted}`;
  });
  return parts.join(random.pick([',', ', ', '+', ';']));
}

const names = Array.from({ length: Number(count) }, randomName);
const texts = Array.from({ length: Number(count) }, randomSyntax);
const input = [
  ...names.map((name) => `d${name.toString('hex')}`),
  ...texts.map((text) => `t${Buffer.from(text).toString('hex')}`),
];
const answers = execFileSync(
  process.env['JAVA'] ?? 'java',
  [path.join(TLS_VECTORS, 'Names.java')],
  {
    input: `${input.join('\n')}\n`,
    maxBuffer: 2 ** 28,
  },
)
  .toString()
  .split('\n')
  .map((line) => (line === '-' ? null : Buffer.from(line, 'hex').toString()));

const subjects = names.flatMap((name, index) => {
  const text = answers[index];
  return typeof text === 'string' ? [[name.toString('hex'), text]] : [];
});
const syntax = texts.map((text, index) => [text, answers[names.length + index] === 'true']);
const toLines = (rows: readonly unknown[]): string =>
  rows.map((row) => `    ${JSON.stringify(row)}`).join(',\n');
writeFileSync(
  file,
  `{\n  "subjects": [\n${toLines(subjects)}\n  ],\n  "syntax": [\n${toLines(syntax)}\n  ]\n}\n`,
);
