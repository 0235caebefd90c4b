import type { SessionReport } from './blame-report.ts';

/** What `cons` says about a session. */
export type Connection = Omit<SessionReport, 'users' | 'ephemeralCount' | 'watchCount'>;

/** Returns the connections with a session in a reply to `cons`. Other lines are skipped. */
export function parseCons(reply: string): Connection[] {
  return reply.split('\n').flatMap((line) => {
    const [, address, list = ''] = /^ (\S{1,300})\[\w\]\((.*)\)\r?$/.exec(line) ?? [];
    const fields = new Map(list.split(',').map((it) => it.split('=', 2) as [string, string]));
    const session = fields.get('sid') ?? '';
    const numbers = ['recved', 'est', 'to'].map((name) => Number(fields.get(name)));
    if (address === undefined || !/^0x[0-9a-f]+$/.test(session)) return [];
    if (!numbers.every(Number.isSafeInteger)) return [];
    const [received = 0, connectedAtMs = 0, timeoutMs = 0] = numbers;
    // The first packet is the handshake.
    return { session, address, timeoutMs, connectedAtMs, requestCount: Math.max(0, received - 1) };
  });
}

/** Returns the indented lines of a reply to `wchc`, `wchp` or `dump`, by the line above them. */
export function parseGroups(reply: string): ReadonlyMap<string, readonly string[]> {
  const groups = new Map<string, string[]>();
  let group: string[] = [];
  for (const line of reply.split(/\r?\n/)) {
    if (line.startsWith('\t')) group.push(line.slice(1));
    else if (line !== '') {
      group = groups.get(line) ?? [];
      groups.set(line, group);
    }
  }
  return groups;
}
