import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { test } from 'node:test';
import { parseConfig } from '../../../../../config/config.ts';
import { checkDataLocation } from '../../../../../server/ops/startup/check-data-location.ts';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { makeFolder } from '../../../../support/temp-dir.ts';
import { KnownNetwork } from './known-network.ts';

/** The working directory of the test has no such directory. */
const DATA_DIR = './data-of-a-sample';
const HOME = 'okapi-0.6.0-linux-x64';

for (const [folder, isRefused] of [
  [HOME, true],
  [`${HOME}/conf`, true],
  ['okapi-0.5.0-linux-x64', true],
  ['another-program', false],
] as const) {
  test(`an empty, relative dataDir with data in ${folder} ${isRefused ? 'prevents' : 'allows'} the start`, async () => {
    const root = makeFolder('relative');
    const place = path.join(root, folder, DATA_DIR);
    await mkdir(`${place}/version-2`, { recursive: true });
    await writeFile(`${place}/version-2/log.5`, '');
    const file = `${root}/${HOME}/conf/zoo.cfg`;
    const { config } = parseConfig(`dataDir=${DATA_DIR}\nclientPort=2181\n`, {
      file,
      systemProperties: new Map(),
    });
    const findings = await checkDataLocation(
      { dataDir: DATA_DIR, dataLogDir: DATA_DIR, config, isRunning: false },
      { disk: new FileDisk(), machine: new KnownNetwork() },
    );
    assert.deepEqual(
      findings.map((it) => [it.preventsStart, it.remedy?.startsWith(`write dataDir=${place};`)]),
      isRefused ? [[true, true]] : [],
    );
  });
}
