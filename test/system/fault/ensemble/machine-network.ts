import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import type { TestContext } from 'node:test';

/** Kind of packet loss in one direction: silently, or with an ICMP error to the sender. */
export type CutKind = 'blackhole' | 'unreachable';

/** Prefix of the names of the namespaces. The id of the process and the machine follow. */
const PREFIX = 'okapi-test';
/** Directory in which `ip netns` keeps its names. */
const NAMESPACES = '/run/netns';

/**
 * Machines that are network namespaces. Each has one cable to a router, which is a namespace too.
 * Their addresses exist only there. Packets are lost at the router by rules for one direction, or
 * because a cable is disconnected. So no bridge, netem or packet filter is needed, which some
 * kernels lack.
 */
export class MachineNetwork {
  readonly #machines: readonly string[];
  readonly #router: string = namespaceOf(process.pid, 'router');
  readonly #cuts = new Map<string, readonly string[]>();

  /**
   * Creates the machines until the end of the test. Null if this process lacks the permission; the
   * test is then skipped.
   */
  static make(
    t: Pick<TestContext, 'after' | 'skip'>,
    machines: readonly string[],
  ): MachineNetwork | null {
    const obstacle = findObstacle();
    if (obstacle !== null) {
      if (process.env['CI'] === 'true') throw new Error(obstacle);
      t.skip(obstacle);
      return null;
    }
    removeLeftOvers();
    const network = new MachineNetwork(machines);
    const remove = (): void => network.#remove();
    // Removes the machines if the test does not finish.
    process.on('exit', remove);
    t.after(() => {
      remove();
      process.off('exit', remove);
    });
    network.#build();
    return network;
  }

  private constructor(machines: readonly string[]) {
    this.#machines = machines;
  }

  addressOf(machine: string): string {
    return `10.211.${this.#numberOf(machine)}.2`;
  }

  /**
   * Returns the command that runs `program` on a machine. The started process becomes the program.
   */
  commandOn(machine: string, program: string, args: readonly string[]): readonly string[] {
    return ['ip', 'netns', 'exec', this.#namespaceOf(machine), program, ...args];
  }

  /**
   * Loses all packets from one machine to another, including those of existing connections.
   *
   * @param port TCP port of the receiver, if only the packets to it are lost
   */
  cut(from: string, to: string, kind: CutKind, port?: number): void {
    this.heal(from, to);
    const only = port === undefined ? [] : ['ipproto', 'tcp', 'dport', String(port)];
    const rule = ['from', this.addressOf(from), 'to', this.addressOf(to), ...only, kind];
    ip('-n', this.#router, 'rule', 'add', ...rule);
    this.#cuts.set(`${from} ${to}`, rule);
  }

  heal(from: string, to: string): void {
    const rule = this.#cuts.get(`${from} ${to}`);
    if (rule === undefined) return;
    ip('-n', this.#router, 'rule', 'del', ...rule);
    this.#cuts.delete(`${from} ${to}`);
  }

  /** Disconnects or connects the cable of a machine. */
  setCable(machine: string, state: 'up' | 'down'): void {
    ip('-n', this.#router, 'link', 'set', cableTo(this.#numberOf(machine)), state);
  }

  #build(): void {
    const router = this.#router;
    ip('netns', 'add', router);
    runOrThrow([
      'ip',
      'netns',
      'exec',
      router,
      'sh',
      '-c',
      'echo 1 >/proc/sys/net/ipv4/ip_forward',
    ]);
    for (const machine of this.#machines) {
      const number = this.#numberOf(machine);
      const cable = cableTo(number);
      const namespace = this.#namespaceOf(machine);
      const gateway = `10.211.${number}.1`;
      ip('netns', 'add', namespace);
      const ends = ['netns', router, 'type', 'veth', 'peer', 'name', 'uplink', 'netns', namespace];
      ip('link', 'add', cable, ...ends);
      ip('-n', router, 'address', 'add', `${gateway}/24`, 'dev', cable);
      ip('-n', router, 'link', 'set', cable, 'up');
      ip('-n', namespace, 'address', 'add', `${this.addressOf(machine)}/24`, 'dev', 'uplink');
      ip('-n', namespace, 'link', 'set', 'lo', 'up');
      ip('-n', namespace, 'link', 'set', 'uplink', 'up');
      ip('-n', namespace, 'route', 'add', 'default', 'via', gateway);
    }
  }

  #remove(): void {
    for (const name of namespacesOf(process.pid)) {
      // A namespace that does not exist needs no removal.
      spawnSync('ip', ['netns', 'delete', name], { stdio: 'ignore' });
    }
  }

  #numberOf(machine: string): number {
    const index = this.#machines.indexOf(machine);
    if (index < 0) throw new RangeError(`there is no machine ${machine}`);
    return index + 1;
  }

  #namespaceOf(machine: string): string {
    return namespaceOf(process.pid, machine);
  }
}

function cableTo(number: number): string {
  return `machine${number}`;
}

function namespaceOf(pid: number, machine: string): string {
  return `${PREFIX}-${pid}-${machine}`;
}

function namespaces(): string[] {
  try {
    return readdirSync(NAMESPACES).filter((name) => name.startsWith(`${PREFIX}-`));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

function namespacesOf(pid: number): string[] {
  return namespaces().filter((name) => name.startsWith(namespaceOf(pid, '')));
}

/** Removes the namespaces of tests that were killed. */
function removeLeftOvers(): void {
  for (const name of namespaces()) {
    const pid = Number(name.split('-')[2]);
    if (!isRunning(pid)) ip('netns', 'delete', name);
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}

/**
 * Returns the reason why namespaces with cables and rules are not possible here. Null if they are.
 */
function findObstacle(): string | null {
  const probe = namespaceOf(process.pid, 'probe');
  const steps = [
    ['netns', 'add', probe],
    ['-n', probe, 'link', 'add', 'one', 'type', 'veth', 'peer', 'name', 'other'],
    ['-n', probe, 'rule', 'add', 'from', '10.211.0.1', 'to', '10.211.0.2', 'blackhole'],
  ];
  try {
    for (const step of steps) ip(...step);
    return null;
  } catch (error) {
    const { message } = error as Error;
    return `network namespaces can't be made here: this needs root and Debian's iproute2 (${message})`;
  } finally {
    spawnSync('ip', ['netns', 'delete', probe], { stdio: 'ignore' });
  }
}

function ip(...args: readonly string[]): void {
  runOrThrow(['ip', ...args]);
}

function runOrThrow([program = '', ...args]: readonly string[]): void {
  const { status, stderr, error } = spawnSync(program, args, { encoding: 'utf8' });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: ${stderr.trim()}`);
}
