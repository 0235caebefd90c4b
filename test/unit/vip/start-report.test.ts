import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportStart, type StartReport, type UnitStart } from '../../../vip/start-report.ts';

const UNIT: UnitStart = {
  name: 'VI_1',
  nodes: ['10.0.0.1'],
  leaseMs: 3000,
  delayMs: 0,
  state: 'backup',
  hasKernelFault: false,
  hasFailedCheck: false,
  hasConflict: false,
  problem: null,
};
const HOLDERS = new Map([['10.0.0.2', 'ka2']]);

const CASES: readonly (readonly [string, Partial<UnitStart>, StartReport['outcome']])[] = [
  ['a holder', { state: 'master' }, 'started'],
  ['a backup of a holder', { nodes: ['10.0.0.2'] }, 'started'],
  ['a backup that waits for keepalived', { hasConflict: true, problem: 'answers' }, 'started'],
  ['FAULT by a check', { state: 'fault', hasFailedCheck: true }, 'started'],
  ['FAULT by the kernel', { state: 'fault', hasKernelFault: true }, 'failed'],
  ['FAULT by both', { state: 'fault', hasKernelFault: true, hasFailedCheck: true }, 'failed'],
  ['FAULT whose cause has just ended', { state: 'fault' }, 'pending'],
  ['a backup without a holder', {}, 'pending'],
  ['a backup that can never take over', { nodes: ['10.0.0.2'], problem: 'password' }, 'pending'],
  ['a unit without a state', { state: null }, 'pending'],
];

for (const [what, facts, outcome] of CASES) {
  test(`reportStart judges ${what} as ${outcome}, also beside a holder`, () => {
    const units: UnitStart[] = [
      { ...UNIT, name: 'VI_0', state: 'master' },
      { ...UNIT, ...facts },
    ];
    const report = reportStart(units, HOLDERS);
    assert.equal(report.outcome, outcome);
    assert.match(report.lines.at(-1)!, /^VI_1: /);
  });
}

test('reportStart asks for the time of the startup delay', () => {
  assert.equal(reportStart([{ ...UNIT, delayMs: 120_000 }], HOLDERS).neededMs, 129_000);
});
