import { rmSync } from 'node:fs';
import { createServer } from 'node:net';
import type { VipStatus } from '../../../vip/report/vip-status.ts';
import { reportStart, type StartReport, type UnitStart } from '../../../vip/start-report.ts';
import { START_SOCKET_VARIABLE } from '../../run/service/vip-unit.ts';

/** What a running agent knows about its start. */
export type StartSources = {
  /** Name of this machine. */
  readonly name: string;
  readonly units: () => readonly UnitStart[];
  readonly readSite: () => Promise<readonly VipStatus[]>;
  readonly log: (line: string) => void;
};

/**
 * Replies to `okapi vip install` with a {@link StartReport} on the socket that the unit names. Does
 * nothing without such a unit. The socket does not keep the process alive.
 */
export function serveStartReports(sources: StartSources): void {
  const path = process.env[START_SOCKET_VARIABLE];
  if (path === undefined) return;
  // Scripts inherit the environment.
  delete process.env[START_SOCKET_VARIABLE];
  rmSync(path, { force: true });
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    void report(sources).then((it) => socket.end(JSON.stringify(it)));
  });
  server.on('error', ({ message }) => sources.log(`cannot listen on ${path}: ${message}`));
  server.listen(path).unref();
}

async function report({ name, units, readSite }: StartSources): Promise<StartReport> {
  const hasBackup = units().some(({ state }) => state === 'backup');
  // Without the ensemble no holder is known, which the report says.
  const site = hasBackup ? await readSite().catch(() => []) : [];
  const holders = site.flatMap(({ addresses, holder }) =>
    holder === null || holder === name ? [] : addresses.map((it) => [it, holder] as const),
  );
  return reportStart(units(), new Map(holders));
}
