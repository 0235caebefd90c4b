import assert from 'node:assert/strict';
import { watchFile } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { parseConfig } from '../../../../config/config.ts';
import { ConfigReloader } from '../../../../server/io/config-reloader.ts';
import { SimLog } from '../../../sim/in-process-server.ts';
import { makeFolder } from '../../../support/temp-dir.ts';
import { until } from '../../../support/until.ts';

test('a change of liveConfigFile during the read of an earlier one is applied', async (t) => {
  const folder = makeFolder('reloader');
  const live = `${folder}/live.cfg`;
  for (const file of [live, `${folder}/zoo.cfg`]) await writeFile(file, '');
  const parse = (text: string) =>
    parseConfig('dataDir=/data\nclientPort=2181', {
      file: `${folder}/zoo.cfg`,
      systemProperties: new Map([['liveConfigFile', live]]),
      liveFile: { file: live, text },
    });
  const start = parse('');
  let readCount = 0;
  const read = async () => {
    const text = await readFile(live, 'utf8');
    // The first read is that of the start, and the second follows when the file has rested.
    if (++readCount === 2) {
      const seen = new Promise((resolve) => watchFile(live, resolve));
      await appendFile(live, 'maxCnxns=7');
      await seen;
    }
    return parse(text);
  };
  const reconfigure = async (change: () => void): Promise<number> => change() ?? 0;
  const server = { reconfigure, showUnapplied: () => {} };
  const reloader = new ConfigReloader(start, { read, server, log: new SimLog() });
  t.after(() => reloader.stop());
  await until(() => start.config.maxCnxns !== 0);
  assert.equal(start.config.maxCnxns, 7);
});
