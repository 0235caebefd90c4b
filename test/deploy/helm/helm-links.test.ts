/** The chart of a clone contains symbolic links. */
import assert from 'node:assert/strict';
import { cp, readlink, rm, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { makeFolder } from '../../support/temp-dir.ts';
import { DEPLOY, render, skipWithoutHelm } from './helm.ts';

const skip = skipWithoutHelm();
const VALUES = 'metrics.prometheusRule.enabled=true,metrics.dashboard.enabled=true';

for (const name of ['values.yaml', 'okapi-alerts.yml', 'okapi-dashboard.json']) {
  test(`the chart is refused if the link ${name} is missing or a text file`, { skip }, async () => {
    const chart = makeFolder('chart');
    await cp(`${DEPLOY}/helm`, chart, { recursive: true, dereference: true });
    await rm(`${chart}/copies/${name}`);
    await assert.rejects(render(VALUES, { chart }), /has lost its symbolic links; run/);
    await writeFile(`${chart}/copies/${name}`, await readlink(`${DEPLOY}/helm/copies/${name}`));
    await assert.rejects(render(VALUES, { chart }), /has lost its symbolic links; run/);
  });
}
