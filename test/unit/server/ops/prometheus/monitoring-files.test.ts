import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { test } from 'node:test';
import { inRepository } from '../../../../support/repository.ts';

const { parse } = createRequire(import.meta.url)('yaml');

type Rule = { readonly alert: string; readonly annotations: { readonly runbook?: string } };

const DEPLOY = inRepository('deploy');

test('no rule or panel selects a whole number in le or quantile, which Prometheus 3 rewrites', () => {
  for (const name of ['prometheus/okapi-alerts.yml', 'grafana/okapi-dashboard.json']) {
    const text = readFileSync(path.join(DEPLOY, name), 'utf8').replace(/^ *#.*$/gm, '');
    assert.doesNotMatch(text, /\b(le|quantile)!?=\\?"\d+(\.0)?\\?"/, name);
  }
});

test('each alert links to a troubleshooting entry that names it, and the index agrees', () => {
  const page = 'docs/troubleshooting.md';
  const sections = new Map(
    readFileSync(inRepository(page), 'utf8')
      .split(/^## /m)
      .map((text) => [text.slice(0, text.indexOf('\n')).toLowerCase().replaceAll(' ', '-'), text]),
  );
  const index = sections.get('by-alert')?.split('\n') ?? [];
  const groups: readonly { readonly rules: readonly Rule[] }[] = parse(
    readFileSync(path.join(DEPLOY, 'prometheus/okapi-alerts.yml'), 'utf8'),
  ).groups;
  const rules = groups.flatMap((group) => group.rules);
  assert.ok(rules.length > 0);
  for (const { alert, annotations } of rules) {
    const [file, anchor = ''] = annotations.runbook?.split('#') ?? [];
    assert.equal(file, page, `${alert} has no runbook in ${page}`);
    const name = `\`${alert}\``;
    for (const part of [name, '**Confirm.**', '**Fix.**', '**Verify.**']) {
      assert.ok(sections.get(anchor)?.includes(part), `${alert}: #${anchor} lacks ${part}`);
    }
    const row = index.find((line) => line.includes(name));
    assert.ok(row?.includes(`](#${anchor})`), `${alert}: the index does not link to #${anchor}`);
  }
});
