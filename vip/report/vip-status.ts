import { ErrorCode, isZkError, type OkapiClient } from '../../client/index.ts';
import { decodeHeartbeat, NO_HEARTBEAT } from '../lease/heartbeat-node.ts';
import { leasePath, sitePath } from '../lease/lease-paths.ts';
import { decodeRecord, isRetired, type LeaseRecord } from '../lease/lease-record.ts';
import {
  decodeReport,
  type MachineReport,
  REPORT_INTERVAL_MS,
  reportsPath,
} from './machine-report.ts';

/** Addresses that move together, with the reports of all machines. */
export type VipStatus = {
  /** Name of the instance or the group; null if no machine has reported. */
  readonly name: string | null;
  readonly addresses: readonly string[];
  /** Null if the addresses have no holder. */
  readonly holder: string | null;
  /** Name of the last holder; '' if there was none. */
  readonly lastHolder: string;
  readonly epoch: number;
  /** Time in ms since 1970 since which the holder has them; null without a holder. */
  readonly sinceMs: number | null;
  /** Time at which the lease ends unless it is renewed; null without a holder. */
  readonly untilMs: number | null;
  readonly machines: readonly MachineStatus[];
};

export type MachineStatus = MachineReport & {
  /** Time of the report in ms since 1970. */
  readonly reportedMs: number;
  /** Whether the machine reports no more: it is down, or cannot reach the ensemble. */
  readonly isSilent: boolean;
};

/** What is read from the ensemble. */
export type StatusClient = Pick<OkapiClient, 'getChildren' | 'getData'>;

/** Returns the state of all addresses of a site, ordered by their first address. */
export async function readVipStatus(
  client: StatusClient,
  { site, nowMs }: { readonly site: string; readonly nowMs: number },
): Promise<readonly VipStatus[]> {
  const machines = await readMachines(client, site, nowMs);
  const children = await childrenOf(client, sitePath(site));
  const names = children.filter((name) => !RESERVED.has(name)).sort();
  const nodes = await readNodes(
    client,
    names.map((name) => leasePath(site, name)),
  );
  const byAddress = new Map<string, MachineStatus[]>();
  for (const machine of machines) {
    for (const it of machine.addresses) byAddress.set(it, [...(byAddress.get(it) ?? []), machine]);
  }
  const left = new Set(names);
  const beats = new Map<string, Node | null>();
  const all: VipStatus[] = [];
  for (const [at, name] of names.entries()) {
    if (!left.has(name)) continue;
    const concerned = byAddress.get(name) ?? [];
    const running = concerned.filter(({ isSilent }) => !isSilent);
    const first = mostAddresses(running) ?? mostAddresses(concerned);
    const addresses = first?.addresses ?? [name];
    for (const address of addresses) left.delete(address);
    const node = nodes[at] ?? null;
    if (node === null) continue;
    const record = decodeRecord(node.data, 0);
    // An empty node and a retired one are no leases, see `NamedLease`.
    if (node.data.length === 0 && concerned.length === 0) continue;
    if (isRetired(record) && running.length === 0) continue;
    const { heartbeat } = record;
    if (heartbeat !== undefined && !beats.has(heartbeat.path)) {
      beats.set(heartbeat.path, await readNode(client, heartbeat.path));
    }
    all.push({
      name: first?.unit ?? null,
      addresses,
      ...leaseStatus(record, node.changedMs, beats.get(heartbeat?.path ?? '') ?? null),
      machines: concerned.map((it) =>
        isRetired(record)
          ? { ...it, problems: [RETIRED, ...it.problems] }
          : withMissing(it, addresses),
      ),
    });
  }
  return all;
}

function mostAddresses(machines: readonly MachineStatus[]): MachineStatus | undefined {
  const most = Math.max(...machines.map(({ addresses }) => addresses.length));
  return machines.find(({ addresses }) => addresses.length === most);
}

/** Names addresses that other machines have and this machine cannot take over. */
function withMissing(machine: MachineStatus, all: readonly string[]): MachineStatus {
  const missing = all.filter((address) => !machine.addresses.includes(address));
  if (missing.length === 0) return machine;
  const problem = `its configuration lacks ${missing.join(', ')}, which another machine has`;
  return { ...machine, problems: [problem, ...machine.problems] };
}

/** Time after which the report of a machine that was removed is not shown any more. */
const FORGOTTEN_MS = 7 * 86_400_000;

const RETIRED =
  'cannot take over: several virtual_router_id use this name, each with its own lease; ' +
  'upgrade Okapi there, and check that the instance has a virtual_router_id';

/** Nodes beside those of addresses. */
const RESERVED: ReadonlySet<string> = new Set(['machines', 'requests']);

async function readMachines(
  client: StatusClient,
  site: string,
  nowMs: number,
): Promise<readonly MachineStatus[]> {
  const parent = reportsPath(site);
  const paths = (await childrenOf(client, parent)).sort().map((name) => `${parent}/${name}`);
  const found = (await readNodes(client, paths)).flatMap((node) => {
    const report = node === null ? null : decodeReport(node.data);
    return node === null || report === null ? [] : { report, changedMs: node.changedMs };
  });
  const aliveMs = new Map<string | undefined, number>();
  for (const { report, changedMs } of found) {
    if (report.run) aliveMs.set(report.run, Math.max(changedMs, aliveMs.get(report.run) ?? 0));
  }
  return found.flatMap(({ report: { run, ...report }, changedMs }) => {
    const isStopped = report.changes[0]?.state === 'stopped';
    const reportedMs = isStopped ? changedMs : (aliveMs.get(run) ?? changedMs);
    const ageMs = nowMs - reportedMs;
    if (ageMs > FORGOTTEN_MS) return [];
    return { ...report, reportedMs, isSilent: ageMs > 2 * REPORT_INTERVAL_MS };
  });
}

type LeaseStatus = Pick<VipStatus, 'holder' | 'lastHolder' | 'epoch' | 'sinceMs' | 'untilMs'>;

/** @param beat node of the heartbeat that the record names */
function leaseStatus(record: LeaseRecord, changedMs: number, beat: Node | null): LeaseStatus {
  const { holder, name, epoch, heartbeat } = record;
  const { term, isRevoked } = beat === null ? NO_HEARTBEAT : decodeHeartbeat(beat.data);
  const beatMs = term === heartbeat?.term && !isRevoked ? (beat?.changedMs ?? 0) : 0;
  const isHeld = holder !== null;
  return {
    holder: isHeld ? name : null,
    lastHolder: name,
    epoch,
    sinceMs: isHeld ? (record.sinceMs ?? changedMs) : null,
    untilMs: isHeld ? Math.max(changedMs, beatMs) + (heartbeat ?? record).leaseMs : null,
  };
}

export type Node = { readonly data: Uint8Array; readonly changedMs: number };

/** Number of reads in flight. */
const READ_COUNT = 200;

async function readNodes(client: StatusClient, paths: readonly string[]): Promise<(Node | null)[]> {
  const nodes: (Node | null)[] = [];
  for (let at = 0; at < paths.length; at += READ_COUNT) {
    const some = paths.slice(at, at + READ_COUNT);
    nodes.push(...(await Promise.all(some.map((path) => readNode(client, path)))));
  }
  return nodes;
}

/** Returns a node; null if it is missing, or belongs to machines with another password. */
export async function readNode(client: StatusClient, path: string): Promise<Node | null> {
  try {
    const { data, stat } = await client.getData(path);
    return { data: data ?? new Uint8Array(), changedMs: stat.mtimeMs };
  } catch (error) {
    if (isZkError(error, ErrorCode.NONODE) || isZkError(error, ErrorCode.NOAUTH)) return null;
    throw error;
  }
}

async function childrenOf(client: StatusClient, path: string): Promise<string[]> {
  try {
    return [...(await client.getChildren(path))];
  } catch (error) {
    if (isZkError(error, ErrorCode.NONODE)) return [];
    throw error;
  }
}
