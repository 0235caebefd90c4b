import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { cutLinks } from '../../support/loopback-links.ts';
import { WireSession } from '../../support/wire-client.ts';
import type { BenchEnsemble, LeaderFault } from './bench-ensemble.ts';
import type { Figure } from './comparison.ts';
import { firstWrite } from './first-write.ts';

export type Fault = {
  readonly title: string;
  /** Measures one round, in which `znode` is written. */
  readonly measure: (ensemble: BenchEnsemble, znode: string) => Promise<readonly Figure[]>;
};

/** One tick, in which new followers learn the silence limit. */
const REST_MS = 2000;
const HANDSHAKE_TIMEOUT_MS = 10_000;

/** @param atMost target for Okapi's median by Apache's */
export function lostLeader(fault: LeaderFault, atMost: number): Fault {
  return {
    title: `${fault === 'kill' ? 'SIGKILL' : 'SIGSTOP'} of the leader`,
    async measure(ensemble, znode) {
      const { survivors, restart, lostMs } = await ensemble.loseLeader(fault);
      const value = (await firstWrite(survivors, znode)) - lostMs;
      await restart();
      return [{ what: 'first write', unit: 'ms', value, atMost }];
    },
  };
}

/** @param slowFile `SLOW_FILE` of the servers; see failing-files.c */
export function slowDisks(slowFile: string, syncMs: number): Fault {
  return {
    title: `SIGKILL of the leader, while each sync takes ${syncMs} ms`,
    async measure(ensemble, znode) {
      await ensemble.whenWhole();
      await delay(REST_MS);
      writeFileSync(slowFile, String(syncMs));
      const { survivors, restart, lostMs } = await ensemble.loseLeader('kill');
      const attempts = { intervalMs: 50, timeoutMs: HANDSHAKE_TIMEOUT_MS };
      const ms = (await firstWrite(survivors, znode, attempts)) - lostMs;
      rmSync(slowFile);
      await restart();
      return [
        { what: 'first write', unit: 'ms', value: ms },
        { what: 'the same in syncs', unit: 'count', value: ms / syncMs },
      ];
    },
  };
}

export function cutOfAllLinks(cutMs: number): Fault {
  return {
    title: `A cut of all links between the members, for ${cutMs} ms`,
    async measure(ensemble, znode) {
      // Okapi's members remember the last cut, and would wait longer in the next.
      const { leader, others } = await ensemble.whenWhole();
      await Promise.all([leader, ...others].map((member) => ensemble.restart(member)));
      const epoch = await ensemble.epoch();
      const idle = await Promise.all(ensemble.ports.map((port) => WireSession.open({ port })));
      let disconnected = 0;
      for (const { lost } of idle) lost.catch(() => disconnected++);
      await delay(REST_MS);
      const heal = cutLinks(ensemble.peerPorts);
      const startMs = performance.now();
      const attempts = { intervalMs: 50, timeoutMs: HANDSHAKE_TIMEOUT_MS };
      const written = firstWrite(ensemble.ports, znode, attempts);
      await delay(cutMs);
      heal();
      const figures = [
        { what: 'first write', unit: 'ms', value: (await written) - startMs },
        { what: 'elections', unit: 'count', value: (await ensemble.epoch()) - epoch },
        { what: 'disconnected clients', unit: `of ${idle.length}`, value: disconnected },
      ];
      for (const connection of idle) connection.disconnect();
      return figures;
    },
  };
}
