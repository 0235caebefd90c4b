import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  JsonNumber,
  type JsonValue,
  jsonText,
} from '../../../../../../server/ops/http/commands/json-text.ts';

test('jsonText formats values like Apache ZooKeeper', () => {
  const cases: readonly [JsonValue, string][] = [
    [{}, '{ }'],
    [[], '[ ]'],
    [new Map(), '{ }'],
    [[1, null, true], '[ 1, null, true ]'],
    [[{ a: [] }, {}], '[ {\n  "a" : [ ]\n}, { } ]'],
    [{ a: { b: 'x"\n' } }, '{\n  "a" : {\n    "b" : "x\\"\\n"\n  }\n}'],
    [JsonNumber.long({ hi: -1, lo: -1 }), '-1'],
    [JsonNumber.double(0), '0.0'],
  ];
  for (const [value, text] of cases) assert.equal(jsonText(value), text);
});
