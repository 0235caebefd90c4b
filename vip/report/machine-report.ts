import { listOf, NUMBER, nullable, objectOf, parseShaped, TEXT } from '../../lib/json-shape.ts';
import type { ServiceReport } from '../balancer/service.ts';
import type { LeaseState } from '../lease/lease-events.ts';
import { sitePath } from '../lease/lease-paths.ts';

/** Status of an instance or sync group, as a machine reports it. Leases do not depend on it. */
export type MachineReport = {
  /** Host name. */
  readonly machine: string;
  /**
   * The same in all reports of one agent, which repeats only some of them. Absent in those of
   * release 0.5.0.
   */
  readonly run?: string;
  /** Name of the instance or the group. */
  readonly unit: string;
  /** Addresses that move together; for an instance without addresses, its name. */
  readonly addresses: readonly string[];
  /** Priority with the weights of all checks; 0 if a check takes it out of service. */
  readonly priority: number;
  /** What is wrong: checks that have failed, and mistakes in the configuration. */
  readonly problems: readonly string[];
  /** Virtual servers on the addresses, as this machine sees their real servers. */
  readonly virtualServers: readonly ServiceReport[];
  /** The last changes, newest first. The first one is the present state. */
  readonly changes: readonly ReportedChange[];
};

export type ReportedChange = LeaseState & {
  /** Time in ms since 1970, by the clock of the machine. */
  readonly atMs: number;
};

/** Number of changes that a machine keeps. */
export const MAX_CHANGES = 50;

/** Interval at which a machine repeats its report, to show that it is alive. */
export const REPORT_INTERVAL_MS = 60_000;

/** Returns the parent of the reports of a site. */
export function reportsPath(site: string): string {
  return `${sitePath(site)}/machines`;
}

export function reportPath(
  site: string,
  { machine, unit }: Pick<MachineReport, 'machine' | 'unit'>,
): string {
  return `${reportsPath(site)}/${encodeURIComponent(machine)}:${encodeURIComponent(unit)}`;
}

export function encodeReport(report: MachineReport): Uint8Array {
  return Buffer.from(JSON.stringify(report));
}

const SERVICE = objectOf(
  {
    ip: TEXT,
    port: NUMBER,
    protocol: TEXT,
    scheduler: TEXT,
    forwarding: TEXT,
    persistenceSeconds: nullable(NUMBER),
    servers: listOf(objectOf({ ip: TEXT, port: NUMBER, weight: NUMBER, state: TEXT, why: TEXT })),
  },
  { fwmark: NUMBER, tunnel: (value): value is unknown => value !== null },
);

const CHANGE = objectOf({ atMs: NUMBER, state: TEXT, epoch: NUMBER, previous: TEXT, why: TEXT });

const REPORT = objectOf(
  {
    machine: TEXT,
    unit: TEXT,
    addresses: listOf(TEXT),
    priority: NUMBER,
    problems: listOf(TEXT),
    changes: listOf(CHANGE),
  },
  // A stored report of release 0.1.0 lacks them.
  { virtualServers: listOf(SERVICE), run: TEXT },
);

/** Returns a report; null if it is unreadable. */
export function decodeReport(data: Uint8Array): MachineReport | null {
  const found = parseShaped(Buffer.from(data).toString(), REPORT);
  if (found === null) return null;
  const { machine, unit, addresses, priority, problems, virtualServers = [], changes } = found;
  const run = found.run === undefined ? {} : { run: found.run };
  const report = { machine, ...run, unit, addresses, priority, problems, virtualServers, changes };
  return report as MachineReport;
}
