import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';

const MONITORING = path.resolve(import.meta.dirname, '../../../../../docs/monitoring');

test('no rule or panel selects a whole number in le or quantile, which Prometheus 3 rewrites', () => {
  for (const name of readdirSync(MONITORING)) {
    const text = readFileSync(path.join(MONITORING, name), 'utf8').replace(/^ *#.*$/gm, '');
    assert.doesNotMatch(text, /\b(le|quantile)!?=\\?"\d+(\.0)?\\?"/, name);
  }
});
