import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import {
  type HistoryCall,
  parseCall,
  parseMoment,
  targetOf,
} from '../../../../subtree/api/api-query.ts';
import { Random } from '../../../support/random.ts';

const CALLS: readonly HistoryCall[] = [
  {
    route: 'history',
    query: { path: '/a b+&é', recursive: true, before: '0x9,0x1@0x5', limit: 3 },
  },
  { route: 'changes', query: { path: '/', session: '0xff00000000000001', firstZxid: '0x1' } },
  { route: 'node', query: { path: '/a', at: '2026-03-01T14:05:00.123+01:00' } },
  { route: 'children', query: { path: '/a', at: '0x1', after: '%' } },
  { route: 'export', query: { path: '/a', depth: 0 } },
  {
    route: 'authors',
    query: [
      { session: '0x1', zxid: '0x2' },
      { session: '0x3', zxid: '0x4' },
    ],
  },
];

const queryOf = (call: HistoryCall): string => targetOf(call).split('?')[1]!;

test('a call is parsed as it was written', () => {
  for (const call of CALLS) {
    assert.deepEqual(parseCall(call.route, new URLSearchParams(queryOf(call))), call);
  }
});

test('a time needs a zone and a day that exists', () => {
  for (const time of [
    '2026-03-01T14:05Z',
    '2028-02-29T00:00:01.5-08:00',
    '2026-03-01T01:00:00.123456+05:30',
  ]) {
    const moment = { kind: 'time', wallMs: Date.parse(time) };
    assert.deepEqual([parseMoment(time), parseMoment(time.replace('+', ' '))], [moment, moment]);
  }
  for (const text of [
    '',
    '12',
    '0x',
    '2026-03-01T14:05',
    '2026-02-30T00:00Z',
    '2026-03-01T25:00Z',
    '0000-01-01T00:00Z',
  ]) {
    assert.throws(() => parseMoment(text), ApiError, text);
  }
});

test('a damaged query is parsed, or is a bad request', () => {
  const random = new Random(1);
  const pieces = [
    '',
    '&',
    '=',
    '%',
    '%00',
    '@',
    ',',
    '0x',
    '-',
    '99999999999',
    '/',
    '&__proto__=1',
  ];
  for (let round = 0; round < 2000; round++) {
    const call = random.pick(CALLS);
    const text = queryOf(call);
    const at = random.below(text.length);
    const damaged = text.slice(0, at) + random.pick(pieces) + text.slice(at + random.below(4));
    try {
      parseCall(call.route, new URLSearchParams(damaged));
    } catch (error) {
      assert.equal((error as ApiError).problem?.code, 'BAD_REQUEST', damaged);
    }
  }
});

test('a query beyond a limit is refused with that limit', () => {
  const cases: readonly [HistoryCall['route'], query: string, message: RegExp][] = [
    ['history', 'path=/&limit=0', /limit=0 is out of range; use 1 to 1000$/],
    ['history', 'path=/&limit=1001', /limit=1001 is out of range/],
    ['children', `path=/&filter=${'x'.repeat(257)}`, /too long; write 256 characters/],
    ['authors', `of=${Array(201).fill('0x1@0x1')}`, /too many transactions; ask for 200/],
  ];
  for (const [route, query, message] of cases) {
    assert.throws(() => parseCall(route, new URLSearchParams(query)), message);
  }
});
