import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { inRepository } from '../../../support/repository.ts';
import { makeFolder } from '../../../support/temp-dir.ts';
import type { AddressNetwork, Surroundings } from './address-network.ts';

/** Program and first argument of each command. */
export const OKAPI: readonly string[] = [process.execPath, inRepository('dist/cli/main.js')];

/** The shared addresses. */
export const VIP = '192.0.2.100';
export const VIP6 = '2001:db8::100';

export type AgentFacts = {
  readonly priority: number;
  /** Commands for the shell that run before, with mounts that only this program sees. */
  readonly prepare?: string;
  /** First lines of the configuration. */
  readonly settings?: string;
  readonly options?: readonly string[];
  /** Servers of the ensemble; by default the one of `startServer`. */
  readonly servers?: string;
  /** Name of the instance; VI_1 by default. */
  readonly instance?: string;
  readonly password?: string;
  /** `advert_int`, which is a third of the lease; 1 by default. */
  readonly advertSeconds?: number;
  /** Further lines of the instance. */
  readonly lines?: string;
  /** A third address. */
  readonly more?: string;
};

/** Commands of Okapi that run on the machines of a network, until the end of the test. */
export class VipPrograms {
  readonly #t: Surroundings;
  readonly #network: AddressNetwork;
  readonly #folder: string = makeFolder('vip');

  constructor(t: Surroundings, network: AddressNetwork) {
    this.#t = t;
    this.#network = network;
  }

  /** Address of the server of `startServer`. */
  get server(): string {
    return `${this.#network.addressOf('client')}:2181`;
  }

  /** Returns the path of a file that all machines see. */
  pathOf(name: string): string {
    return path.join(this.#folder, name);
  }

  /** Starts a server on the client's machine, which no fault concerns. */
  startServer(): Promise<ChildProcess> {
    const data = this.pathOf('data');
    return this.start('client', /serving clients/, [...OKAPI, 'server', '2181', data]);
  }

  /** Starts `okapi vip`, and resolves when it has printed `sign`. */
  startAgent(
    machine: string,
    facts: AgentFacts & { readonly sign: RegExp },
  ): Promise<ChildProcess> {
    return this.start(machine, facts.sign, this.agentCommand(machine, facts));
  }

  /** Starts keepalived with the configuration of `okapi vip`, and resolves with its first state. */
  startKeepalived(machine: string, facts: AgentFacts): Promise<ChildProcess> {
    this.agentCommand(machine, facts);
    return this.start(machine, /Entering \w+ STATE/, this.keepalivedCommand(machine));
  }

  /** Returns the command that runs keepalived with the configuration of a machine. */
  keepalivedCommand(machine: string): readonly string[] {
    const pid = this.pathOf(`${machine}.pid`);
    const options = `-f ${this.pathOf(`${machine}.conf`)} -p ${pid} -r ${pid}-vrrp -c ${pid}-check`;
    return ['sh', '-c', `exec keepalived -n -l ${options} 2>&1`];
  }

  /** Writes the configuration of a machine, and returns the command of its agent. */
  agentCommand(machine: string, facts: AgentFacts): readonly string[] {
    const { priority, prepare, settings = '', more = '', options = [] } = facts;
    const { instance = 'VI_1', password = 'secret' } = facts;
    const { servers = this.server } = facts;
    const file = this.pathOf(`${machine}.conf`);
    const config = this.#configOf(machine, servers, priority)
      .replace(VIP6, `${more}\n${VIP6}`)
      .replace('advert_int 1', `advert_int ${facts.advertSeconds ?? 1}\n${facts.lines ?? ''}`)
      .replace('VI_1', instance)
      .replace('auth_pass secret', `auth_pass ${password}`);
    writeFileSync(file, `${settings}\n${config}`);
    const agent = this.vipCommand(machine, file);
    return ['sh', '-c', `${prepare ?? ':'}; exec "$@"`, 'sh', ...agent, ...options];
  }

  /** Returns the command that runs a configuration, without the pid file of this host. */
  vipCommand(machine: string, file: string): readonly string[] {
    return [...OKAPI, 'vip', '-f', file, '-i', machine, '-p', this.pathOf(`${machine}-agent.pid`)];
  }

  /** Starts a program on a machine, and resolves when it has printed `sign`. */
  async start(machine: string, sign: RegExp, command: readonly string[]): Promise<ChildProcess> {
    const t = this.#t;
    const [program = '', ...args] = this.#network.commandOn(machine, ...command);
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    t.after(() => child.kill('SIGKILL'));
    const lines = createInterface(child.stdout);
    await new Promise<void>((resolve, reject) => {
      lines.on('line', (line) => {
        t.diagnostic(`${machine}: ${line}`);
        if (sign.test(line)) resolve();
      });
      lines.on('close', () => reject(new Error(`${command.join(' ')} ended without ${sign}`)));
    });
    return child;
  }

  /**
   * The check fails while the file `MACHINE-fails` exists. Each new holder is noted in `holders`.
   */
  #configOf(machine: string, server: string, priority: number): string {
    return `@okapi ensemble ${server}
vrrp_script chk {
  script "test ! -e ${this.pathOf(`${machine}-fails`)}"
  interval 1
}
vrrp_instance VI_1 {
  interface lan0
  virtual_router_id 51
  priority ${priority}
  advert_int 1
  authentication {
    auth_type PASS
    auth_pass secret
  }
  virtual_ipaddress {
    ${VIP}/24 dev lan0 label lan0:1
    ${VIP6}/64
  }
  track_script {
    chk
  }
  notify_master "echo ${machine} $OKAPI_EPOCH >> ${this.pathOf('holders')}"
}
`;
  }
}
