import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { AddressNetwork, type Surroundings } from '../../system/fault/vip/address-network.ts';
import { VipEnsemble } from '../../system/fault/vip/vip-ensemble.ts';
import { VipPrograms } from '../../system/fault/vip/vip-programs.ts';
import { HolderLog } from './holder-log.ts';

const VIP = '192.0.2.100';
const PRIORITIES: Readonly<Record<string, number>> = { a: 150, b: 100 };

/** The same configuration for both programs. The check takes more points than lie between them. */
function configOf(machine: string, facts: { readonly servers: string; readonly bad: string }) {
  return (nopreempt: boolean): string => `@okapi ensemble ${facts.servers}
vrrp_script chk {
  script "/usr/bin/test ! -e ${facts.bad}"
  interval 1
  fall 2
  weight -60
}
vrrp_instance VI_1 {
  state BACKUP
  interface lan0
  virtual_router_id 51
  priority ${PRIORITIES[machine]}
  ${nopreempt && machine === 'b' ? 'nopreempt' : ''}
  authentication {
    auth_type PASS
    auth_pass secret
  }
  virtual_ipaddress {
    ${VIP}/24
  }
  track_script {
    chk
  }
}
`;
}

/** Two machines that share an address through one of the programs. */
export class Contestant {
  readonly name: 'okapi vip' | 'keepalived';
  readonly network: AddressNetwork;
  readonly log: HolderLog;
  readonly #programs: VipPrograms;
  #servers = '';
  readonly #agents = new Map<string, ChildProcess>();

  private constructor(
    name: Contestant['name'],
    surroundings: Surroundings,
    network: AddressNetwork,
  ) {
    this.name = name;
    this.network = network;
    this.#programs = new VipPrograms(surroundings, network);
    this.log = new HolderLog(surroundings, network, VIP);
  }

  /** Returns null if this process cannot make namespaces. */
  static async start(name: Contestant['name'], it: Surroundings): Promise<Contestant | null> {
    const network = AddressNetwork.make(it, ['a', 'b', 'w'], name.replace(' ', '-'));
    if (network === null) return null;
    const contestant = new Contestant(name, it, network);
    if (name === 'okapi vip') {
      const ensemble = new VipEnsemble(network, contestant.#programs, ['a', 'b', 'w']);
      await ensemble.start();
      contestant.#servers = ensemble.servers;
    }
    for (const machine of ['a', 'b']) await contestant.startAgent(machine);
    await contestant.log.untilSettled('a');
    return contestant;
  }

  /** Starts the program of a machine, and resolves when it has its first state. */
  async startAgent(machine: string): Promise<void> {
    const file = this.#writeConfig(machine, false);
    const command =
      this.name === 'okapi vip'
        ? this.#programs.vipCommand(machine, file)
        : this.#programs.keepalivedCommand(machine);
    const agent = await this.#programs.start(machine, /Entering \w+ STATE/, command);
    this.#agents.set(machine, agent);
  }

  /** Whether the machine leaves the address to a holder of lower priority. */
  setNopreempt(machine: string, nopreempt: boolean): void {
    this.#writeConfig(machine, nopreempt);
    this.#agents.get(machine)!.kill('SIGHUP');
  }

  /** Sends a signal to all processes of the program on a machine. */
  signal(machine: string, signal: NodeJS.Signals): void {
    const agent = this.#agents.get(machine)!;
    if (this.name === 'keepalived' && signal !== 'SIGTERM') {
      // Its child has the addresses.
      const namespace = this.network.namespaceOf(machine);
      const pids = this.network.run(machine, 'ip', 'netns', 'pids', namespace);
      for (const pid of pids.trim().split('\n').map(Number)) {
        if (nameOf(pid).startsWith('keepalived')) process.kill(pid, signal);
      }
    } else agent.kill(signal);
  }

  async ended(machine: string): Promise<void> {
    const agent = this.#agents.get(machine)!;
    if (agent.exitCode === null && agent.signalCode === null) await once(agent, 'exit');
  }

  setCheck(machine: string, isGood: boolean): void {
    if (isGood) rmSync(this.#badFile(machine));
    else writeFileSync(this.#badFile(machine), '');
  }

  #writeConfig(machine: string, nopreempt: boolean): string {
    const file = this.#programs.pathOf(`${machine}.conf`);
    const facts = { servers: this.#servers, bad: this.#badFile(machine) };
    writeFileSync(file, configOf(machine, facts)(nopreempt));
    return file;
  }

  #badFile(machine: string): string {
    return this.#programs.pathOf(`${machine}-bad`);
  }
}

/** Returns the name of a process; '' if it has ended. */
function nameOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8');
  } catch {
    return '';
  }
}
