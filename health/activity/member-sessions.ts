import { SESSIONS } from './blame-report.ts';
import type { Member, MemberSampler } from './member-sampler.ts';
import { type Connection, parseCons, parseGroups } from './word-replies.ts';

/** A session that is connected to a member. A field is null if the member does not tell it. */
export type MemberSession = Connection & {
  readonly member: Member;
  readonly users: readonly string[] | null;
  readonly ephemeralCount: number | null;
  readonly watchCount: number | null;
};

/** Resolves with the sessions of a member; null if it does not list them. */
export async function sessionsOf(
  sampler: MemberSampler,
  member: Member,
): Promise<readonly MemberSession[] | null> {
  const report = await sampler.askReport(member, '/top?view=sessions', SESSIONS);
  if (report !== null) return report.sessions.map((it) => ({ ...it, member }));
  const cons = await sampler.askWord(member, 'cons');
  if (cons === null) return null;
  const unknown = { member, users: null, ephemeralCount: null, watchCount: null };
  return parseCons(cons).map((it) => ({ ...it, ...unknown }));
}

/** Adds the numbers of ephemeral znodes and watches that four-letter words tell. */
export async function withCounts(
  sampler: MemberSampler,
  member: Member,
  sessions: readonly MemberSession[] | null,
): Promise<readonly MemberSession[] | null> {
  if (sessions?.every(({ users }) => users !== null) === true) return sessions;
  // Without sessions, too, so that all refused words are named at once.
  const [dump = null, wchc = null] = await Promise.all(
    ['dump', 'wchc'].map((word) => sampler.askWord(member, word)),
  );
  const ephemerals = parseGroups(dump ?? '');
  const watches = parseGroups(wchc ?? '');
  const counted = sessions?.map((it) => ({
    ...it,
    ephemeralCount: dump === null ? null : (ephemerals.get(`${it.session}:`)?.length ?? 0),
    watchCount: wchc === null ? null : (watches.get(it.session)?.length ?? 0),
  }));
  return counted ?? null;
}

/**
 * Returns the requests per second of each session between two listings. A session that has
 * connected in between has all its requests in that time.
 */
export function requestRates(
  before: readonly Connection[],
  after: readonly Connection[],
  seconds: number,
): ReadonlyMap<string, number> {
  const earlier = new Map(before.map((it) => [it.session, it]));
  return new Map(
    after.map(({ session, address, requestCount }) => {
      const same = earlier.get(session);
      const counted = same?.address === address ? same.requestCount : 0;
      return [session, perSecond(requestCount - counted, seconds)];
    }),
  );
}

/** Returns a rate with one decimal. A counter that was reset gives 0. */
export function perSecond(count: number, seconds: number): number {
  return seconds > 0 ? Math.round((Math.max(0, count) / seconds) * 10) / 10 : 0;
}

/** Returns the address of a client without the slash that servers print before it. */
export function plainAddress(address: string): string {
  return address.slice(address.indexOf('/') + 1);
}
