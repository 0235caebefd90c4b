import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EarlierAgents } from '../../../../vip/report/earlier-agents.ts';
import { encodeReport, type MachineReport } from '../../../../vip/report/machine-report.ts';
import { SimClock } from '../../../sim/clock.ts';

test('an agent counts as one of 0.5.0 while it reports without a run', () => {
  const clock = new SimClock();
  const reports = new Map<string, { version: number; data: Uint8Array }>();
  let watches: (() => void)[] = [];
  const pass = (ms: number): void => {
    clock.pass(ms);
    while (clock.fireTimers());
  };
  const write = (
    machine: string,
    facts: Partial<MachineReport>,
    state: 'backup' | 'stopped' = 'backup',
  ): void => {
    const changes = [{ atMs: 0, state, epoch: 0, previous: '', why: '' }];
    const empty = { priority: 1, problems: [], virtualServers: [] };
    const data = encodeReport({
      machine,
      unit: 'VI',
      addresses: ['10.0.0.1'],
      ...empty,
      changes,
      ...facts,
    });
    reports.set(`${machine}:VI`, {
      version: (reports.get(`${machine}:VI`)?.version ?? 0) + 1,
      data,
    });
    const fired = watches;
    watches = [];
    for (const fire of fired) fire();
    pass(1000);
  };
  const agents = new EarlierAgents(
    { site: '', self: 'a' },
    {
      clock,
      ensemble: {
        list: (_path, onResult, onChanged) => {
          watches.push(onChanged);
          onResult({ kind: 'node', names: [...reports.keys()] });
        },
        read: (path, onResult, onChanged) => {
          watches.push(onChanged);
          onResult({ kind: 'node', ...reports.get(path.split('/').at(-1)!)! });
        },
        write: () => assert.fail(),
        create: () => assert.fail(),
      },
    },
    () => seen.push(agents.runs('10.0.0.1')),
  );
  const seen: boolean[] = [];
  agents.start();
  write('a', {});
  write('b', { run: '1' });
  assert.deepEqual(seen, []);
  write('b', {});
  write('b', { run: '2' });
  assert.deepEqual(seen.splice(0), [true, false], 'a downgrade and an upgrade');
  write('c', {});
  write('c', {}, 'stopped');
  assert.deepEqual(seen.splice(0), [true, false]);
  write('c', {});
  pass(170_000);
  write('c', {});
  pass(170_000);
  assert.deepEqual(seen, [true]);
  pass(10_000);
  assert.deepEqual(seen, [true, false]);
});
