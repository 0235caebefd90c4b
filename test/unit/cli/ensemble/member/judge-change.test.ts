import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeChange } from '../../../../../cli/ensemble/member/judge-change.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../election/membership/server-id.ts';

function ensemble(...ids: readonly number[]): QuorumConfig {
  return QuorumConfig.parse(ids.map((id) => `server.${id}=zk${id}:2888:3888;2181`).join('\n'));
}

test('judgeChange refuses changes without a quorum, and remarks on weak ensembles', () => {
  const cases: readonly [
    before: readonly number[],
    after: readonly number[],
    serving: readonly number[],
    refusal: RegExp | null,
    canBeForced: boolean,
    remarks: readonly RegExp[],
  ][] = [
    [[1, 2, 3], [1, 2, 3, 4], [1, 2, 3, 4], null, true, [/^4 voters tolerate 1 failure, as 3/]],
    [[1, 2, 3, 4], [1, 2, 3, 4, 5], [1, 2, 3, 4, 5], null, true, []],
    [[1, 2, 3, 4, 5], [1, 2, 3], [1, 2, 3, 4, 5], null, true, []],
    [[1, 2, 3], [1, 2, 4], [1, 2, 4], null, true, []],
    [[1, 2, 3], [1, 2], [1, 2, 3], /2 voters and tolerate no failure/, true, [/^2 voters/]],
    [[1, 2], [1], [1, 2], null, true, []],
    [[1, 2, 3], [1, 2], [1, 3], /no quorum: of its 2 voters, server 2 is not/, false, []],
    [[1, 2, 3, 4, 5], [1, 4, 5], [1, 2, 3], /servers 4 and 5 are not .* start them/, false, []],
    [
      [1, 2, 3, 4],
      [1, 2, 3],
      [1, 2, 4],
      null,
      true,
      [/^server 3 is not in service; until then the ensemble tolerates no failure$/],
    ],
  ];
  for (const [before, after, serving, refusal, canBeForced, remarks] of cases) {
    const name = `${before} to ${after}, serving ${serving}`;
    const ids = new Set(serving.map(toServerId));
    const judgement = judgeChange(ensemble(...before), ensemble(...after), {
      serving: ids,
      unknown: new Set(),
      witnesses: new Set(),
    });
    if (refusal === null) assert.equal(judgement.refusal, null, name);
    else assert.match(judgement.refusal ?? '', refusal, name);
    assert.equal(judgement.canBeForced, canBeForced, name);
    assert.equal(judgement.remarks.length, remarks.length, `${name}: ${judgement.remarks}`);
    for (const [at, remark] of remarks.entries())
      assert.match(judgement.remarks[at]!, remark, name);
  }
});
