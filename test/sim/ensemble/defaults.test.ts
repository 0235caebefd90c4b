import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../config/config.ts';
import { EnsembleScript } from '../../unit/server/ensemble-script.ts';

const SAMPLE = 'dataDir=/data\nclientPort=2181\ntickTime=2000\ninitLimit=10\nsyncLimit=5\n';

test('a simulated member has the shipped defaults, apart from authors and preallocation', () => {
  const { ensemble } = EnsembleScript.make({ tickTimeMs: 2000 });
  const text = `${SAMPLE}history.authors=false\n${ensemble.initialMembers}\n`;
  const { config } = parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() });
  deepEqual(ensemble.member(1).config, { ...withMyid(config, '1\n'), preAllocBytes: 0 });
});
