import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writtenDirectories } from '../../../../../cli/run/service/written-directories.ts';
import { parseConfig } from '../../../../../config/config.ts';

const MEMBER = 'initLimit=5\nsyncLimit=2\nserver.1=a:2888:3888\nserver.2=b:2888:3888\n';

for (const [lines, audit, config] of [
  ['log.dir=/audit\nreconfigEnabled=true\n', [], []],
  ['audit.enable=true\n', [], []],
  [`${MEMBER}audit.enable=true\nlog.dir=/audit\n`, ['/audit'], []],
  [`${MEMBER}reconfigEnabled=true\n`, [], ['/etc/okapi']],
] as const) {
  test(`besides its data, a server writes to [${[...audit, ...config]}] with ${JSON.stringify(lines)}`, () => {
    const file = '/etc/okapi/zoo.cfg';
    const text = `dataDir=/data\ndataLogDir=/logs\nclientPort=2181\n${lines}`;
    const parsed = parseConfig(text, { file, systemProperties: new Map() });
    const written = writtenDirectories(file, { ...parsed.config, config: parsed.config });
    assert.deepEqual(written, { data: ['/data', '/logs'], audit, config });
  });
}
