import { CommandError } from '../../command/exit.ts';
import { UNIT_MARK } from './systemd-unit.ts';

/** The parts of a machine that `okapi service` changes. */
export interface ServiceMachine {
  /** Whether systemd manages this machine. */
  readonly hasSystemd: boolean;
  readonly isRoot: boolean;
  /** Returns the path of a unit file. */
  unitPath(name: string): string;
  /** Returns the text of a file; null if it does not exist. */
  read(path: string): Promise<string | null>;
  write(path: string, text: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Runs `systemctl`, whose output the user sees. Resolves with the exit code. */
  systemctl(...args: readonly string[]): Promise<number>;
}

/** A server that becomes a service. */
export type ServicePlan = {
  readonly name: string;
  readonly unit: () => Promise<string>;
  /** Runs `okapi doctor` as the user of the service. Resolves with its exit code. */
  readonly examine: () => Promise<number>;
  /** Resolves with the mode of a server that uses the client port; null if there is none. */
  readonly findOther: () => Promise<string | null>;
};

/**
 * Installs and starts a service. Resolves with the path of its unit.
 *
 * @throws CommandError if a step fails; the message says what to do
 */
export async function installService(plan: ServicePlan, machine: ServiceMachine): Promise<string> {
  const { name, unit } = plan;
  const path = await checkedPath(name, 'install', machine);
  const isActive = (await machine.systemctl('is-active', '--quiet', name)) === 0;
  const other = isActive ? null : await plan.findOther();
  if (other !== null) {
    throw new CommandError(
      `${other}, and the service could not start beside it; stop that server first, for example with systemctl stop zookeeper && systemctl disable zookeeper`,
    );
  }
  if ((await plan.examine()) !== 0) {
    throw new CommandError('the server could not start, see above; nothing was installed');
  }
  await machine.write(path, await unit());
  await run(machine, 'daemon-reload');
  await run(machine, 'enable', name);
  const remedy = `read its log with journalctl -u ${name}, or remove it with okapi service uninstall`;
  if ((await machine.systemctl('restart', name)) !== 0) {
    throw new CommandError(`the service ${name} is installed, and does not start; ${remedy}`);
  }
  return path;
}

/**
 * Stops and removes a service. Resolves with the path of its unit.
 *
 * @throws CommandError
 */
export async function uninstallService(name: string, machine: ServiceMachine): Promise<string> {
  const path = await checkedPath(name, 'uninstall', machine);
  if ((await machine.read(path)) === null) {
    throw new CommandError(
      `there is no service ${name} of okapi service install: ${path} does not exist; see --name, or stop the service of a package with systemctl disable --now ${name}`,
    );
  }
  await run(machine, 'disable', '--now', name);
  await machine.remove(path);
  await run(machine, 'daemon-reload');
  return path;
}

/** Returns the path of the unit, if this command may change it. @throws CommandError */
export async function checkedPath(
  name: string,
  command: 'install' | 'uninstall',
  machine: ServiceMachine,
): Promise<string> {
  if (!machine.hasSystemd) {
    throw new CommandError(
      'systemd does not manage this machine; let your service manager run the command that --print shows',
    );
  }
  if (!machine.isRoot) {
    throw new CommandError(
      `only root can ${command} a service; run this with sudo, or see the unit with okapi service install --print`,
    );
  }
  const path = machine.unitPath(name);
  const present = await machine.read(path);
  if (present !== null && !present.startsWith(UNIT_MARK)) {
    throw new CommandError(
      `${path} was not written by okapi service install, and is left as it is; choose another --name`,
    );
  }
  return path;
}

/** Runs `systemctl`. @throws CommandError if it fails */
export async function run(machine: ServiceMachine, ...args: readonly string[]): Promise<void> {
  const exitCode = await machine.systemctl(...args);
  if (exitCode === 0) return;
  throw new CommandError(
    `systemctl ${args.join(' ')} failed with exit code ${exitCode}, see above`,
  );
}
