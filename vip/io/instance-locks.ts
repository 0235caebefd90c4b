import { listAbstractLocks } from '../../lib/io/lock/abstract-lock.ts';
import type { OwnLock } from '../../lib/io/lock/lock-socket.ts';
import { holderText, takeLock } from '../../lib/io/lock/process-lock.ts';
import { SERVERS_TABLE } from '../balancer/nft/nft-table.ts';
import { ipsOf, type VipConfig } from '../config/model.ts';
import { fenceTable, instanceTable } from '../kernel/fence-commands.ts';
import type { TableLocks } from '../kernel/left-fences.ts';
import { leaseUnitsOf } from '../lease-unit.ts';

const PREFIX = 'okapi-vip/';
const STOP_IT = 'stop it first, for example with systemctl stop okapi-vip';

/**
 * Locks of this machine that end with the process, whatever ends it. Each is a socket in the
 * abstract namespace of Linux, which belongs to the network namespace, as addresses do.
 */
export class InstanceLocks implements TableLocks {
  readonly #held = new Map<string, OwnLock>();

  /**
   * Takes the locks of all instances and addresses, and keeps them until the process ends. Resolves
   * with the reason if another process has one; otherwise with null.
   */
  async takeAll(config: VipConfig): Promise<string | null> {
    for (const [at, { name, instances }] of leaseUnitsOf(config).entries()) {
      const first = instances[0]!.name;
      const ips = ipsOf(instances);
      for (const lock of [instanceTable(first), ...ips, ...(at === 0 ? [fenceTable(first)] : [])]) {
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
    const options = { subject: name, answer: `process ${process.pid}` };
    const lock = await takeLock(PREFIX + name, options).catch((error: Error) => error);
    // A lock that cannot be checked counts as held. A failed reload must not end the agent.
    if (lock instanceof Error) return `an unknown process (${lock.message})`;
    if (lock.kind === 'holder') return holderText(lock);
    this.#held.set(name, lock);
    return null;
  }

  /** Resolves with whether it is certain that no other process runs an instance on this machine. */
  async isAlone(): Promise<boolean> {
    const names = await this.list();
    return names?.every((name) => name === SERVERS_TABLE || this.#held.has(name)) ?? false;
  }

  /** Resolves with the locks of all processes on this machine; with null if they are unknown. */
  async list(): Promise<readonly string[] | null> {
    const names = await listAbstractLocks(PREFIX).catch(() => null);
    return names?.map((name) => name.slice(PREFIX.length)) ?? null;
  }

  release(name: string): void {
    this.#held.get(name)?.release();
    this.#held.delete(name);
  }
}
