import { setImmediate as turn } from 'node:timers/promises';
import { BATCH_MS, Balancer } from '../../../../vip/balancer/balancer.ts';
import { IN_ORDER, type KernelTable } from '../../../../vip/balancer/kernel-table.ts';
import type { Service } from '../../../../vip/balancer/service.ts';
import { SimClock } from '../../../sim/clock.ts';
import { loadText } from '../../../support/config-files.ts';
import { ScriptedPrograms } from '../../../support/scripted-programs.ts';

/** A balancer in virtual time, with real servers that a test starts and stops. */
export class Bench {
  readonly clock = new SimClock();
  readonly programs = new ScriptedPrograms();
  readonly log: string[] = [];
  readonly mails: string[] = [];
  readonly fifoLines: string[] = [];
  /** Addresses of real servers that do not reply. */
  readonly dead = new Set<string>();
  services: readonly Service[] | null = null;
  readonly balancer: Balancer;

  readonly counts = { timers: 0, attempts: 0, reports: 0 };

  /** @param table by default one that only keeps `services` */
  constructor(table: KernelTable | null = null) {
    const { clock, programs, log, mails } = this;
    this.balancer = new Balancer(
      {
        clock: {
          monotonicMs: () => clock.monotonicMs(),
          setTimer: (delayMs, fire) => {
            this.counts.timers += 1;
            return clock.setTimer(delayMs, fire);
          },
        },
        programs,
        random: () => 0,
        localAddresses: () => ['10.0.0.7'],
        wallMs: () => clock.wallMs(),
        log: (line) => log.push(line),
        fifos: { onServer: (subject, state) => this.fifoLines.push(`${subject} ${state}`) },
        mails: { push: ({ subject }) => mails.push(subject) },
        prober: {
          probe: async ({ connection }) => {
            this.counts.attempts += 1;
            const isGood = !this.dead.has(connection.ip);
            return { isGood, detail: isGood ? 'it replies' : 'connection refused', weight: null };
          },
        },
        openTable: async () =>
          table ?? {
            differences: () => [],
            sync: async (services) => {
              this.services = services;
              return IN_ORDER;
            },
            clear: async () => {
              this.services = null;
            },
          },
      },
      () => {
        this.counts.reports += 1;
      },
    );
  }

  /** Applies virtual servers, with a check every 6 s and 1 retry after 2 s. */
  async apply(text: string, more: string = ''): Promise<void> {
    const { config } = await loadText(`global_defs {
        notification_email {\n a@example.org\n }
      }
      virtual_server 10.0.0.1 80 {
        protocol TCP
        delay_loop 6
        delay_before_retry 2
        ${text}
      }
      ${more}`);
    this.balancer.apply(config);
    await this.pass(0);
  }

  /** Lets this time pass, and then that of the batch with its results. */
  async pass(ms: number): Promise<void> {
    const endMs = this.clock.monotonicMs() + ms + BATCH_MS;
    for (;;) {
      await turn();
      const nextMs = this.clock.nextTimerMs ?? Number.POSITIVE_INFINITY;
      this.clock.pass(Math.max(0, Math.min(nextMs, endMs) - this.clock.monotonicMs()));
      if (nextMs > endMs) return;
      this.clock.fireTimers();
    }
  }

  /** Servers with their weights, as in `10.0.0.2*1`. */
  get pool(): string {
    const pool = this.services?.[0]?.pool ?? [];
    return pool.map(({ ip, weight }) => `${ip}*${weight}`).join(' ');
  }
}
