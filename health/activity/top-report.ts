import type { MemberFacts } from '../../protocol/word-replies.ts';
import type { Client } from './blame-facts.ts';
import {
  COUNTERS,
  type CountersReport,
  type TrafficReport,
  type TrafficSlice,
} from './blame-report.ts';
import type { AbsentMember, Member, MemberSampler } from './member-sampler.ts';
import { perSecond, plainAddress, requestRates } from './member-sessions.ts';
import { heavySubtrees, type PathLoad } from './subtrees.ts';
import { type Connection, parseCons } from './word-replies.ts';

/** The counters of one member at one moment. */
export type Reading = {
  readonly member: Member;
  /** Wall-clock time of the command in ms. */
  readonly atMs: number;
  readonly facts: MemberFacts;
  /** Number of four-letter words that the command has sent to it, with this `srvr`. */
  readonly wordCount: number;
  /** Null without a proof. */
  readonly counters: CountersReport | null;
  /** The reply to `cons`, if there are no `counters`; null if that is refused, too. */
  readonly connections: readonly Connection[] | null;
};

/** The readings of all members. */
export type Sample = {
  readonly readings: readonly Reading[];
  readonly absent: readonly AbsentMember[];
};

/** Traffic between two samples. A field is null if it is unknown. */
export type Rates = {
  readonly requestsPerSecond: number | null;
  readonly writesPerSecond: number | null;
  /** Of requests and replies. */
  readonly bytesPerSecond: number | null;
  readonly requestsInLastMinute: number | null;
};

export type MemberRow = Rates & {
  readonly server: string;
  readonly id: number | null;
  readonly role: string | null;
  readonly clients: number | null;
};

export type ClientRow = Rates & Omit<Client, 'isConnected'> & { readonly server: string };

/** `share` is its highest share of the requests, writes or bytes that have a path, up to 1. */
export type SubtreeRow = Rates & { readonly path: string; readonly share: number };

/** What `okapi top` shows. The rankings are sorted, the busiest first. */
export type TopView = {
  readonly members: readonly MemberRow[];
  readonly absent: readonly AbsentMember[];
  /** Of the whole ensemble, with those of sessions; null if unknown, as after an election. */
  readonly transactionsPerSecond: number | null;
  /** Null if no member tells them. */
  readonly paths: readonly (Rates & { readonly path: string })[] | null;
  readonly subtrees: readonly SubtreeRow[] | null;
  readonly clients: readonly ClientRow[] | null;
  /** A client counts for each of its users, and without one for the empty name. */
  readonly users: readonly (Rates & { readonly user: string })[] | null;
  /** Without ports. */
  readonly addresses: readonly (Rates & { readonly address: string })[] | null;
};

export type Rankings = Pick<TopView, 'paths' | 'subtrees' | 'clients' | 'users' | 'addresses'>;

/** A subtree with 20 % of the load has at least this share, after folding and sampling. */
const HEAVY_SHARE = 0.1;

const UNKNOWN: Rates = {
  requestsPerSecond: null,
  writesPerSecond: null,
  bytesPerSecond: null,
  requestsInLastMinute: null,
};

/** Asks a member for its counters, or else its connections. @param before the previous sample */
export async function askTraffic(
  sampler: MemberSampler,
  member: Member,
  before: Sample,
): Promise<Pick<Reading, 'counters' | 'connections'>> {
  const sinceMs = readingOf(member, before)?.counters?.nowMs;
  const since = sinceMs === undefined ? '' : `&since=${sinceMs}`;
  const counters = await sampler.askReport(member, `/top?view=counters${since}`, COUNTERS);
  const cons = counters === null ? await sampler.askWord(member, 'cons') : null;
  return { counters, connections: cons === null ? null : parseCons(cons) };
}

/** Computes the rates between two samples, and joins those of all members. */
export function topView(before: Sample, after: Sample): TopView {
  const members: MemberRow[] = [];
  const [paths, users, addresses] = [new RateSums(), new RateSums(), new RateSums()];
  const loads: PathLoad[] = [];
  const clients = new Map<string, ClientRow>();
  let transactionsPerSecond: number | null = null;
  for (const now of after.readings) {
    const { member, facts, counters, connections } = now;
    const then = readingOf(member, before);
    const seconds = then === null ? 0 : (now.atMs - then.atMs) / 1000;
    const row = { server: member.name, id: member.id, role: facts.role };
    const place = { server: member.name, serverId: member.id };
    const [from, to] = [then?.facts.zxid ?? null, facts.zxid];
    if (from !== null && from.hi === to?.hi) {
      transactionsPerSecond ??= perSecond((to.lo - from.lo) | 0, seconds);
    }
    if (counters === null) {
      const requestsPerSecond = then === null ? null : packetRate(then, now);
      members.push({ ...row, clients: facts.clientCount, ...UNKNOWN, requestsPerSecond });
      const earlier = then?.connections ?? null;
      const rates = earlier === null ? null : requestRates(earlier, connections ?? [], seconds);
      for (const { session, address } of connections ?? []) {
        const client = { session, address: plainAddress(address), users: null, ...place };
        const requestsPerSecond = rates?.get(session) ?? null;
        clients.set(session, { ...client, ...UNKNOWN, requestsPerSecond });
        addresses.add(hostOf(client.address), { ...UNKNOWN, requestsPerSecond });
      }
      continue;
    }
    const ratesBy = (entriesOf: EntriesOf): ReadonlyMap<string, Rates> =>
      sliceRates(then?.counters ?? null, counters, entriesOf);
    const total = ratesBy((slice) => [['', slice]]).get('') ?? ratesOf(NONE, 0, 1);
    members.push({ ...row, clients: counters.sessionCount, ...total });
    const byPath = ratesBy((slice) => slice.paths.map((it) => [it.path, it]));
    paths.addAll(byPath);
    users.addAll(ratesBy((slice) => slice.users?.map((it) => [it.user, it]) ?? []));
    addresses.addAll(ratesBy((slice) => slice.addresses?.map((it) => [it.address, it]) ?? []));
    loads.push(...loadsOf(then?.counters ?? null, counters, byPath));
    const known = new Map(counters.clients.map((it) => [it.session, it]));
    for (const [session, rates] of ratesBy((slice) =>
      slice.clients.map((it) => [it.session, it]),
    )) {
      const { address = null, users: names = null } = known.get(session) ?? {};
      const other = clients.get(session);
      const own = {
        session,
        address: address && plainAddress(address),
        users: names,
        ...place,
        ...rates,
      };
      // A server of 0.5.0 has no sums, so its busiest sessions must do.
      if (counters.subtrees === undefined) {
        for (const user of new Set(names?.length === 0 ? [''] : names)) users.add(user, rates);
        if (own.address !== null) addresses.add(hostOf(own.address), rates);
      }
      // A session that has moved is shown where it is busier.
      const busier = other !== undefined && byTraffic(other, own) < 0 ? other : own;
      clients.set(session, { ...busier, ...sumOf([other ?? UNKNOWN, rates]) });
    }
  }
  const hasPaths = after.readings.some(({ counters }) => counters !== null);
  const hasClients = hasPaths || after.readings.some(({ connections }) => connections !== null);
  return {
    members,
    absent: after.absent,
    transactionsPerSecond,
    paths: hasPaths ? paths.rows((path) => ({ path })) : null,
    subtrees: hasPaths
      ? subtreeRows(
          loads,
          members.some((it) => it.bytesPerSecond !== null),
        )
      : null,
    clients: hasClients ? [...clients.values()].sort(byTraffic) : null,
    users: hasPaths ? users.rows((user) => ({ user })) : null,
    addresses: hasClients ? addresses.rows((address) => ({ address })) : null,
  };
}

/** Returns the first rows of each ranking, and every subtree with a large share. */
export function limited(view: Rankings, limit: number): Rankings {
  return {
    paths: view.paths?.slice(0, limit) ?? null,
    subtrees: view.subtrees?.filter((it, at) => at < limit || it.share >= HEAVY_SHARE) ?? null,
    clients: view.clients?.slice(0, limit) ?? null,
    users: view.users?.slice(0, limit) ?? null,
    addresses: view.addresses?.slice(0, limit) ?? null,
  };
}

/** Returns the sums of the known rates. */
export function sumOf(list: readonly Rates[]): Rates {
  const sum = (field: keyof Rates): number | null => {
    const known = list.flatMap((it) => it[field] ?? []);
    return known.length === 0 ? null : Math.round(known.reduce((a, b) => a + b) * 10) / 10;
  };
  return {
    requestsPerSecond: sum('requestsPerSecond'),
    writesPerSecond: sum('writesPerSecond'),
    bytesPerSecond: sum('bytesPerSecond'),
    requestsInLastMinute: sum('requestsInLastMinute'),
  };
}

/** Adds up rates by name. */
class RateSums {
  readonly #sums = new Map<string, Rates>();

  add(name: string, rates: Rates): void {
    this.#sums.set(name, sumOf([this.#sums.get(name) ?? UNKNOWN, rates]));
  }

  addAll(byName: ReadonlyMap<string, Rates>): void {
    for (const [name, rates] of byName) this.add(name, rates);
  }

  rows<T>(named: (name: string) => T): (T & Rates)[] {
    return [...this.#sums].map(([name, rates]) => ({ ...named(name), ...rates })).sort(byTraffic);
  }
}

/** Returns the loads of a member. Their measures are the fields of `Rates`, in that order. */
function loadsOf(
  before: CountersReport | null,
  { nowMs, subtrees }: CountersReport,
  byPath: ReadonlyMap<string, Rates>,
): PathLoad[] {
  if (subtrees === undefined) {
    const fields = Object.keys(UNKNOWN) as (keyof Rates)[];
    return [...byPath].map(([path, rates]) => ({ path, load: fields.map((it) => rates[it] ?? 0) }));
  }
  const seconds = (nowMs - (before?.nowMs ?? nowMs)) / 1000;
  return [
    ...(seconds > 0 ? subtrees.recent : []).map(({ path, reads, writes, bytes }) => ({
      path,
      load: [reads + writes, writes, bytes, 0].map((it) => it / seconds),
    })),
    ...subtrees.lastMinute.map((it) => ({ path: it.path, load: [0, 0, 0, it.reads + it.writes] })),
  ];
}

function subtreeRows(loads: readonly PathLoad[], hasRates: boolean): SubtreeRow[] {
  const rate = (value: number): number | null => (hasRates ? perSecond(value, 1) : null);
  return heavySubtrees(loads)
    .map(({ path, share, load: [requests = 0, writes = 0, bytes = 0, count = 0] }) => ({
      path,
      share: Math.round(share * 1000) / 1000,
      requestsPerSecond: rate(requests),
      writesPerSecond: rate(writes),
      bytesPerSecond: rate(bytes),
      requestsInLastMinute: Math.round(count),
    }))
    .sort(byTraffic);
}

function readingOf({ name }: Member, { readings }: Sample): Reading | null {
  return readings.find((it) => it.member.name === name) ?? null;
}

/** Returns a client's address without its port. */
function hostOf(address: string): string {
  return address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}

type EntriesOf = (slice: TrafficSlice) => readonly (readonly [key: string, TrafficReport])[];

const NONE: TrafficReport = { reads: 0, writes: 0, bytes: 0 };

/** Returns how much each entry has grown, slice by slice, since old slices are dropped. */
function sliceRates(
  before: CountersReport | null,
  after: CountersReport,
  entriesOf: EntriesOf,
): ReadonlyMap<string, Rates> {
  const sums = new Map<string, { grown: TrafficReport; count: number }>();
  for (const slice of after.slices) {
    const same = before?.slices.find(({ startMs }) => startMs === slice.startMs);
    const earlier = new Map(same === undefined ? [] : entriesOf(same));
    for (const [key, now] of entriesOf(slice)) {
      const then = earlier.get(key) ?? NONE;
      const { grown, count } = sums.get(key) ?? { grown: NONE, count: 0 };
      // An entry that was evicted in between has begun again at 0.
      const add = (field: keyof TrafficReport): number =>
        grown[field] + Math.max(0, now[field] - then[field]);
      sums.set(key, {
        grown: { reads: add('reads'), writes: add('writes'), bytes: add('bytes') },
        count: count + now.reads + now.writes,
      });
    }
  }
  const seconds = before === null ? 0 : (after.nowMs - before.nowMs) / 1000;
  return new Map([...sums].map(([key, { grown, count }]) => [key, ratesOf(grown, count, seconds)]));
}

/** @param seconds not positive for the first reading of a member, or after its restart */
function ratesOf({ reads, writes, bytes }: TrafficReport, count: number, seconds: number): Rates {
  if (seconds <= 0) return { ...UNKNOWN, requestsInLastMinute: count };
  return {
    requestsPerSecond: perSecond(reads + writes, seconds),
    writesPerSecond: perSecond(writes, seconds),
    bytesPerSecond: perSecond(bytes, seconds),
    requestsInLastMinute: count,
  };
}

/** Returns the rate of `Received` of `srvr`, without the command's own words. */
function packetRate(then: Reading, now: Reading): number | null {
  const [from, to] = [then.facts.receivedCount, now.facts.receivedCount];
  if (from === null || to === null) return null;
  return perSecond(to - from - (now.wordCount - then.wordCount), (now.atMs - then.atMs) / 1000);
}

function byTraffic(a: Rates, b: Rates): number {
  const less = (field: keyof Rates): number => (b[field] ?? 0) - (a[field] ?? 0);
  return less('requestsPerSecond') || less('requestsInLastMinute');
}
