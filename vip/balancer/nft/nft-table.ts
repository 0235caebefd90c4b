import type { VirtualServer } from '../../config/model.ts';
import { type CommandShell, runLine } from '../../kernel/command-shell.ts';
import { IN_ORDER, type KernelTable, type SyncResult } from '../kernel-table.ts';
import { type Service, serverName } from '../service.ts';
import type { Tool } from '../tool.ts';
import { nftDifferences } from './nft-differences.ts';
import { type NftRules, nftRules } from './nft-rules.ts';

export type NftPorts = {
  /** `nft -i -t`, which lists sets without their elements. */
  readonly nft: CommandShell;
  /** Returns the addresses of this machine. */
  readonly localAddresses: () => readonly string[];
  /** Changes what the kernel knows of connections. */
  readonly conntrack: Tool;
};

/** Number of clients or connections that a set remembers. Later ones are not remembered. */
const SET_SIZE = 1_048_576;

/** A rule that no table needs, so that the chain is written again. */
const UNKNOWN = '';

/** Name of the tables, and of the lock of the process that writes them. */
export const SERVERS_TABLE = 'okapi-servers';

const WITHOUT_CONNTRACK =
  'a client that always sends from the same port stays on a server that has failed; ' +
  'apt install conntrack';

/** Rules of a table that does not exist. */
const NOTHING: NftRules = { sets: new Map(), chains: new Map() };

/** nftables, for kernels without IPVS. */
export class NftTable implements KernelTable {
  readonly #ports: NftPorts;
  readonly #facts: { readonly why: string; readonly hasConntrack: boolean };
  /**
   * What the table of a family had to be last, and what nft has listed then; null if it was changed
   * at once.
   */
  readonly #known = new Map<4 | 6, { readonly rules: NftRules; readonly listing: string | null }>();
  /** The services of the last call. */
  #services: readonly Service[] = [];
  /** Families that can have a table: an agent that was killed may have left one. */
  readonly #used = new Set<4 | 6>([4, 6]);

  /**
   * @param facts.why reason for which IPVS is not used
   * @param facts.hasConntrack whether `conntrack` is installed
   */
  constructor(ports: NftPorts, facts: { readonly why: string; readonly hasConntrack: boolean }) {
    this.#ports = ports;
    this.#facts = facts;
  }

  differences(servers: readonly VirtualServer[]): readonly string[] {
    if (servers.length === 0) return [];
    return [
      `virtual servers: nftables divides the connections, because ${this.#facts.why}`,
      ...servers.flatMap((server) => {
        const name = serverName(server, server);
        const hasUdp = server.protocol === 'UDP' || server.fwmark !== undefined;
        const isStale = hasUdp && server.forwarding === 'NAT' && !this.#facts.hasConntrack;
        const texts = nftDifferences(server).map(({ text }) => text);
        return [...texts, ...(isStale ? [WITHOUT_CONNTRACK] : [])].map((it) => `${name}: ${it}`);
      }),
    ];
  }

  async sync(services: readonly Service[]): Promise<SyncResult> {
    const results: SyncResult[] = [];
    for (const family of [4, 6] as const) {
      const some = services.filter(({ ip }) => ip.includes(':') === (family === 6));
      if (some.length > 0 || this.#used.has(family)) results.push(await this.#sync(family, some));
    }
    const before = this.#services;
    this.#services = services;
    if (this.#facts.hasConntrack) {
      for (const args of staleFlows(before, services)) await this.#ports.conntrack(args);
    }
    return {
      problem: results.find(({ problem }) => problem !== null)?.problem ?? null,
      isRepaired: results.some(({ isRepaired }) => isRepaired),
    };
  }

  async clear(): Promise<void> {
    await this.sync([]);
  }

  async #sync(family: 4 | 6, services: readonly Service[]): Promise<SyncResult> {
    const ip = family === 4 ? 'ip' : 'ip6';
    const table = `${ip} ${SERVERS_TABLE}`;
    if (services.length === 0) {
      this.#known.delete(family);
      this.#used.delete(family);
      await this.#run(`delete table ${table}`);
      return IN_ORDER;
    }
    const local = new Set(this.#ports.localAddresses());
    const rules = nftRules(services, {
      ip,
      isLocal: (it) => it.startsWith('127.') || local.has(it),
    });
    const known = this.#known.get(family);
    const found = await this.#list(table);
    const isIntact = known !== undefined && known.listing === found;
    const update = nftUpdate(table, isIntact ? known.rules : foundRules(found), rules);
    if (update === null) return IN_ORDER;
    this.#known.delete(family);
    this.#used.add(family);
    // A table of another release can conflict with the new rules.
    const anew = `add table ${table}; delete table ${table}; ${nftUpdate(table, NOTHING, rules)}`;
    const error = (await this.#run(update)) === null ? null : await this.#run(anew);
    if (error !== null) return { problem: `nft has failed: ${error}`, isRepaired: false };
    const listing = await this.#list(table);
    this.#known.set(family, { rules, listing: hasRules(listing, rules) ? listing : null });
    return { problem: null, isRepaired: known !== undefined && !isIntact };
  }

  /** Returns what nft prints about a table; '' if it does not exist. */
  async #list(table: string): Promise<string> {
    const reply = await runLine(this.#ports.nft, `list table ${table}`);
    return reply === null || errorIn(reply) !== null ? '' : reply;
  }

  /** Executes a line. Resolves with the error; null if there is none. */
  async #run(line: string): Promise<string | null> {
    const reply = await runLine(this.#ports.nft, line);
    return reply === null ? 'it is not installed, or has ended' : errorIn(reply);
  }
}

function errorIn(reply: string): string | null {
  return /Error: (.*)/.exec(reply)?.[1] ?? null;
}

/** Returns the parts of a table by what nft lists of it, without the content of the rules. */
function foundRules(listing: string): NftRules {
  const names = (kind: 'chain' | 'set'): readonly string[] =>
    [...listing.matchAll(new RegExp(`^\\t${kind} (\\S+) \\{`, 'gm'))].map(([, name = '']) => name);
  return {
    sets: new Map(names('set').map((name) => [name, UNKNOWN])),
    chains: new Map(names('chain').map((name) => [name, { hook: null, rules: [UNKNOWN] }])),
  };
}

/**
 * Returns the line for `nft` that replaces the rules of a table, in one transaction; null if they
 * are the same. Sets that stay keep their elements.
 *
 * @param table with its family, as in `ip okapi-servers`
 */
function nftUpdate(table: string, before: NftRules, { sets, chains }: NftRules): string | null {
  const isSame = (name: string): boolean => {
    const [known, wanted] = [before.chains.get(name)?.rules, chains.get(name)?.rules];
    return known?.join('\n') === wanted?.join('\n');
  };
  const stale = [...before.chains.keys()].filter((name) => !isSame(name));
  const gone = (known: ReadonlyMap<string, unknown>, wanted: ReadonlyMap<string, unknown>) =>
    [...known.keys()].filter((name) => !wanted.has(name));
  const added = [...chains].filter(([name]) => !before.chains.has(name));
  const changes = [
    // Nothing refers to a chain or a set any more when it is deleted.
    ...stale.map((name) => `flush chain ${table} ${name}`),
    ...gone(before.chains, chains).map((name) => `delete chain ${table} ${name}`),
    ...gone(before.sets, sets).map((name) => `delete set ${table} ${name}`),
    ...[...sets]
      .filter(([name]) => !before.sets.has(name))
      .map(([name, type]) => {
        const options = `type ${type}; size ${SET_SIZE}; flags dynamic,timeout;`;
        return `add set ${table} ${name} { ${options} }`;
      }),
    ...added.map(([name, { hook }]) => {
      return `add chain ${table} ${name}${hook === null ? '' : ` { ${hook} }`}`;
    }),
    ...[...chains]
      .filter(([name]) => !isSame(name))
      .flatMap(([name, { rules }]) => rules.map((rule) => `add rule ${table} ${name} ${rule}`)),
  ];
  return changes.length === 0 ? null : [`add table ${table}`, ...changes].join('; ');
}

/** Returns whether a table has all of these rules, by what nft lists of it. */
function hasRules(listing: string, { chains }: NftRules): boolean {
  const found = new Map(
    [...listing.matchAll(/^\tchain (\S+) \{\n(.*?)^\t\}$/gms)].map(([, name = '', body = '']) => {
      return [name, body.split('\n').length - 1];
    }),
  );
  return [...chains].every(([name, { hook, rules }]) => {
    return (found.get(name) ?? -1) >= rules.length + (hook === null ? 0 : 1);
  });
}

/**
 * Returns the arguments with which `conntrack` forgets the clients of UDP servers that are gone.
 * The kernel keeps a client on its server as long as it sends from the same port, as name servers
 * and syslog do. A connection over TCP ends by itself, or continues with a server that was only
 * slow.
 */
function staleFlows(
  before: readonly Service[],
  now: readonly Service[],
): readonly (readonly string[])[] {
  const left = new Set(now.flatMap((service) => flowsOf(service)));
  return before
    .flatMap((service) => flowsOf(service))
    .filter((flow) => !left.has(flow))
    .map((flow) => flow.split(' '));
}

function flowsOf({ ip, port, protocol, fwmark, forwarding, pool }: Service): readonly string[] {
  if ((protocol !== 'UDP' && fwmark === undefined) || forwarding !== 'NAT') return [];
  const ofPort = port === 0 ? '' : ` --orig-port-dst ${port}`;
  const family = ip.includes(':') ? 'ipv6' : 'ipv4';
  const target = fwmark === undefined ? `--orig-dst ${ip}${ofPort}` : '--dst-nat';
  return pool.map((server) => `-D -f ${family} -p udp ${target} --reply-src ${server.ip}`);
}
