import type { Tool } from '../../kernel/command-shell.ts';
import type { Service } from '../service.ts';

/**
 * Makes the kernel forget the clients of UDP servers that are gone. It keeps a client on its server
 * as long as that sends from the same port, as name servers and syslog do. A connection over TCP
 * ends by itself, or continues with a server that was only slow.
 */
export class StaleFlows {
  readonly #conntrack: Tool;
  /** Arguments of `conntrack` for each server that is in use. */
  #used: ReadonlySet<string> = new Set();
  readonly #stale = new Set<string>();
  #work: Promise<void> | null = null;

  constructor(conntrack: Tool) {
    this.#conntrack = conntrack;
  }

  /**
   * Forgets the flows of the servers that these services no longer have. The kernel walks all its
   * connections for each server, so the next change of the table should not wait for the result.
   */
  update(services: readonly Service[]): Promise<void> | null {
    const before = this.#used;
    this.#used = new Set(services.flatMap(flowsOf));
    for (const line of before) this.#stale.add(line);
    for (const line of this.#used) this.#stale.delete(line);
    if (this.#stale.size > 0) this.#work ??= this.#forget();
    return this.#work;
  }

  async #forget(): Promise<void> {
    while (this.#stale.size > 0) {
      const lines = [...this.#stale];
      this.#stale.clear();
      const result = await this.#conntrack(['--load-file', '-'], `${lines.join('\n')}\n`);
      // Before 1.4.7, conntrack reads no file.
      if (result?.status !== 0) for (const line of lines) await this.#conntrack(line.split(' '));
    }
    this.#work = null;
  }
}

function flowsOf({ ip, port, protocol, fwmark, forwarding, pool }: Service): readonly string[] {
  if ((protocol !== 'UDP' && fwmark === undefined) || forwarding !== 'NAT') return [];
  const ofPort = port === 0 ? '' : ` --orig-port-dst ${port}`;
  const family = ip.includes(':') ? 'ipv6' : 'ipv4';
  const target = fwmark === undefined ? `--orig-dst ${ip}${ofPort}` : '--dst-nat';
  return pool.map((server) => `-D -f ${family} -p udp ${target} --reply-src ${server.ip}`);
}
