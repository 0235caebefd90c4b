import type { ServiceReport } from '../balancer/service-report.ts';
import type { LeaseState } from '../lease/lease-events.ts';
import { sitePath } from '../lease/lease-paths.ts';
import { parseObject } from '../lease/lease-record.ts';

/** Status of an instance or sync group, as a machine reports it. Leases do not depend on it. */
export type MachineReport = {
  /** Host name. */
  readonly machine: string;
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

/** Returns a report; null if it is unreadable. */
export function decodeReport(data: Uint8Array): MachineReport | null {
  const found = parseObject(data);
  if (found === null) return null;
  const { machine, unit, addresses, priority, problems, changes } = found;
  // A stored report of release 0.1.0 lacks them.
  const { virtualServers = [] } = found;
  const isValid =
    typeof machine === 'string' &&
    typeof unit === 'string' &&
    isTexts(addresses) &&
    typeof priority === 'number' &&
    isTexts(problems) &&
    Array.isArray(virtualServers) &&
    virtualServers.every(isService) &&
    Array.isArray(changes) &&
    changes.every(isChange);
  return isValid ? { machine, unit, addresses, priority, problems, virtualServers, changes } : null;
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((it) => typeof it === 'string');
}

function isService(value: unknown): value is ServiceReport {
  const { ip, port, protocol, scheduler, forwarding, persistenceSeconds, servers } =
    fieldsOf(value);
  const { fwmark = 0, tunnel = {} } = fieldsOf(value);
  return (
    [ip, protocol, scheduler, forwarding].every((it) => typeof it === 'string') &&
    typeof port === 'number' &&
    typeof fwmark === 'number' &&
    tunnel !== null &&
    (persistenceSeconds === null || typeof persistenceSeconds === 'number') &&
    Array.isArray(servers) &&
    servers.every((server) => {
      const { ip, port, weight, state, why } = fieldsOf(server);
      const isNumeric = typeof port === 'number' && typeof weight === 'number';
      return isNumeric && [ip, state, why].every((it) => typeof it === 'string');
    })
  );
}

function isChange(value: unknown): value is ReportedChange {
  const { atMs, state, epoch, previous, why } = fieldsOf(value);
  return (
    typeof atMs === 'number' &&
    typeof epoch === 'number' &&
    [state, previous, why].every((it) => typeof it === 'string')
  );
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return (value ?? {}) as Readonly<Record<string, unknown>>;
}
