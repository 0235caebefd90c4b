import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { createInterface } from 'node:readline';

/** Network of the machines; it exists only in their namespaces (RFC 5737, RFC 3849). */
const NETWORK = { v4: '192.0.2.', v6: '2001:db8::' };

/** What a test or a benchmark does for its networks and programs: a `TestContext` can. */
export type Surroundings = {
  /** Calls `end` at the end. */
  after(end: () => unknown): void;
  diagnostic(text: string): void;
  skip(reason: string): void;
};

/** What arping reports of a question: the hardware address of who has answered, or nobody. */
export type ArpAnswer = string | null;

/**
 * Machines with an interface `lan0` each, on one Ethernet with a client. All are network
 * namespaces, which end with the test.
 */
export class AddressNetwork {
  readonly #prefix: string;
  readonly #machines: readonly string[];
  /** Machines by their hardware addresses. */
  readonly #owners = new Map<string, string>();

  /**
   * Returns null, and skips the test, if this process cannot make namespaces or a tool is missing.
   *
   * @param name distinguishes the networks of one process
   */
  static make(t: Surroundings, machines: readonly string[], name = 'vip'): AddressNetwork | null {
    const obstacle = findObstacle();
    if (obstacle !== null) {
      if (process.env['CI'] === 'true') throw new Error(obstacle);
      t.skip(obstacle);
      return null;
    }
    raisePriority(t);
    const network = new AddressNetwork(machines, name);
    t.after(() => network.#remove());
    network.#build();
    for (const machine of machines)
      network.#owners.set(network.hardwareAddressOf(machine), machine);
    return network;
  }

  private constructor(machines: readonly string[], name: string) {
    this.#prefix = `okapi-${name}-${process.pid}`;
    this.#machines = machines;
  }

  addressOf(machine: string): string {
    return `${NETWORK.v4}${this.#numberOf(machine)}`;
  }

  address6Of(machine: string): string {
    return `${NETWORK.v6}${this.#numberOf(machine)}`;
  }

  namespaceOf(machine: string): string {
    return `${this.#prefix}-${machine}`;
  }

  /** Returns the command line, for a shell too, that runs a program on a machine. */
  commandOn(machine: string, ...command: readonly string[]): readonly string[] {
    return ['ip', 'netns', 'exec', this.namespaceOf(machine), ...command];
  }

  /** Runs a program on a machine until it ends, and returns its output. */
  run(machine: string, ...command: readonly string[]): string {
    return run(this.commandOn(machine, ...command));
  }

  /**
   * Renames the interface of a machine to `port0`, and lets commands of `ip` make a new `lan0` on
   * top of it, which gets the addresses.
   */
  stack(machine: string, ...commands: readonly string[]): void {
    const lines = [
      'address flush dev lan0',
      'link set lan0 down',
      'link set lan0 name port0',
      ...commands,
      'link set port0 up',
      'link set lan0 up',
      `address add ${this.addressOf(machine)}/24 dev lan0`,
      `address add ${this.address6Of(machine)}/64 dev lan0 nodad`,
    ];
    for (const line of lines) run(['ip', '-n', this.namespaceOf(machine), ...line.split(' ')]);
    this.#owners.set(this.hardwareAddressOf(machine), machine);
  }

  /** Connects or disconnects the cable of a machine. */
  setCable(machine: string, state: 'up' | 'down'): void {
    const cable = `to${this.#numberOf(machine)}`;
    run(['ip', '-n', this.namespaceOf('hub'), 'link', 'set', cable, state]);
  }

  hardwareAddressOf(machine: string): string {
    return /ether (\S+)/.exec(this.run(machine, 'ip', 'link', 'show', 'lan0'))![1]!;
  }

  /** Returns the machine with a hardware address, or the address if there is none. */
  machineOf(hardwareAddress: string): string {
    return this.#owners.get(hardwareAddress) ?? hardwareAddress;
  }

  /** Asks once from the client who has an address; null for nobody. */
  whoHas(ip: string): string | null {
    const command = ['sh', '-c', '"$@" || true', 'sh', 'arping', '-i', 'lan0', '-c', '1'];
    const output = this.run('client', ...command, '-w', '0.1', ip);
    const [, answer = null] = /bytes from (\S+)/.exec(output) ?? [];
    return answer === null ? null : this.machineOf(answer);
  }

  /** Asks from the client, every 10 ms, who has an address. Ends with the test. */
  async *ask(t: Surroundings, ip: string): AsyncGenerator<ArpAnswer> {
    const args = ['arping', '-i', 'lan0', '-W', '0.01', ip];
    const [program = '', ...rest] = this.commandOn('client', 'stdbuf', '-oL', ...args);
    const child = spawn(program, rest, { stdio: ['ignore', 'pipe', 'ignore'] });
    t.after(() => child.kill());
    try {
      for await (const line of createInterface(child.stdout)) {
        const answer = /bytes from (\S+)/.exec(line)?.[1];
        if (answer !== undefined) yield answer;
        else if (line.startsWith('Timeout')) yield null;
      }
    } finally {
      child.kill();
      if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    }
  }

  #numberOf(machine: string): number {
    return ['client', ...this.#machines].indexOf(machine) + 1;
  }

  #build(): void {
    const hub = this.namespaceOf('hub');
    run(['ip', 'netns', 'add', hub]);
    run(['ip', '-n', hub, 'link', 'add', 'hub', 'type', 'bridge']);
    run(['ip', '-n', hub, 'link', 'set', 'hub', 'up']);
    for (const machine of ['client', ...this.#machines]) {
      const namespace = this.namespaceOf(machine);
      const cable = `to${this.#numberOf(machine)}`;
      run(['ip', 'netns', 'add', namespace]);
      const peer = ['peer', 'name', 'lan0', 'netns', namespace];
      run(['ip', '-n', hub, 'link', 'add', cable, 'type', 'veth', ...peer]);
      run(['ip', '-n', hub, 'link', 'set', cable, 'master', 'hub', 'up']);
      run(['ip', '-n', namespace, 'link', 'set', 'lo', 'up']);
      run(['ip', '-n', namespace, 'link', 'set', 'lan0', 'up']);
      const address = ['dev', 'lan0', 'nodad'];
      const number = this.#numberOf(machine);
      run(['ip', '-n', namespace, 'addr', 'add', `${NETWORK.v4}${number}/24`, 'dev', 'lan0']);
      run(['ip', '-n', namespace, 'addr', 'add', `${NETWORK.v6}${number}/64`, ...address]);
    }
  }

  #remove(): void {
    for (const machine of ['hub', 'client', ...this.#machines]) {
      spawnSync('ip', ['netns', 'del', this.namespaceOf(machine)]);
    }
  }
}

/**
 * Lets this process and its programs run before others. An agent that waits for a processor for a
 * second rightly gives its addresses up, and so does keepalived.
 */
function raisePriority(t: Surroundings): void {
  try {
    setPriority(-15);
    // Linux first divides CPU time among sessions, and the runner gives each file its own.
    const session = '/proc/self/autogroup';
    if (process.env['OKAPI_TEST_PROGRESS'] && existsSync(session)) writeFileSync(session, '-15');
  } catch (error) {
    t.diagnostic(`a busy machine can fail this test: ${(error as Error).message}`);
  }
}

function findObstacle(): string | null {
  if (process.getuid?.() !== 0) return 'needs root, to make network namespaces';
  const missing = ['ip', 'nft', 'arping'].find((it) => spawnSync(it, ['-V']).error !== undefined);
  return missing === undefined ? null : `${missing} is not installed`;
}

function run([program = '', ...args]: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, { encoding: 'utf8' });
  if (status === 0) return stdout;
  throw new Error(`${program} ${args.join(' ')}: ${error?.message ?? stderr}`);
}
