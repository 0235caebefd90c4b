import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import { ExportError, readLines } from '../../../../subtree/transfer/export-lines.ts';
import { readExport } from '../../../../subtree/transfer/export-reader.ts';
import { Random } from '../../../support/random.ts';

const ACL = '"acl":[{"scheme":"world","id":"anyone","permissions":"cdrwa"}]';
/** Version 1 of the format, which every later release must read. */
const FILE = `{"format":"okapi-export","version":1,"path":"/a"}
{"path":"/a","value":null,${ACL}}
{"path":"/a/é ਊ","value":{"text":"🦓\u2028\\r\\n"},${ACL}}
{"path":"/a/b","value":{"base64":"/wA="},${ACL},"later":1,"ttlMs":5,"counters":{"sequence":7,"version":-2,"aversion":0}}
{"path":"/a/c","value":{"text":""},${ACL},"ephemeral":true}
{"end":true,"count":4,"denied":0}
`;
const NODES = [
  { path: '/a', data: null },
  { path: '/a/é ਊ', data: Buffer.from('🦓\u2028\r\n') },
  {
    path: '/a/b',
    data: Buffer.from([255, 0]),
    lifetime: { kind: 'ttl', ttlMs: 5 },
    counters: { sequence: 7, version: -2, aversion: 0 },
  },
  { path: '/a/c', data: Buffer.alloc(0), isEphemeral: true },
].map((node) => ({ acl: OPEN_ACL_UNSAFE, isEphemeral: false, ...node }));

async function read(...chunks: readonly Uint8Array[]): Promise<unknown[]> {
  const nodes: unknown[] = [];
  for await (const node of readExport(readLines(chunks, 'f'), 'f')) nodes.push(node);
  return nodes;
}

function split(bytes: Buffer, random: Random): Buffer[] {
  const chunks: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += chunks.at(-1)!.length) {
    chunks.push(bytes.subarray(at, at + random.pick([1, 2, 3, 50])));
  }
  return chunks;
}

test('each encoding and line end gives the same znodes and line numbers, in any chunks', async () => {
  const random = new Random(1);
  const encoders = [
    (text: string) => Buffer.from(text),
    (text: string) => Buffer.from(text, 'utf16le'),
    (text: string) => Buffer.from(text, 'utf16le').swap16(),
  ];
  for (const encode of encoders) {
    for (const mark of encode === encoders[0] ? ['', '\ufeff'] : ['\ufeff']) {
      for (const end of ['\n', '\r\n', '\r']) {
        const text = mark + FILE.replaceAll('\n', end);
        assert.deepEqual(await read(...split(encode(text), random)), NODES);
        await assert.rejects(read(...split(encode(`${text}x`), random)), /f:7: text follows/);
      }
    }
  }
});

test('a damaged file is refused with line and cause', async () => {
  const cases: readonly [from: string | RegExp, to: string, message: RegExp][] = [
    [/.*/s, '', /f: the file is empty/],
    [/.*/, 'hello', /f:1: the line is not the header/],
    ['"version":1', '"version":2', /f:1: the format has version 2.*newer okapi/],
    [/\{"end.*/, '', /f:5: the file is cut off/],
    [/,"later.*/s, '', /f:4: the line is cut off/],
    [/.*base64.*\n/, '', /f:5: "count" is 4, but the file has 3 znodes/],
    ['/wA=', '/w!A=', /f:4: "base64" is not valid/],
    ['"value":null,', '', /f:2: "value" is not null/],
    ['🦓', '\\ud83e', /f:3: "text" has half of a surrogate pair/],
    ['/a/b', '/a/\\u001b', /f:4: "path" is invalid: character U\+001B/],
    ['/a/b', '/a/../b', /f:4: "path" is invalid/],
    ['/a/b', '/other', /f:4: \/other does not follow its parent/],
    ['/a/c', '/a/b', /f:5: \/a\/b occurs twice/],
    ['"/a","value"', '"/b","value"', /f:2: \/b is not \/a, which the first line names/],
    ['/a/b', '/a', /f:4: \/a occurs twice/],
    ['"value":null', '"ephemeral":true,"value":null', /f:3: .* has an ephemeral parent/],
    ['"ephemeral":true', '"ephemeral":1', /f:5: "ephemeral" is not true or false/],
    ['"count":4', '"count":"4"', /f:6: "count" or "denied" is not a number/],
    ['"sequence":7', '"sequence":2147483648', /f:4: "sequence" of "counters" is not a whole/],
    [',"aversion":0', '', /f:4: "aversion" of "counters" is not a whole/],
    ['"ttlMs":5', '"ttlMs":"5"', /f:4: "ttlMs" is not a whole/],
    ['"later":1', '"container":true', /f:4: a container cannot have "ttlMs"/],
    ['world', 'digest', /f:2: entry 1 of "acl" needs user:hash/],
    ['"later":1', `"later":[${'0,'.repeat(250_000)}0]`, /f:4: .* more than 250000 values/],
    ['cdrwa', 'all', /f:2: entry 1 of "acl" needs "permissions"/],
    [ACL, '"acl":[]', /f:2: "acl" is not a list/],
  ];
  for (const [from, to, message] of cases) {
    await assert.rejects(read(Buffer.from(FILE.replace(from, to))), message);
  }
  await assert.rejects(read(gzipSync(FILE)), /f: the file is compressed; run gunzip/);
  const latin1 = Buffer.from(FILE.replace(/[^\0-\xff]/g, ''), 'latin1');
  await assert.rejects(read(latin1), /f:3: the line is not valid UTF-8/);
  await assert.rejects(read(Buffer.from(FILE, 'utf16le')), /f:1: the line is not valid UTF-8/);
  await assert.rejects(read(Buffer.alloc(9 << 20, 'x')), /f:1: the line exceeds 8 MiB/);
});

test('a file that is cut anywhere is refused, and a changed byte is never a crash', async () => {
  const random = new Random(2);
  const bytes = Buffer.from(FILE.trim());
  for (let round = 0; round < 200; round++) {
    await assert.rejects(read(bytes.subarray(0, random.below(bytes.length))), ExportError);
    const changed = Buffer.from(bytes);
    changed[random.below(bytes.length)] = random.below(256);
    await read(changed).catch((error) => assert.ok(error instanceof ExportError, error));
  }
});
