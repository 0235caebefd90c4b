import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adviceOf } from '../../../../../../../server/ops/http/api/ensemble/ensemble-advice.ts';
import type { EnsembleCaller } from '../../../../../../../server/ops/http/api/ensemble/ensemble-port.ts';
import type { Round } from '../../../../../../../server/ops/http/api/ensemble/ensemble-watch.ts';

const ROUND = {
  ensemble: { differences: [{ id: 2, reference: 1, key: 'tickTime', value: '', expected: '500' }] },
  rows: [
    { name: 'zk1', state: 'serves', facts: { version: 'okapi 0.2.0', isDraining: true } },
    {
      name: 'zk2',
      state: 'serves',
      facts: { version: '3.9.5' },
      probe: { resources: { isDiskLow: true, isMemoryLow: true } },
    },
  ],
} as unknown as Round;

async function adviceFor(words: readonly string[]): Promise<string[]> {
  const caller: Pick<EnsembleCaller, 'admin' | 'allowsWord' | 'findings'> = {
    admin: null,
    allowsWord: (word) => words.includes(word),
    findings: async () => ({ findings: [], hidden: null }),
  };
  const { findings } = await adviceOf(ROUND, caller as EnsembleCaller);
  return findings.map(({ severity, what }) => `${severity}: ${what}`);
}

const NOTES = [
  'note: zk1 is drained',
  'note: the members have different versions: 3.9.5, okapi 0.2.0',
];

test('the advice names what is wrong with the members, errors first', async () => {
  assert.deepEqual(await adviceFor(['mntr', 'conf']), [
    'error: zk2 is low on memory',
    'warning: zk2 is low on disk space',
    'warning: tickTime is not set on server 2, but 500 on server 1',
    ...NOTES,
  ]);
});

test('without mntr and conf, the advice has no resources and no values of settings', async () => {
  assert.deepEqual(await adviceFor([]), [
    'warning: tickTime differs between server 2 and server 1',
    ...NOTES,
  ]);
});
