import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { SERVERS_TABLE } from '../balancer/nft/nft-table.ts';
import type { VipConfig } from '../config/model.ts';
import { fenceTable } from '../kernel/fence-commands.ts';
import type { TableLocks } from '../kernel/left-fences.ts';
import { leaseUnitsOf } from '../lease-unit.ts';

const STOP_IT = 'stop it first, for example with systemctl stop okapi-vip';

/**
 * Locks of this machine that end with the process, whatever ends it. Each is a socket in the
 * abstract namespace of Linux, which belongs to the network namespace, as addresses do.
 */
export class InstanceLocks implements TableLocks {
  readonly #held = new Map<string, Server>();

  /**
   * Takes the locks of all instances and addresses, and keeps them until the process ends. Resolves
   * with the reason if another process has one; otherwise with null.
   */
  async takeAll(config: VipConfig): Promise<string | null> {
    for (const { name, instances } of leaseUnitsOf(config)) {
      const ips = instances.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
      for (const lock of [fenceTable(instances[0]!.name), ...ips]) {
        const owner = await this.take(lock);
        if (owner === null) continue;
        return `${name} is run by ${owner} on this machine; ${STOP_IT}`;
      }
    }
    const owner = config.virtualServers.length === 0 ? null : await this.take(SERVERS_TABLE);
    return owner === null
      ? null
      : `virtual servers are run by ${owner} on this machine; ${STOP_IT}, or write them all into ` +
          'one configuration';
  }

  async take(name: string): Promise<string | null> {
    if (this.#held.has(name)) return null;
    const socket = `\0okapi-vip/${name}`;
    const server = createServer((other) => other.end(`process ${process.pid}`));
    server.listen(socket);
    try {
      await once(server, 'listening');
    } catch {
      return text(connect(socket)).catch(() => 'another process');
    }
    server.unref();
    this.#held.set(name, server);
    return null;
  }

  /** Resolves with whether it is certain that no other process runs an instance on this machine. */
  async isAlone(): Promise<boolean> {
    const names = await this.list();
    return names?.every((name) => name === SERVERS_TABLE || this.#held.has(name)) ?? false;
  }

  /** Resolves with the locks of all processes on this machine; with null if they are unknown. */
  async list(): Promise<readonly string[] | null> {
    const sockets = await readFile('/proc/net/unix', 'utf8').catch(() => null);
    if (sockets === null) return null;
    // The kernel shows each zero byte of a name as `@`.
    return [...sockets.matchAll(/ @okapi-vip\/(.*?)@*$/gm)].map(([, name = '']) => name);
  }

  release(name: string): void {
    this.#held.get(name)?.close();
    this.#held.delete(name);
  }
}
