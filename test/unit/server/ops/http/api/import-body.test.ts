import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiRoute } from '../../../../../../server/ops/http/access-table.ts';
import { ImportBodyReader } from '../../../../../../server/ops/http/api/import-body.ts';
import { JsonBodies } from '../../../../../../server/ops/http/api/json-body.ts';
import { ImportFile } from '../../../../../../subtree/transfer/import-file.ts';
import type { TreeRequest } from '../../../../../../subtree/tree/tree-walk.ts';
import { SimClock } from '../../../../../sim/clock.ts';
import { request } from '../http-request.ts';

const MIB = 1 << 20;
const VALUE = 'é😀 "\\ \u0001 \\u0041 \\\\"';
const ACL = [{ scheme: 'world', id: 'anyone', permissions: 'r' }];
const FILE = [
  { format: 'okapi-export', version: 1, path: '/a' },
  { path: '/a', value: { text: VALUE }, acl: ACL },
  { end: true, count: 1 },
]
  .map((it) => JSON.stringify(it))
  .join('\n');

const ASKED = {
  clock: new SimClock(),
  signal: new AbortController().signal,
} as unknown as TreeRequest;

function receiver(isMemoryLow = false) {
  const bodies = new JsonBodies(1000, new SimClock(), () => isMemoryLow);
  return async (chunks: Iterable<Uint8Array>, more: object = {}, signal?: AbortSignal) => {
    const body = (async function* () {
      yield* chunks;
    })();
    const headers = { 'content-type': 'application/json', ...more };
    const reader = new ImportBodyReader();
    const asked = request('/', { headers, body, ...(signal && { signal }) });
    const json = await bodies.read(asked, { isChange: true } as ApiRoute, reader);
    return { json, file: reader.file };
  };
}

function* split(text: string, length: number): Generator<Uint8Array> {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += length) yield bytes.subarray(at, at + length);
}

function* bodyOf(mibs: number): Generator<Uint8Array> {
  yield Buffer.from('{"file":{"text":"');
  for (let i = 0; i < mibs; i++) yield Buffer.alloc(MIB, 'x');
  yield Buffer.from('"}}');
}

test('the file is taken out of the body, wherever its chunks end', async () => {
  const path = `/"file":{"text":"${'😀'.repeat(600)}`;
  const escaped = (json: string): string =>
    json.replace(/[^ -~]/g, (it) => `\\u${it.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const base64 = Buffer.from(FILE).toString('base64');
  for (const [name, text, encode] of [
    ['text', FILE, String],
    ['text', FILE, escaped],
    ['base64', base64, String],
  ] as const) {
    const body = encode(JSON.stringify({ path, file: { [name]: text }, dryRun: true }));
    for (const length of [1, 2, 3, 5, 7, 13, MIB]) {
      const { json, file } = await receiver()(split(body, length));
      assert.deepEqual(json, { path, file: { [name]: '' }, dryRun: true });
      const values: string[] = [];
      const checked = await file!.check(ASKED);
      for await (const node of checked.read()) values.push(String(node.data));
      assert.deepEqual(values, [VALUE]);
    }
  }
});

test('a file that JSON.parse or base64 would refuse is refused', async () => {
  const strings = ['\\x', '\\u12', '\\ud83d', '\\ud83d and more', '\\ude00', '\n', '\\'];
  const bodies = [
    ...strings.map((it) => `{"file":{"text":"${it}"}}`),
    ...['QQ', 'Q!==', 'QUJD\\n'].map((it) => `{"file":{"base64":"${it}"}}`),
    '{"file":{"text":"cut off',
  ];
  for (const body of bodies) {
    for (const length of [1, MIB])
      await assert.rejects(receiver()(split(body, length)), /not valid/);
  }
});

test('files have 64 MiB, each and together, and a larger one names the command', async () => {
  const [receive, first] = [receiver(), new AbortController()];
  assert.equal((await receive(bodyOf(64), {}, first.signal)).file?.length, 64 * MIB);
  const second = new AbortController();
  await assert.rejects(receive(bodyOf(1), {}, second.signal), /too many large changes/);
  for (const it of [first, second]) it.abort();
  await assert.rejects(receive(bodyOf(65)), /64 MiB; use okapi import/);
  await assert.rejects(receive([], { 'content-length': `${200 * MIB}` }), /use okapi import/);
});

test('a file can have the long line of a large znode, but not more than 250,000 znodes', async () => {
  const check = (text: string) => new ImportFile().add(Buffer.from(text)).check(ASKED);
  assert.equal((await check(FILE.replace('é', 'x'.repeat(9 * MIB)))).path, '/a');
  const line = (i: number) => `{"path":"/a/${i}","value":null,"acl":${JSON.stringify(ACL)}}\n`;
  const children = Array.from({ length: 250_000 }, (_, i) => line(i)).join('');
  await assert.rejects(check(FILE.replace('{"end"', `${children}{"end"`)), /use okapi import/);
});

test('a server that is short of memory takes no large file', async () => {
  await receiver(true)(bodyOf(0));
  await assert.rejects(receiver(true)(bodyOf(1)), /memory of the server is almost full/);
});
