import type { StartReport } from '../../../vip/start-report.ts';
import { CommandError } from '../../command/exit.ts';
import { checkedPath, run, type ServiceMachine } from './install-service.ts';
import { keepalivedDropIn } from './vip-unit.ts';

/** The parts of a machine that the service of `okapi vip` needs. */
export interface VipMachine extends ServiceMachine {
  /** Returns properties of a unit, as `systemctl show` does. @throws CommandError */
  show(unit: string): Promise<ReadonlyMap<string, string>>;
  /** Asks the agent of a unit about its start. Resolves with null if it does not reply. */
  askAgent(name: string): Promise<StartReport | null>;
  /** Removes the nftables rules of killed agents, which would silence keepalived, too. */
  cleanKernel(): Promise<void>;
  /** Returns the monotonic time in ms. */
  nowMs(): number;
  pause(ms: number): Promise<void>;
}

/** An agent that becomes a service. */
export type VipPlan = {
  readonly name: string;
  /** Returns the text of the unit; `isLinked` if keepalived.service stands for it. */
  readonly unit: (relation: { readonly isLinked: boolean }) => string;
  /**
   * Tries what the start needs, and changes nothing.
   *
   * @param keepalivedPid process of the running keepalived; null if there is none
   * @throws CommandError
   */
  readonly examine: (keepalivedPid: string | null) => Promise<void>;
  /** Aborts on Ctrl-C and on the loss of the terminal. */
  readonly signal: AbortSignal;
};

const KEEPALIVED = 'keepalived';
const POLL_MS = 500;
/** Time that the agent has for its first report; that report can grant more. */
const FIRST_REPORT_MS = 60_000;
/** Good reports in a row. The kernel can refuse an address just after the lease was taken. */
const GOOD_REPORT_COUNT = 3;

/** A step of a rollback. */
type Undo = () => Promise<void>;

/**
 * Replaces keepalived with the agent, or leaves the machine as it was. Resolves with lines for the
 * user. Whether keepalived.service is enabled does not change: its drop-in makes that harmless.
 *
 * @throws CommandError
 */
export async function installVip(plan: VipPlan, machine: VipMachine): Promise<readonly string[]> {
  const { name, signal } = plan;
  if (name === KEEPALIVED) {
    throw new CommandError(
      `--name ${name}: that unit is needed for a rollback; choose another name`,
    );
  }
  const path = await checkedPath(name, 'install', machine);
  const agent = await machine.show(name);
  const keepalived = await machine.show(KEEPALIVED);
  const linkedUnit = await findLinkedUnit(machine);
  const runsKeepalived = linkedUnit === null && isRunning(keepalived);
  // A stop of one linked unit would stop all others, so only one unit is linked.
  const isLinked =
    linkedUnit === null ? !(await hasRunningRival(name, keepalived, machine)) : linkedUnit === name;
  await plan.examine(runsKeepalived ? (keepalived.get('MainPID') ?? null) : null);

  const writes: [string, string][] = [[path, plan.unit({ isLinked })]];
  if (isLinked) writes.push([dropInPath(machine), keepalivedDropIn(name)]);
  // The machine may reboot between the writes. Without the unit, the drop-in lets nothing start.
  // Without the drop-in, an enabled unit starts the real keepalived, too.
  const files = new Map(isEnabled(agent) ? writes.toReversed() : writes);
  /** Earlier content of the files that change; null for a new file. */
  const earlier = new Map<string, string | null>();
  for (const [file, text] of files) {
    const present = await machine.read(file);
    if (present !== text) earlier.set(file, present);
  }
  const isCurrent =
    earlier.size === 0 &&
    agent.get('NeedDaemonReload') !== 'yes' &&
    (await machine.askAgent(name))?.outcome === 'started';

  const undo: Record<'stop' | 'restore' | 'start', Undo[]> = { stop: [], restore: [], start: [] };
  const systemctl = (...args: readonly string[]): Promise<void> => run(machine, ...args);
  try {
    checkSignal(signal);
    if (earlier.size > 0) undo.restore.push(() => systemctl('daemon-reload'));
    for (const [file, text] of earlier) {
      undo.restore.unshift(() =>
        text === null ? machine.remove(file) : machine.write(file, text),
      );
      await machine.write(file, files.get(file)!);
    }
    if (runsKeepalived) {
      undo.start.push(() => systemctl('start', KEEPALIVED));
      // Before the reload, so that keepalived stops as its own unit says.
      await systemctl('stop', KEEPALIVED);
    }
    await systemctl('daemon-reload');
    checkSignal(signal);
    // A restart would hand the addresses over.
    if (isCurrent) await systemctl('reload', name);
    else {
      undo.stop.push(() => stopAgent(name, machine));
      if (isRunning(agent)) undo.start.push(() => systemctl('start', name));
      await systemctl('restart', name);
    }
    const lines = await awaitStart(plan, machine);
    if (!isEnabled(agent)) undo.stop.push(() => systemctl('disable', name));
    await systemctl('enable', name);
    return [
      ...lines,
      `The service ${name} runs. Its unit is ${path}.`,
      ...(isLinked ? [`systemctl start, stop, restart and reload ${KEEPALIVED} act on it.`] : []),
    ];
  } catch (error) {
    const failures = await runAll([...undo.stop, ...undo.restore, ...undo.start]);
    const before = runsKeepalived ? KEEPALIVED : isRunning(agent) ? name : null;
    const result =
      failures.length > 0
        ? `The rollback is incomplete: ${failures.join('; ')}. See systemctl status ${KEEPALIVED} ${name}`
        : `The units are as they were${before === null ? '' : `, and ${before} runs`}.`;
    throw new CommandError(`${(error as Error).message}\n${result}`, { cause: error });
  }
}

/**
 * Removes the unit for which keepalived.service stands. keepalived runs and is enabled afterwards
 * if the unit was. Resolves with lines for the user.
 *
 * @throws CommandError
 */
export async function uninstallVip(name: string, machine: VipMachine): Promise<readonly string[]> {
  const path = await checkedPath(name, 'uninstall', machine);
  const agent = await machine.show(name);
  if ((await machine.read(path)) !== null) await run(machine, 'stop', name);
  const failures = await runAll([
    () => machine.cleanKernel(),
    () => (isEnabled(agent) ? run(machine, 'disable', name) : Promise.resolve()),
    () => machine.remove(path),
    () => machine.remove(dropInPath(machine)),
    () => run(machine, 'daemon-reload'),
  ]);
  const keepalived = await machine.show(KEEPALIVED);
  const isUsable = keepalived.get('LoadState') === 'loaded';
  const steps = [
    ...(isEnabled(agent) && keepalived.get('UnitFileState') === 'disabled' ? ['enable'] : []),
    ...(isRunning(agent) ? ['restart'] : []),
  ].map((verb) => () => run(machine, verb, KEEPALIVED));
  if (isUsable) failures.push(...(await runAll(steps)));
  if (failures.length > 0) {
    throw new CommandError(`${failures.join('; ')}; see systemctl status ${KEEPALIVED} ${name}`);
  }
  if (!isUsable || !isRunning(await machine.show(KEEPALIVED))) return ['keepalived does not run.'];
  return ['keepalived runs again. It ignores leases: uninstall on the other machines, too.'];
}

/** Returns the name of the unit for which keepalived.service stands; null if there is none. */
export async function findLinkedUnit(machine: ServiceMachine): Promise<string | null> {
  const text = await machine.read(dropInPath(machine));
  return /^Requires=(.+)\.service$/m.exec(text ?? '')?.[1] ?? null;
}

/** The name sorts after `override.conf`, so that the operator's `ExecStart=` is replaced, too. */
function dropInPath(machine: ServiceMachine): string {
  return `${machine.unitPath(KEEPALIVED)}.d/zz-okapi-vip.conf`;
}

/** Returns whether another service runs that a start of keepalived.service would stop. */
async function hasRunningRival(
  name: string,
  keepalived: ReadonlyMap<string, string>,
  machine: VipMachine,
): Promise<boolean> {
  for (const unit of keepalived.get('ConflictedBy')?.split(' ') ?? []) {
    if (!unit.endsWith('.service') || unit === `${name}.service`) continue;
    if (isRunning(await machine.show(unit.slice(0, -'.service'.length)))) return true;
  }
  return false;
}

/** Waits until each instance has a state, and returns the agent's lines. @throws CommandError */
async function awaitStart(
  { name, signal }: VipPlan,
  machine: VipMachine,
): Promise<readonly string[]> {
  const failure = (reason: string): CommandError =>
    new CommandError(`${name} has not started: ${reason}; read its log with journalctl -u ${name}`);
  const startedMs = machine.nowMs();
  const pid = (await machine.show(name)).get('MainPID');
  let last: StartReport | null = null;
  let goodCount = 0;
  for (;;) {
    const report = await machine.askAgent(name);
    checkSignal(signal);
    const present = await machine.show(name);
    if (!isRunning(present) || pid === '0' || present.get('MainPID') !== pid) {
      throw failure('its process has ended');
    }
    if (report?.outcome === 'failed') throw failure(report.lines.join('; '));
    goodCount = report?.outcome === 'started' ? goodCount + 1 : 0;
    last = report ?? last;
    if (last !== null && goodCount === GOOD_REPORT_COUNT) return last.lines;
    const limitMs = FIRST_REPORT_MS + (last?.neededMs ?? 0);
    if (machine.nowMs() - startedMs > limitMs) {
      const reason = last?.lines.join('; ') ?? 'it does not reply';
      throw failure(`no state after ${Math.round(limitMs / 1000)} s: ${reason}`);
    }
    await machine.pause(POLL_MS);
  }
}

async function stopAgent(name: string, machine: VipMachine): Promise<void> {
  await run(machine, 'stop', name);
  // Fails if the unit has not failed and is unloaded, which is as good.
  await machine.systemctl('reset-failed', name);
  await machine.cleanKernel();
}

/** Runs all steps, also after one has failed. Resolves with the messages of the failures. */
async function runAll(steps: readonly Undo[]): Promise<string[]> {
  const failures: string[] = [];
  for (const step of steps) await step().catch((error: Error) => failures.push(error.message));
  return failures;
}

function checkSignal(signal: AbortSignal): void {
  if (signal.aborted)
    throw new CommandError(`the installation was interrupted by ${signal.reason}`);
}

function isRunning(unit: ReadonlyMap<string, string>): boolean {
  return ['active', 'activating', 'reloading'].includes(unit.get('ActiveState') ?? '');
}

function isEnabled(unit: ReadonlyMap<string, string>): boolean {
  return unit.get('UnitFileState') === 'enabled';
}
