import { isLinkLocal, parseIp } from '../config/ip-address.ts';
import { fenceKey, GATE_ELEMENT } from './fence-commands.ts';

const UNIT_MS: Readonly<Record<string, number>> = {
  d: 86_400_000,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
  ms: 1,
};

/** What `nft list table` shows of a fence's table. */
export type TableListing = {
  /** Whether the table is switched off. */
  readonly isDormant: boolean;
  /** The text of each rule, by chain. */
  readonly chains: ReadonlyMap<string, readonly string[]>;
  /** By set, the time in ms that each element has left; Infinity without a timeout. */
  readonly sets: ReadonlyMap<string, ReadonlyMap<string, number>>;
};

/** Reads the reply to `list table` or `list set`. An error reads as an empty table. */
export function parseTableListing(text: string): TableListing {
  const chains = new Map<string, readonly string[]>();
  const sets = new Map<string, ReadonlyMap<string, number>>();
  const blocks = text.matchAll(/^\t(chain|set) (\S+) \{\n(.*?)^\t\}/gms);
  for (const [, kind, name = '', body = ''] of blocks) {
    if (kind === 'chain') {
      const lines = body.split('\n').map((line) => line.trim());
      chains.set(
        name,
        lines.filter((line) => line !== '' && !line.startsWith('type ')),
      );
    } else {
      const elements = /elements = \{(.*?)\}/s.exec(body)?.[1]?.split(',') ?? [];
      const keyOf = (element: string): string => element.split(/ timeout | expires /)[0]!.trim();
      sets.set(name, new Map(elements.map((it) => [keyOf(it), remainingMsOf(it)])));
    }
  }
  return { isDormant: /^\tflags .*dormant/m.test(text), chains, sets };
}

/**
 * Returns the addresses that a table of the family `inet` fences, as `fenceKey` names them, with
 * the time in ms for which each still passes. Up to release 0.5.0, the rules name the addresses.
 */
export function fencedIn({ chains, sets }: TableListing): ReadonlyMap<string, number> {
  const rules = [...chains.values()].flat();
  const used = new Set(rules.flatMap((rule) => rule.match(/(?<=@)[\w-]+/g) ?? []));
  const fenced = new Map<string, number>();
  for (const rule of rules.filter((it) => it.includes('!= @open'))) {
    const device = /ifname "(.*?)"/.exec(rule)?.[1] ?? '';
    for (const ip of rule.split(/[\s,]+/).flatMap((word) => parseIp(word)?.text ?? [])) {
      if (isLinkLocal(ip) && device === '') continue;
      fenced.set(
        fenceKey({ ip, device }),
        sets.get(`open${ip.includes(':') ? 6 : 4}`)?.get(ip) ?? 0,
      );
    }
  }
  for (const [name, elements] of sets) {
    const kind = /^fenced(.)$/.exec(name)?.[1];
    if (kind === undefined || !used.has(name)) continue;
    const gates = [...used].filter((it) => it.endsWith(`-${kind}`));
    for (const key of elements.keys()) {
      const times = gates
        .filter((members) => sets.get(members)?.has(key))
        .map((members) => sets.get(members.slice(0, -2))?.get(GATE_ELEMENT) ?? 0);
      fenced.set(key, Math.max(sets.get(`open${kind}`)?.get(key) ?? 0, ...times));
    }
  }
  return fenced;
}

function remainingMsOf(element: string): number {
  if (!element.includes(' timeout ')) return Number.POSITIVE_INFINITY;
  // In its last millisecond, an element is listed without `expires`.
  const [, time = ''] = / expires (\S+)/.exec(element) ?? [];
  const parts = [...time.matchAll(/(\d+)(ms|[dhms])/g)];
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNIT_MS[unit!]!, 0);
}
