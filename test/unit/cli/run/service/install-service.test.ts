import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  installService,
  type ServiceMachine,
  type ServicePlan,
  uninstallService,
} from '../../../../../cli/run/service/install-service.ts';
import { UNIT_MARK } from '../../../../../cli/run/service/systemd-unit.ts';

/** A machine in memory, whose `systemctl` records its arguments. */
class MemoryMachine implements ServiceMachine {
  hasSystemd = true;
  isRoot = true;
  readonly files = new Map<string, string>();
  readonly calls: string[] = [];
  /** Exit codes by the first argument; 0 by default. */
  readonly exitCodes = new Map([['is-active', 3]]);

  unitPath(name: string): string {
    return `/units/${name}.service`;
  }

  async read(path: string): Promise<string | null> {
    return this.files.get(path) ?? null;
  }

  async write(path: string, text: string): Promise<void> {
    this.files.set(path, text);
  }

  async remove(path: string): Promise<void> {
    this.files.delete(path);
  }

  async systemctl(...args: readonly string[]): Promise<number> {
    this.calls.push(args.join(' '));
    return this.exitCodes.get(args[0]!) ?? 0;
  }
}

const PLAN: ServicePlan = {
  name: 'okapi',
  unit: async () => `${UNIT_MARK}\n[Service]\n`,
  examine: async () => 0,
  findOther: async () => null,
};

test('installService writes the unit and starts it, and uninstallService removes it', async () => {
  const machine = new MemoryMachine();
  assert.equal(await installService(PLAN, machine), '/units/okapi.service');
  assert.equal(machine.files.get('/units/okapi.service'), await PLAN.unit());
  const start = ['daemon-reload', 'enable okapi', 'restart okapi'];
  assert.deepEqual(machine.calls.splice(0), ['is-active --quiet okapi', ...start]);
  // Installed again, while it runs.
  machine.exitCodes.delete('is-active');
  const findOther = async (): Promise<string> => 'process 1 serves the data';
  await installService({ ...PLAN, findOther }, machine);
  machine.calls.length = 0;
  assert.equal(await uninstallService('okapi', machine), '/units/okapi.service');
  assert.deepEqual(machine.calls, ['disable --now okapi', 'daemon-reload']);
  assert.equal(machine.files.size, 0);
});

test('installService changes nothing when the service could not start', async () => {
  const cases: readonly [Partial<MemoryMachine>, Partial<ServicePlan>, RegExp][] = [
    [
      { hasSystemd: false },
      {},
      /systemd does not manage this machine; let your service manager run/,
    ],
    [{ isRoot: false }, {}, /only root can install a service; run this with sudo/],
    [
      {},
      { examine: async () => 1 },
      /the server could not start, see above; nothing was installed/,
    ],
    [{}, { findOther: async () => 'process 7 serves it' }, /process 7 serves it.*stop that server/],
  ];
  for (const [facts, plan, message] of cases) {
    const machine = Object.assign(new MemoryMachine(), facts);
    await assert.rejects(installService({ ...PLAN, ...plan }, machine), message);
    assert.equal(machine.files.size, 0);
    assert.deepEqual(
      machine.calls.filter((call) => !call.startsWith('is-active')),
      [],
    );
  }
});

test('installService and uninstallService leave units of others as they are', async () => {
  const machine = new MemoryMachine();
  machine.files.set('/units/okapi.service', '[Service]\n');
  await assert.rejects(installService(PLAN, machine), /was not written by okapi service install/);
  await assert.rejects(uninstallService('okapi', machine), /was not written by okapi/);
  await assert.rejects(uninstallService('other', machine), /there is no service other/);
  assert.deepEqual(machine.calls, []);
});

test('installService says where the log is when the service does not start', async () => {
  const machine = new MemoryMachine();
  machine.exitCodes.set('restart', 1);
  await assert.rejects(
    installService(PLAN, machine),
    /does not start; read its log with journalctl/,
  );
  machine.exitCodes.set('enable', 5);
  await assert.rejects(
    installService(PLAN, machine),
    /systemctl enable okapi failed with exit code 5/,
  );
});
