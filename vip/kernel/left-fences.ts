import { parseIp } from '../config/ip-address.ts';
import type { LeaseUnit } from '../lease-unit.ts';
import { hasAddress, ipError } from './address-commands.ts';
import { type CommandShell, runLine } from './command-shell.ts';
import { fenceTable } from './fence-commands.ts';
import { refusalIn } from './fence-refusal.ts';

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

/** The tables of one instance in the kernel. */
export type FoundFence = { readonly name: string; readonly families: readonly string[] };

/**
 * Removes the fences of instances that no process runs, which a killed agent or a restored ruleset
 * has left: otherwise their addresses stay silent on this machine. Resolves with the names of the
 * removed tables.
 *
 * @param units returns what this process runs at the moment
 * @param which all such fences, or those that silence an address of `units`
 */
export async function removeLeftFences(
  units: () => readonly LeaseUnit[],
  which: 'all' | 'conflicting',
  { nft, lister = nft, ip, locks }: LeftFencePorts,
): Promise<readonly string[]> {
  const isOwn = ({ name }: FoundFence): boolean =>
    units().some(({ instances }) => fenceTable(instances[0]!.name) === name);
  const removed: string[] = [];
  for (const fence of await findFences(lister)) {
    if (isOwn(fence)) continue;
    const addresses = await fencedAddresses(fence, nft);
    if (addresses === null) continue;
    const own = units().flatMap(({ nodes }) => nodes);
    if (which === 'conflicting' && !addresses.some((address) => own.includes(address))) continue;
    if ((await locks.take(fence.name)) !== null) continue;
    // Without the tables, an address that is still there would answer. While units run, their own
    // fences cover their addresses.
    let isGone = true;
    for (const address of addresses.filter((it) => which === 'all' || !own.includes(it))) {
      isGone &&= (await removeLeasedAddress(address, ip)).isGone;
    }
    // A reload has added the instance in the meantime.
    if (isOwn(fence)) continue;
    if (isGone && (await removeFence(fence, nft))) removed.push(fence.name);
    locks.release(fence.name);
  }
  return removed;
}

/** Resolves with the fences in the kernel; with none if `nft` fails. */
export async function findFences(nft: CommandShell): Promise<readonly FoundFence[]> {
  const tables = [...((await runLine(nft, 'list tables')) ?? '').matchAll(TABLE)];
  return [...new Set(tables.map(([, , name]) => name!))].map((name) => {
    return { name, families: tables.filter((it) => it[2] === name).map(([, family]) => family!) };
  });
}

const TABLE = /^table (\w+) (okapi-vip-\S+)$/gm;

/** Resolves with the addresses that a fence silences; with null if `nft` fails. */
export async function fencedAddresses(
  { name, families }: FoundFence,
  nft: CommandShell,
): Promise<readonly string[] | null> {
  const tables = await Promise.all(families.map((it) => runLine(nft, `list table ${it} ${name}`)));
  if (tables.some((it) => refusalIn(it) !== null)) return null;
  const rules = tables.flatMap((it) => it?.split('\n') ?? []).filter((it) => it.includes('@open'));
  const words = rules.flatMap((rule) => rule.split(/[\s,]+/));
  return [...new Set(words.flatMap((word) => parseIp(word)?.text ?? []))];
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
 * Removes an address wherever it has a limited lifetime, as an agent sets it. A permanent one
 * belongs to another program, such as the address on `lo` of a real server.
 */
export async function removeLeasedAddress(
  address: string,
  ip: CommandShell,
): Promise<{
  /** Each as in `10.0.0.1/24 dev eth0`. */
  readonly removed: readonly string[];
  /** Whether no interface has the address with a limited lifetime any more. */
  readonly isGone: boolean;
  /** Whether an interface has the address permanently. */
  readonly isPermanent: boolean;
}> {
  const list = `address show to ${address}`;
  const removed = leasedIn((await runLine(ip, list)) ?? '');
  for (const leased of removed) await runLine(ip, `address del ${leased}`);
  const rest = await runLine(ip, list);
  const isGone = rest !== null && ipError(rest) === null && leasedIn(rest).length === 0;
  return { removed: isGone ? removed : [], isGone, isPermanent: isGone && hasAddress(rest) };
}

function leasedIn(listed: string): readonly string[] {
  const lines = listed.matchAll(/^\d+: (\S+) +inet6? (\S+(?: peer \S+)?) .*valid_lft \d+sec/gm);
  return [...lines].map(([, device, address]) => `${address} dev ${device}`);
}
