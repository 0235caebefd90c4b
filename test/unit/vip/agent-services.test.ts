import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AgentServices } from '../../../vip/agent-services.ts';
import type { LeaseState } from '../../../vip/lease/lease-events.ts';
import type { Ensemble } from '../../../vip/lease/ports.ts';
import { leaseUnitsOf } from '../../../vip/lease-unit.ts';
import { decodeReport, type MachineReport } from '../../../vip/report/machine-report.ts';
import { SimClock } from '../../sim/clock.ts';
import { loadText } from '../../support/config-files.ts';
import { EventQueue } from '../../support/event-queue.ts';
import { ScriptedPrograms } from '../../support/scripted-programs.ts';

const CONFIG = `global_defs {
  notification_email {
    a@example.org
  }
}
vrrp_script chk {
  script "/chk"
  weight -30
}
vrrp_instance VI_1 {
  interface eth0
  dont_track_primary
  virtual_router_id 1
  priority 100
  track_script {
    chk
  }
  notify_stop "/stop.sh"
}`;

/** An ensemble with nodes that nobody else changes. */
function memoryEnsemble(): { readonly ensemble: Ensemble; readonly report: () => MachineReport } {
  let last: Uint8Array | null = null;
  const ensemble: Ensemble = {
    read: (_path, onResult) => setImmediate(() => onResult({ kind: 'missing' })),
    write: (changes, onResult) => {
      last = changes[0]!.data;
      setImmediate(() => onResult({ kind: 'written', versions: [1], wallMs: 0 }));
    },
    create: (_path, data, onDone) => {
      last = data;
      setImmediate(onDone);
    },
  };
  return { ensemble, report: () => decodeReport(last ?? new Uint8Array())! };
}

test('checks decide about health, and a stop waits for programs, mails and reports', async () => {
  const { config } = await loadText(CONFIG);
  const [unit] = leaseUnitsOf(config);
  const clock = new SimClock();
  const programs = new ScriptedPrograms();
  const healths: unknown[] = [];
  const log: string[] = [];
  const mails = new EventQueue<string>();
  const { ensemble, report } = memoryEnsemble();
  const services = new AgentServices(
    { machine: 'ka1', run: '1' },
    {
      clock,
      wallMs: () => clock.wallMs(),
      programs,
      random: () => 0,
      prober: undefined as never,
      localAddresses: () => [],
      openTable: undefined as never,
      observer: {
        isInterfaceUp: async () => true,
        processes: async () => [],
        readFile: async () => null,
        writeFile: async () => {},
      },
      openFifo: undefined as never,
      uptimeMs: () => 0,
      openMailer: () => ({ send: async ({ subject }) => mails.push(subject) }),
      openEnsemble: () => ({ ...ensemble, list: () => {} }),
      log: (line) => log.push(line),
    },
    (name, health) => healths.push([name, health.priority]),
  );
  services.apply(config, ['a mistake']);
  assert.equal(services.healthOf('VI_1'), null, 'nothing is taken before the first result');
  programs.first.end(0);
  clock.pass(1000);
  clock.fireTimers();
  programs.first.end(1);
  assert.deepEqual(healths, [
    ['VI_1', 100],
    ['VI_1', 70],
  ]);
  assert.deepEqual(log, [
    'VRRP_Script(chk) succeeded',
    'Script `chk` now returning 1',
    'VRRP_Script(chk) failed (exited with status 1)',
    '(VI_1) Changing effective priority from 100 to 70',
  ]);

  const stopped: LeaseState = { state: 'stopped', epoch: 2, previous: '', why: 'test' };
  services.onState(unit!, stopped, { restarts: false });
  assert.deepEqual(programs.running, ['/stop.sh']);
  assert.equal(await mails.next(), '[ka1.example.org] VRRP Instance VI_1 - Stopping');
  const end = new Promise<void>((resolve) => services.stop(resolve));
  programs.first.end(0);
  await end;
  assert.deepEqual(report(), {
    machine: 'ka1',
    run: '1',
    unit: 'VI_1',
    addresses: ['VI_1'],
    priority: 70,
    problems: ['chk: exited with status 1', 'a mistake'],
    virtualServers: [],
    changes: [{ atMs: clock.wallMs(), ...stopped }],
  });
  assert.equal(clock.timerCount, 0);
});
