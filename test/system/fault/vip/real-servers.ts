import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { TestContext } from 'node:test';
import type { AddressNetwork } from './address-network.ts';
import { VIP, VIP6 } from './vip-programs.ts';

/**
 * Replies over TCP and UDP with its name and the address of the client. Each address has a socket
 * of its own for UDP, so that the answer comes from there.
 */
const SERVER = `const [{ createServer }, { createSocket }] = [require('net'), require('dgram')];
const { networkInterfaces } = require('os');
const bodyFor = (address) => process.argv[1] + ' ' + address.replace('::ffff:', '') + '\\n';
createServer((socket) => {
  socket.on('error', () => {});
  socket.once('data', () => {
    socket.end('HTTP/1.0 200 OK\\r\\n\\r\\n' + bodyFor(socket.remoteAddress));
  });
}).listen(80, '::', () => console.log('ready'));
for (const { address, family, scopeid } of Object.values(networkInterfaces()).flat()) {
  if (scopeid) continue;
  const socket = createSocket(family === 'IPv4' ? 'udp4' : 'udp6').bind(80, address);
  socket.on('message', (text, from) => {
    socket.send(text.length + ' ' + bodyFor(from.address), from.port, from.address);
  });
}`;

/** Prints the last line of each reply, or why there is none. */
const CLIENT = `const [{ connect }, { createSocket }] = [require('net'), require('dgram')];
const [protocol, host, port, count, from] = process.argv.slice(1);
const overTcp = (resolve) => {
  let text = '';
  const socket = connect({ host, port: Number(port), timeout: 2000 });
  socket.on('connect', () => socket.write('GET / HTTP/1.0\\r\\n\\r\\n'));
  socket.on('data', (chunk) => { text += chunk; });
  socket.on('timeout', () => { text = 'timeout'; socket.destroy(); });
  socket.on('error', (error) => { text = error.code; });
  socket.on('close', () => resolve(text.trim().split('\\n').at(-1)));
};
const overUdp = (resolve) => {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  socket.bind(Number(from), () => {
    // More than a frame, so that it arrives in fragments.
    socket.connect(Number(port), host, () => socket.send('x'.repeat(3000)));
  });
  const timer = setTimeout(() => socket.emit('message', 'timeout'), 2000);
  socket.once('message', (text) => {
    clearTimeout(timer);
    socket.close();
    resolve(String(text).trim());
  });
};
(async () => {
  for (let at = 0; at < count; at++) {
    console.log(await new Promise(protocol === 'TCP' ? overTcp : overUdp));
  }
})();`;

const UNREACHABLE = `const { createSocket } = require('dgram');
const [from, to] = process.argv.slice(1);
const socket = createSocket(from.includes(':') ? 'udp6' : 'udp4').bind(0, from);
socket.on('error', ({ code }) => { console.log(code); process.exit(); });
socket.connect(9, to, () => socket.send(''));
setTimeout(() => process.exit(), 2000);`;

/** Web servers on the machines of a network, behind the virtual addresses. */
export class RealServers {
  readonly #t: TestContext;
  readonly #network: AddressNetwork;
  readonly #running = new Map<string, ChildProcess>();

  constructor(t: TestContext, network: AddressNetwork) {
    this.#t = t;
    this.#network = network;
  }

  /** Gives machines the virtual addresses for direct routing, which they do not tell. */
  prepareRouted(machines: readonly string[]): void {
    for (const machine of machines) {
      this.#set(machine, 'net/ipv4/conf/all/arp_ignore', 1);
      this.#set(machine, 'net/ipv4/conf/all/arp_announce', 2);
      for (const ip of [`${VIP}/32`, `${VIP6}/128`]) {
        this.#network.run(machine, 'ip', 'address', 'replace', ip, 'dev', 'lo');
      }
    }
  }

  /** Lets machines answer through the balancer, which translates the addresses. */
  prepareTranslated(machines: readonly string[], balancer: string): void {
    const addressesOf = (machine: string): readonly string[] => [
      this.#network.addressOf(machine),
      this.#network.address6Of(machine),
    ];
    for (const machine of machines) {
      // The balancer would say that the client is in the same network.
      this.#set(machine, 'net/ipv6/conf/lan0/accept_redirects', 0);
      for (const [at, own] of addressesOf(machine).entries()) {
        const ip = ['ip', at === 0 ? '-4' : '-6'];
        const [client, router] = ['client', balancer].map((it) => addressesOf(it)[at]!);
        this.#network.run(machine, ...ip, 'rule', 'add', 'from', own, 'table', '100');
        const route = ['route', 'add', client!, 'via', router!, 'dev', 'lan0', 'table', '100'];
        this.#network.run(machine, ...ip, ...route);
      }
    }
    this.#set(balancer, 'net/ipv4/ip_forward', 1);
    this.#set(balancer, 'net/ipv6/conf/all/forwarding', 1);
    this.#set(balancer, 'net/ipv4/conf/all/send_redirects', 0);
    this.#set(balancer, 'net/ipv4/conf/lan0/send_redirects', 0);
  }

  async start(machine: string): Promise<void> {
    const command = this.#network.commandOn(machine, process.execPath, '-e', SERVER, machine);
    const [program = '', ...args] = command;
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#t.after(() => child.kill('SIGKILL'));
    this.#running.set(machine, child);
    await once(child.stdout, 'data');
  }

  async stop(machine: string): Promise<void> {
    const child = this.#running.get(machine)!;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }

  /**
   * Connects from the client, one time after the other. Returns the replies, without their order.
   */
  ask(
    host: string,
    port: number,
    count: number,
    protocol: 'TCP' | 'UDP' = 'TCP',
    /** Port of the client for UDP; 0 for another one each time. */
    from: number = 0,
  ): readonly string[] {
    const args = [protocol, host, port, count, from].map(String);
    const output = this.#network.run('client', process.execPath, '-e', CLIENT, ...args);
    return output.trim().split('\n').sort();
  }

  /**
   * Sends to a closed port of the client from a virtual address. Returns the error, if any comes.
   */
  provokeError(machine: string, from: string, to: string): string {
    return this.#network.run(machine, process.execPath, '-e', UNREACHABLE, from, to).trim();
  }

  #set(machine: string, setting: string, value: number): void {
    this.#network.run(machine, 'sh', '-c', `echo ${value} > /proc/sys/${setting}`);
  }
}
