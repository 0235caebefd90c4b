import type { LeaseUnit } from '../lease-unit.ts';
import { addressCommands } from './address-commands.ts';
import { AddressList, type ListedAddress } from './address-list.ts';
import { type CommandShell, runLine } from './command-shell.ts';
import { fenceKey, instanceTable } from './fence-commands.ts';
import { refusalIn } from './fence-refusal.ts';
import { fencedIn, parseTableListing } from './table-listing.ts';

/** Locks of the tables, which processes have as long as they run an instance. */
export interface TableLocks {
  /** Takes a lock. Resolves with the process that has it, as in `process 4711`; otherwise null. */
  take(table: string): Promise<string | null>;
  release(table: string): void;
}

export type LeftFencePorts = {
  readonly nft: CommandShell;
  /**
   * Executes `list tables`, which reads the sets of all programs and can take seconds. Needed if
   * `nft` also renews a fence; that is the default.
   */
  readonly lister?: CommandShell;
  readonly ip: CommandShell;
  readonly locks: TableLocks;
};

/** The tables of one agent in the kernel; up to release 0.5.0, of one instance. */
export type FoundFence = { readonly name: string; readonly families: readonly string[] };

/** What this process runs at the moment. */
export type OwnFence = {
  /** Name of its tables; null if it has none. */
  readonly table: string | null;
  readonly units: readonly LeaseUnit[];
};

/**
 * Removes the fences that no process runs, which a killed agent or a restored ruleset has left:
 * otherwise their addresses stay silent on this machine. Their addresses go first, unless this
 * process runs them.
 *
 * @param when `at the start`, a fence with an address of this process is a predecessor, which the
 *   own fence replaces; `running`, only such fences are removed
 */
export async function removeLeftFences(
  own: () => OwnFence,
  when: 'at the start' | 'running',
  { nft, lister = nft, ip, locks }: LeftFencePorts,
): Promise<Record<'removed' | 'predecessors', readonly FoundFence[]>> {
  const result = { removed: [] as FoundFence[], predecessors: [] as FoundFence[] };
  const instancesOf = () => own().units.flatMap(({ instances }) => instances);
  for (const fence of await findFences(lister)) {
    const isOwn = fence.name === own().table;
    if (isOwn && when === 'running') continue;
    const fenced = await fencedAddresses(fence, nft);
    if (fenced === null) continue;
    const addresses = own().table === null ? [] : instancesOf().flatMap((it) => it.addresses);
    const keys = new Set(addresses.map(fenceKey));
    const isShared = fenced.some((key) => keys.has(key));
    if (when === 'running' && !isShared) continue;
    if ((await locks.take(fence.name)) !== null) continue;
    // An address that is still there keeps these tables, or passes into the own ones.
    const kept = new Set(addresses.map((it) => addressCommands(it).remove));
    const left = new Set(fenced);
    const isLeft = (it: ListedAddress): boolean =>
      left.has(fenceKey(it)) && !kept.has(`address del ${it.place}`);
    const isGone = left.size === 0 || (await removeLeasedAddresses(isLeft, ip)) !== null;
    if (isOwn) continue;
    if (isShared && when === 'at the start') result.predecessors.push(fence);
    else if (isGone && (await removeFence(fence, nft))) result.removed.push(fence);
    if (!instancesOf().some(({ name }) => instanceTable(name) === fence.name))
      locks.release(fence.name);
  }
  return result;
}

/** Resolves with the fences in the kernel; with none if `nft` fails. */
export async function findFences(nft: CommandShell): Promise<readonly FoundFence[]> {
  const tables = [...((await runLine(nft, 'list tables')) ?? '').matchAll(TABLE)];
  return [...new Set(tables.map(([, , name]) => name!))].map((name) => {
    return { name, families: tables.filter((it) => it[2] === name).map(([, family]) => family!) };
  });
}

const TABLE = /^table (\w+) (okapi-vip-\S+)$/gm;

/** Resolves with the addresses that a fence silences, see `fenceKey`; with null if `nft` fails. */
export async function fencedAddresses(
  { name, families }: FoundFence,
  nft: CommandShell,
): Promise<readonly string[] | null> {
  if (!families.includes('inet')) return [];
  const reply = await runLine(nft, `list table inet ${name}`);
  if (reply === null || refusalIn(reply) !== null) return null;
  return [...fencedIn(parseTableListing(reply)).keys()];
}

/** Deletes the tables of a fence in one transaction. Resolves with whether that has succeeded. */
export async function removeFence(
  { name, families }: FoundFence,
  nft: CommandShell,
): Promise<boolean> {
  const line = families.map((family) => `delete table ${family} ${name}`).join('; ');
  return refusalIn(await runLine(nft, line)) === null;
}

/**
 * Removes the chosen addresses if they have a limited lifetime, as an agent sets it. A permanent
 * one belongs to another program, such as the address on `lo` of a real server. Resolves with null
 * if that has failed.
 */
export async function removeLeasedAddresses(
  isChosen: (address: ListedAddress) => boolean,
  ip: CommandShell,
): Promise<Record<'removed' | 'permanent', readonly ListedAddress[]> | null> {
  const list = new AddressList(ip);
  const removed = (await list.read())?.all.filter((it) => it.isLeased && isChosen(it)) ?? [];
  await Promise.all(removed.map(({ place }) => runLine(ip, `address del ${place}`)));
  const rest = (await list.read())?.all.filter(isChosen);
  return rest === undefined || rest.some((it) => it.isLeased) ? null : { removed, permanent: rest };
}
