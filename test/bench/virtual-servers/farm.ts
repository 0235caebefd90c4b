import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { inRepository } from '../../support/repository.ts';
import { AddressNetwork, type Surroundings } from '../../system/fault/vip/address-network.ts';
import { VIP, VipPrograms } from '../../system/fault/vip/vip-programs.ts';

export type FarmShape = {
  readonly count: number;
  readonly forwarding: string;
  /** `TCP_CHECK` or `HTTP_GET`. */
  readonly check: string;
  readonly delayLoop: number;
  /** Further lines of each virtual server. */
  readonly lines: string;
};

const FIRST_PORT = 1000;
const REAL_COUNT = 10;

/** Answers on the port of each virtual server, and on port 80 for the checks. */
const SERVER = `const serve = (port) => new Promise((resolve) => require('net')
  .createServer((it) => it.on('error', () => {}).once('data', () => it.end('HTTP/1.0 200 OK\\r\\n\\r\\n')))
  .listen({ port, host: '0.0.0.0', backlog: 4096 }, resolve));
const ports = Array.from({ length: process.argv[1] }, (_, at) => ${FIRST_PORT} + at);
Promise.all([80, ...ports].map(serve)).then(() => console.log('ready'));`;

/** Ends when each virtual server has answered. */
const CLIENT = `const ask = (port) => new Promise((resolve) => {
  const socket = require('net').connect({ host: '${VIP}', port, timeout: 250 });
  socket.on('timeout', () => socket.destroy()).on('error', () => {}).write('GET');
  socket.on('data', () => resolve(true)).on('close', () => setTimeout(resolve, 100, false));
});
const count = Number(process.argv[1]);
const served = async (port) => { while (!(await ask(port))); };
setTimeout(() => process.exit(1), 120000);
served(${FIRST_PORT})
  .then(() => Promise.all(Array.from({ length: count }, (_, at) => served(${FIRST_PORT} + at))))
  .then(() => process.exit(0));`;

/**
 * The balancers `a` and `b`, and `k` for keepalived, in front of the machine `real`, which has the
 * addresses of all real servers.
 */
export class Farm {
  readonly #network: AddressNetwork;
  readonly #programs: VipPrograms;
  readonly #shape: FarmShape;

  /** Returns null if this process cannot make namespaces. */
  static async start(it: Surroundings, shape: FarmShape): Promise<Farm | null> {
    const network = AddressNetwork.make(it, ['a', 'b', 'k', 'real'], 'farm');
    if (network === null) return null;
    const run = (machine: string, script: string): string =>
      network.run(machine, 'sh', '-ec', script);
    for (const machine of ['a', 'b', 'k']) {
      run(machine, `ip route add 10.0.0.0/8 via ${network.addressOf('real')}`);
      if (shape.forwarding !== 'NAT') continue;
      const chain = 'type nat hook postrouting priority 100; ct status dnat masquerade;';
      run(machine, `nft 'table ip replies { chain replies { ${chain} }; }'`);
      run(machine, 'echo 1 > /proc/sys/net/ipv4/ip_forward');
    }
    run('real', 'echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore');
    run('real', 'echo 2 > /proc/sys/net/ipv4/conf/all/arp_announce');
    run('real', `ip route add local 10.0.0.0/8 dev lo; ip address add ${VIP}/32 dev lo`);
    const programs = new VipPrograms(it, network);
    await programs.start('real', /ready/, [process.execPath, '-e', SERVER, `${shape.count}`]);
    await programs.startServer();
    return new Farm(network, programs, shape);
  }

  private constructor(network: AddressNetwork, programs: VipPrograms, shape: FarmShape) {
    this.#network = network;
    this.#programs = programs;
    this.#shape = shape;
  }

  /** Resolves when the agent has its first state. */
  startAgent(machine: 'a' | 'b'): Promise<ChildProcess> {
    const command = this.#programs.vipCommand(machine, this.#writeConfig(machine));
    return this.#programs.start(machine, /Entering \w+ STATE/, command);
  }

  /** Starts the health checks of keepalived, without VRRP; null if it is not installed. */
  async startKeepalived(): Promise<ChildProcess | null> {
    if (spawnSync('keepalived', ['-v']).error !== undefined) return null;
    const pid = this.#programs.pathOf('k.pid');
    const options = `-n -l -G -C -f ${this.#writeConfig('k')} -p ${pid} -c ${pid}-check`;
    const library = existsSync('/proc/net/ip_vs') ? '' : this.#programs.pathOf('absent-ipvs.so');
    const source = inRepository('test/bench/virtual-servers/absent-ipvs.c');
    if (library !== '') this.#network.run('k', 'cc', '-shared', '-fPIC', '-o', library, source);
    const script = `LD_PRELOAD=${library} exec keepalived ${options} 2>&1`;
    return this.#programs.start('k', /Activating healthchecker/, ['sh', '-c', script]);
  }

  /** Resolves when each virtual server has answered the client. */
  async untilServed(): Promise<void> {
    const script = [process.execPath, '-e', CLIENT, `${this.#shape.count}`];
    const [program = '', ...args] = this.#network.commandOn('client', ...script);
    const [status] = await once(spawn(program, args, { stdio: 'inherit' }), 'exit');
    if (status !== 0) throw new Error('the virtual servers have not answered in 2 minutes');
  }

  disconnect(machine: string): void {
    this.#network.setCable(machine, 'down');
  }

  /** Lets half of each virtual server's real servers fail, and resolves when `a` has no others. */
  async failHalf(): Promise<void> {
    const rule =
      'ip daddr & 0.0.0.1 == 0.0.0.1 ip daddr 10.0.0.0/8 tcp dport 80 reject with tcp reset';
    const chain = `chain failed { type filter hook input priority 0; ${rule}; }`;
    this.#network.run('real', 'nft', `table ip failed { ${chain}; }`);
    const failed = existsSync('/proc/net/ip_vs')
      ? 'ipvsadm -Sn | grep -cE -- "-r 10[.0-9]*[13579]:" || true'
      : 'nft list chains ip | grep -cE -- "-to-10[.0-9]*[13579]-" || true';
    while (Number(this.#network.run('a', 'sh', '-c', failed)) > 0) await sleep(200);
  }

  /** Returns the CPU time of all processes of a machine, in ms. */
  cpuMs(machine: string): number {
    const pids = this.#network.run(
      'hub',
      'ip',
      'netns',
      'pids',
      this.#network.namespaceOf(machine),
    );
    const threads = pids.match(/\d+/g)?.flatMap((pid) => {
      return readdirSync(`/proc/${pid}/task`).map((tid) => `/proc/${pid}/task/${tid}/schedstat`);
    });
    const nanoseconds = threads?.map((file) => Number.parseInt(readFileSync(file, 'latin1'), 10));
    return (nanoseconds ?? []).reduce((sum, it) => sum + it, 0) / 1e6;
  }

  #writeConfig(machine: string): string {
    const { count, forwarding, check, delayLoop, lines } = this.#shape;
    const url = check === 'HTTP_GET' ? 'url {\n path /\n }' : '';
    const servers = Array.from({ length: count }, (_, at) => {
      const port = FIRST_PORT + at;
      const real = Array.from({ length: REAL_COUNT }, (_, index) => {
        const ip = `10.${at >> 8}.${at & 255}.${index + 1}`;
        return `real_server ${ip} ${port} {\n ${check} {\n connect_port 80\n ${url}\n }\n }`;
      });
      return `virtual_server ${VIP} ${port} {
        protocol TCP\n lb_algo rr\n lb_kind ${forwarding}\n delay_loop ${delayLoop}
        ${lines}\n ${real.join('\n')}
      }`;
    });
    const file = this.#programs.pathOf(`${machine}.conf`);
    const instance = `vrrp_instance VI_1 {
      interface lan0\n virtual_router_id 51\n priority ${machine === 'a' ? 150 : 100}
      authentication {\n auth_type PASS\n auth_pass secret\n }
      virtual_ipaddress {\n ${VIP}/24\n }
    }`;
    const ensemble = `@okapi ensemble ${this.#programs.server}`;
    writeFileSync(file, [ensemble, instance, ...servers, ''].join('\n'));
    return file;
  }
}
