import type { VirtualServer } from '../../config/model.ts';
import { type CommandShell, errorIn, runLine, type Tool } from '../../kernel/command-shell.ts';
import type { LeftFencePorts } from '../../kernel/left-fences.ts';
import { IN_ORDER, type KernelTable, type SyncResult } from '../kernel-table.ts';
import { type Service, serverName } from '../service.ts';
import { nftDifferences } from './nft-differences.ts';
import {
  type NftRules,
  type NftService,
  nftRules,
  nftService,
  REFUSE,
  TRACK_TCP,
} from './nft-rules.ts';
import { ServerTags } from './server-tags.ts';
import { StaleFlows } from './stale-flows.ts';

export type NftPorts = {
  /** `nft -i -t`, which lists sets without their elements. */
  readonly nft: CommandShell;
  /** Returns the addresses of this machine. */
  readonly localAddresses: () => readonly string[];
  /** Changes what the kernel knows of connections. */
  readonly conntrack: Tool;
};

/** Number of clients or connections that a table remembers. Later ones are not remembered. */
const SET_SIZE = 16_777_216;

/**
 * Largest table of which an inspection lists all rules. The kernel's time for a listing grows with
 * the square, and nft begins it again after each transaction of a fence, so that a long one would
 * never end.
 */
const MAX_LISTED_RULES = 500;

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
  readonly #facts: { readonly why: string; readonly hasConntrack: boolean };
  readonly #families: readonly FamilyTable[];
  readonly #flows: StaleFlows | null;

  /**
   * @param facts.why reason for which IPVS is not used
   * @param facts.hasConntrack whether `conntrack` is installed
   */
  constructor(ports: NftPorts, facts: { readonly why: string; readonly hasConntrack: boolean }) {
    this.#facts = facts;
    this.#families = [new FamilyTable('ip', ports), new FamilyTable('ip6', ports)];
    this.#flows = facts.hasConntrack ? new StaleFlows(ports.conntrack) : null;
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
    for (const family of this.#families) results.push(await family.sync(services));
    void this.#flows?.update(services);
    return {
      problem: results.find(({ problem }) => problem !== null)?.problem ?? null,
      isRepaired: results.some(({ isRepaired }) => isRepaired),
    };
  }

  async clear(): Promise<void> {
    await this.sync([]);
    await this.#flows?.update([]);
  }
}

/** The table of one address family. */
class FamilyTable {
  readonly #ip: 'ip' | 'ip6';
  readonly #name: string;
  readonly #ports: NftPorts;
  readonly #tags = new ServerTags();
  /** Rules of each service, with those of its servers that were addresses of this machine. */
  #built = new Map<Service, { readonly own: string; readonly built: NftService }>();
  /** What was last written, and what nft has listed then; null if it was changed at once. */
  #known: { readonly rules: NftRules; readonly listing: string | null } | null = null;
  /** Whether the table can exist: an agent that was killed may have left one. */
  #isUsed = true;
  #isFirst = true;

  constructor(ip: 'ip' | 'ip6', ports: NftPorts) {
    this.#ip = ip;
    this.#name = `${ip} ${SERVERS_TABLE}`;
    this.#ports = ports;
  }

  async sync(all: readonly Service[]): Promise<SyncResult> {
    const services = all.filter(({ ip }) => ip.includes(':') === (this.#ip === 'ip6'));
    const table = this.#name;
    if (services.length === 0) {
      if (this.#isUsed) await this.#run(`delete table ${table}`);
      this.#isUsed = false;
      this.#known = null;
      this.#build([]);
      return IN_ORDER;
    }
    const known = this.#known;
    const isIntact = known !== null && known.listing === (await this.#list(known.rules));
    const before = isIntact ? known.rules : await this.#findChains();
    if (this.#isFirst) this.#tags.adopt(before.chains.keys());
    this.#isFirst = false;
    const rules = this.#build(services);
    const update = nftUpdate(table, before, rules);
    if (update === null) return IN_ORDER;
    this.#known = null;
    this.#isUsed = true;
    // A table of another release has other sets, and any table can conflict with the new rules.
    const isUpdated = before.chains.has(TRACK_TCP) && (await this.#run(update)) === null;
    const anew = (): string =>
      `add table ${table}; delete table ${table}; ${nftUpdate(table, NOTHING, rules)}`;
    const error = isUpdated ? null : await this.#run(anew());
    if (error !== null) return { problem: `nft has failed: ${error}`, isRepaired: false };
    const listing = await this.#list(rules);
    this.#known = { rules, listing: hasRules(listing, rules) ? listing : null };
    return { problem: null, isRepaired: known !== null && !isIntact };
  }

  #build(services: readonly Service[]): NftRules {
    const local = new Set(this.#ports.localAddresses());
    const isLocal = (ip: string): boolean => ip.startsWith('127.') || local.has(ip);
    const context = { ip: this.#ip, isLocal, tagOf: (chain: string) => this.#tags.tagOf(chain) };
    const entries = services.map((service) => {
      const own = service.pool.flatMap(({ ip }) => (isLocal(ip) ? ip : [])).join();
      const last = this.#built.get(service);
      const built = last?.own === own ? last.built : nftService(service, context);
      return { service, own, built };
    });
    // Only the services of the last call are remembered, because others have retired tags.
    this.#built = new Map(entries.map((entry) => [entry.service, entry]));
    const rules = nftRules(entries, this.#ip);
    this.#tags.keepOnly(rules.chains);
    return rules;
  }

  /**
   * Returns what nft prints about the table with these rules; '' if it does not exist. Of a large
   * table it is one chain, which shows whether the table was deleted or flushed.
   */
  async #list(rules: NftRules): Promise<string> {
    const what = isLarge(rules) ? `chain ${this.#name} ${REFUSE}` : `table ${this.#name}`;
    const reply = await runLine(this.#ports.nft, `list ${what}`);
    return reply === null || errorIn(reply) !== null ? '' : reply;
  }

  /** Returns the chains that the table has, without the content of their rules. */
  async #findChains(): Promise<NftRules> {
    const tables = ((await runLine(this.#ports.nft, `list chains ${this.#ip}`)) ?? '').split(
      /^table /m,
    );
    const own = tables.find((it) => it.startsWith(`${this.#name} {`)) ?? '';
    const names = [...own.matchAll(/^\tchain (\S+) \{/gm)].map(([, name = '']) => name);
    return {
      ...NOTHING,
      chains: new Map(names.map((it) => [it, { hook: null, rules: [UNKNOWN] }])),
    };
  }

  /** Executes a line. Resolves with the error; null if there is none. */
  async #run(line: string): Promise<string | null> {
    const reply = await runLine(this.#ports.nft, line);
    return reply === null ? 'it is not installed, or has ended' : errorIn(reply);
  }
}

/**
 * Removes the tables that an agent which was killed has left, if no other process uses them. Needed
 * when the configuration has no virtual servers any more. Resolves with their names.
 */
export async function removeLeftServers({
  nft,
  locks,
}: Pick<LeftFencePorts, 'nft' | 'locks'>): Promise<readonly string[]> {
  const tables = (await runLine(nft, 'list tables')) ?? '';
  const left = [...tables.matchAll(/^table (\S+ \S+)$/gm)]
    .map(([, table = '']) => table)
    .filter((table) => table.endsWith(` ${SERVERS_TABLE}`));
  if (left.length === 0 || (await locks.take(SERVERS_TABLE)) !== null) return [];
  await runLine(nft, left.map((table) => `delete table ${table}`).join('; '));
  locks.release(SERVERS_TABLE);
  return left;
}

function isLarge({ chains }: NftRules): boolean {
  return [...chains.values()].reduce((sum, { rules }) => sum + rules.length, 0) > MAX_LISTED_RULES;
}

/**
 * Returns the line for `nft` that replaces the rules of a table, in one transaction; null if they
 * are the same. The sets keep their elements.
 *
 * @param table with its family, as in `ip okapi-servers`
 */
function nftUpdate(table: string, before: NftRules, { sets, chains }: NftRules): string | null {
  const isSame = (name: string): boolean => {
    const [known, wanted] = [before.chains.get(name)?.rules, chains.get(name)?.rules];
    return known === wanted || known?.join('\n') === wanted?.join('\n');
  };
  const stale = [...before.chains.keys()].filter((name) => !isSame(name));
  const gone = stale.filter((name) => !chains.has(name));
  const added = [...chains].filter(([name]) => !before.chains.has(name));
  const changes = [
    // Nothing refers to a chain any more when it is deleted.
    ...stale.map((name) => `flush chain ${table} ${name}`),
    ...gone.map((name) => `delete chain ${table} ${name}`),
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

/** Returns whether a listing has all the rules that it should show. */
function hasRules(listing: string, table: NftRules): boolean {
  const found = new Map(
    [...listing.matchAll(/^\tchain (\S+) \{\n(.*?)^\t\}$/gms)].map(([, name = '', body = '']) => {
      return [name, body.split('\n').length - 1];
    }),
  );
  return (isLarge(table) ? [REFUSE] : [...table.chains.keys()]).every((name) => {
    const { hook, rules } = table.chains.get(name)!;
    return (found.get(name) ?? -1) >= rules.length + (hook === null ? 0 : 1);
  });
}
