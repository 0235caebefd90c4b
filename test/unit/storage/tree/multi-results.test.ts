import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { MultiResults } from '../../../../storage/tree/multi-results.ts';
import { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';

type OpResult = { type: number; err: number; path: string | null; stat: Buffer | null };

const STAT = Buffer.alloc(68, 0xab);
const STAT_HEX = STAT.toString('hex');
const PATH_HEX = '000000022f70';
const END = 'ffffffff01ffffffff';

const RESULTS: readonly {
  readonly what: string;
  readonly result: OpResult;
  readonly hex: string;
}[] = [
  {
    what: 'create: its path',
    result: { type: OpCode.create, err: 0, path: '/p', stat: null },
    hex: `000000010000000000${PATH_HEX}`,
  },
  ...[OpCode.create2, OpCode.createContainer, OpCode.createTTL].map((type) => ({
    what: `create of type ${type}: as create2, path and Stat`,
    result: { type, err: 0, path: '/p', stat: STAT },
    hex: `0000000f0000000000${PATH_HEX}${STAT_HEX}`,
  })),
  ...[OpCode.delete, OpCode.deleteContainer].map((type) => ({
    what: `delete of type ${type}: nothing`,
    result: { type, err: 0, path: '/p', stat: null },
    hex: '000000020000000000',
  })),
  {
    what: 'setData: its Stat',
    result: { type: OpCode.setData, err: 0, path: '/p', stat: STAT },
    hex: `000000050000000000${STAT_HEX}`,
  },
  {
    what: 'check: nothing',
    result: { type: OpCode.check, err: 0, path: '/p', stat: null },
    hex: '0000000d0000000000',
  },
  {
    what: 'an error: twice its code',
    result: { type: OpCode.error, err: ErrorCode.NONODE, path: null, stat: null },
    hex: 'ffffffff00ffffff9bffffff9b',
  },
  {
    what: 'an operation before the one that failed: an error that is none',
    result: { type: OpCode.error, err: ErrorCode.OK, path: null, stat: null },
    hex: 'ffffffff000000000000000000',
  },
];

for (const { what, result, hex } of RESULTS) {
  test(`the result of ${what}`, () => {
    assert.equal(encode([result]), hex + END);
  });
}

test('the results are in order', () => {
  const all = RESULTS.map(({ result }) => result);
  assert.equal(encode(all), RESULTS.map(({ hex }) => hex).join('') + END);
});

test('the buffer grows for a large multi, and is replaced before the next one', () => {
  const results = new MultiResults();
  const long = { type: OpCode.create, err: 0, path: `/${'x'.repeat(2000)}`, stat: null };
  results.begin();
  for (let count = 0; count < 1000; count++) add(results, long);
  const body = results.end();
  assert.equal(body.length, 1000 * (9 + 4 + 2001) + 9);
  const before = Buffer.from(body);
  results.begin();
  add(results, long);
  results.end();
  assert.ok(body.equals(before));
});

function encode(all: readonly OpResult[]): string {
  const results = new MultiResults();
  results.begin();
  for (const result of all) add(results, result);
  return results.end().toString('hex');
}

function add(results: MultiResults, { path, ...result }: OpResult): void {
  results.add(EncodedOp.of(result.type, path ?? '', null), { ...result, multi: null });
}
