import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { inRepository } from '../../../support/repository.ts';

const DEPLOY = inRepository('deploy');

test('no rule or panel selects a whole number in le or quantile, which Prometheus 3 rewrites', () => {
  for (const name of ['prometheus/okapi-alerts.yml', 'grafana/okapi-dashboard.json']) {
    const text = readFileSync(path.join(DEPLOY, name), 'utf8').replace(/^ *#.*$/gm, '');
    assert.doesNotMatch(text, /\b(le|quantile)!?=\\?"\d+(\.0)?\\?"/, name);
  }
});
