import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gapText, reachText } from '../../../../history/reader/reach-text.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import type { Reach } from '../../../../storage/history-types.ts';
import { toApiReach } from '../../../../subtree/api/api-json.ts';

const TIME = { formatLocal: (ms: number) => `${ms} ms`, parse: () => null };
const at = (zxid: number) => ({ zxid: int64FromNumber(zxid), wallMs: 100 * zxid });
const GAP = { kind: 'gap', after: at(3), before: at(6), reason: 'damaged', file: 'log.4' } as const;
const reachOf = (fields: Partial<Reach>) =>
  toApiReach({ from: at(1), changesFrom: at(2), to: at(9), gaps: [], ...fields } as Reach);

test('the reach of the history names what is missing from it', () => {
  const cases: readonly [Partial<Reach>, string][] = [
    [{ from: null, changesFrom: null }, 'History has no transactions.'],
    [{ from: null }, 'History reaches back to 200 ms, without old states.'],
    [{ from: at(5) }, 'History reaches back to 200 ms, old states to 500 ms (0x5).'],
    [{ gaps: [GAP] }, 'History reaches back to 200 ms, with 1 gap.'],
    [{ gaps: [GAP, GAP] }, 'History reaches back to 200 ms, with 2 gaps.'],
  ];
  for (const [fields, text] of cases) {
    assert.equal(reachText(reachOf(fields), { history: { isFiles: false }, time: TIME }), text);
  }
});

test('a gap is described by its ends and its cause', () => {
  assert.equal(
    gapText(reachOf({ gaps: [GAP] }).gaps[0]!, TIME),
    'the transactions between 300 ms (0x3) and 600 ms (0x6) are missing: log.4 is damaged',
  );
});
