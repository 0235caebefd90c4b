import { deepEqual } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { SoakFailure } from './busy-ensemble.ts';
import { INCIDENTS } from './incidents/table.ts';
import { soak } from './soak.ts';

const seconds = Number(process.env['OKAPI_SOAK_SECONDS'] ?? 60);
const skip = process.platform !== 'linux' && 'needs Linux';
const LOG_LINES = 40;

test(`every reply is right during ${seconds} s of load and incidents`, { skip }, async () => {
  const print = (line: string): void => void process.stdout.write(`${line}\n`);
  try {
    const { incidents } = await soak({ seconds, print, compactsConstantly: true });
    deepEqual(Object.keys(incidents), Object.keys(INCIDENTS));
  } catch (error) {
    if (!(error instanceof SoakFailure)) throw error;
    // The runner removes the temporary files of a test.
    for (const sid of ['1', '2', '3']) {
      const lines = readFileSync(path.join(error.folder, sid, 'server.log'), 'utf8').split('\n');
      print(`The end of the log of server ${sid}:\n${lines.slice(-LOG_LINES).join('\n')}`);
    }
    throw error;
  }
});
