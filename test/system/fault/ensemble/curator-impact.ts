/** Measures what an event costs Curator clients. */
import type { Audit, ClientCount } from './curator-clients.ts';
import type { SiteEvent } from './curator-events.ts';
import type { CuratorSite } from './curator-site.ts';

export const CLIENT_COUNT = 24;

/** What one client has noticed of one step. */
export type Experience = ClientCount & {
  readonly client: number;
  /** The server of the client before the step. */
  readonly from: string;
  /** Whether the step may cost the clients of that server their connections. */
  readonly mayDisconnect: boolean;
};

export type Impact = {
  readonly experiences: readonly Experience[];
  readonly newEpochs: number;
  readonly audit: Audit;
};

/** Runs an event with new clients, so that each member has its share of them. */
export async function measureImpact(site: CuratorSite, event: SiteEvent): Promise<Impact> {
  const { clients, ensemble } = site;
  // At the higher rate, five JVMs saturate two cores, and a restart takes a minute.
  const writeIntervalMs = ensemble.all.length > 3 ? 200 : 100;
  await clients.open({ count: CLIENT_COUNT, writeIntervalMs });
  await site.whenRecovered();
  const firstEpoch = await clients.epoch();
  const experiences: Experience[] = [];
  let before = await clients.count();
  for (const step of event.steps(site)) {
    const lostServers = (await step()).map((member) => member.address);
    await site.whenRecovered();
    const after = await clients.count();
    for (const [client, count] of after.entries()) {
      const from = before[client]!.server;
      experiences.push({ ...count, client, from, mayDisconnect: lostServers.includes(from) });
    }
    before = after;
  }
  const newEpochs = (await clients.epoch()) - firstEpoch;
  return { experiences, newEpochs, audit: await clients.finish() };
}

/** Returns the number of clients that were disconnected at least once. */
export function disconnectedCount({ experiences }: Impact): number {
  return new Set(experiences.filter((it) => it.disconnects > 0).map((it) => it.client)).size;
}

/** Returns the figures of an impact by their headings. */
export function figuresOf(impact: Impact): Readonly<Record<string, number | string>> {
  const { experiences } = impact;
  const sum = (key: 'disconnects' | 'lostLatches' | 'failedWrites'): number =>
    experiences.reduce((total, it) => total + it[key], 0);
  const longestWaitMs = (among: readonly Experience[]): number | string =>
    among.length === 0 ? '-' : Math.max(...among.map((it) => it.longestWaitMs));
  return {
    'new epochs': impact.newEpochs,
    'disconnected clients': disconnectedCount(impact),
    disconnects: sum('disconnects'),
    'lost latches': sum('lostLatches'),
    'failed writes': sum('failedWrites'),
    'longest wait (ms)': longestWaitMs(experiences),
    'if connected (ms)': longestWaitMs(experiences.filter((it) => it.disconnects === 0)),
  };
}
