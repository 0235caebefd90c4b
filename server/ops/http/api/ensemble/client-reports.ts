import {
  askBlameFacts,
  type BlameFacts,
  completeOwners,
  joinBlame,
} from '../../../../../health/activity/blame-facts.ts';
import { SESSION_DETAIL } from '../../../../../health/activity/blame-report.ts';
import { type Member, membersOf } from '../../../../../health/activity/member-sampler.ts';
import {
  type MemberSession,
  perSecond,
  plainAddress,
  sessionsOf,
  withCounts,
} from '../../../../../health/activity/member-sessions.ts';
import { MAX_EXAMINED, readOwners } from '../../../../../health/activity/read-owners.ts';
import { subtreeCounts } from '../../../../../health/activity/subtrees.ts';
import {
  askTraffic,
  limited,
  type Rankings,
  type Reading,
  type Sample,
  topView,
} from '../../../../../health/activity/top-report.ts';
import { parseGroups } from '../../../../../health/activity/word-replies.ts';
import { ACL_REMEDY } from '../../../../../lib/text/acl-remedy.ts';
import { NO_FACTS } from '../../../../../protocol/word-replies.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import type {
  ApiBlame,
  ApiPartial,
  ApiSession,
  ApiSessionDetail,
  ApiSessions,
  ApiTop,
} from '../ensemble-types.ts';
import { CallerSampler, sharedMsOf } from './caller-sampler.ts';
import type { EnsembleCaller, EnsembleSource } from './ensemble-port.ts';
import type { Round } from './ensemble-watch.ts';
import { SessionList, type SessionQuery } from './session-list.ts';
import { SingleFlight } from './single-flight.ts';

export type BlameQuery = { readonly path: string; readonly recursive?: boolean };

type Listing = ApiPartial & { readonly list: SessionList; readonly atMs: number };

/** A survey remembers refusals; after this time, the members are asked again. */
const SAMPLER_MS = 30_000;
/** An earlier sample is too old for present rates after this time. */
const RATE_MS = 60_000;
const MAX_PATHS = 1000;
/** Znodes among which a request seeks locks. A page repeats it every two seconds. */
const MAX_BELOW = 1000;
const NOT_ASKED: BlameFacts = {
  absent: [],
  holder: null,
  lastWrite: null,
  watchers: null,
  watcherCount: null,
  missing: ['addresses', 'users', 'the last writer', 'watchers'],
  clientOf: (session) => ({
    session,
    address: null,
    users: null,
    server: null,
    serverId: null,
    isConnected: null,
  }),
};

/**
 * The reports about clients for the callers that have the same admin credentials, or none. What it
 * keeps must reach no other caller. What depends on ACLs is read for each request.
 */
export class ClientReports {
  readonly #source: EnsembleSource;
  #sampler: { readonly value: CallerSampler; readonly sinceMs: number } | null = null;
  readonly #listings: SingleFlight<Listing>;
  readonly #tops: SingleFlight<ApiPartial & Rankings>;
  readonly #facts: SingleFlight<BlameFacts>;
  #lastListing: Listing | null = null;
  #lastSample: { readonly sample: Sample; readonly atMs: number } | null = null;

  constructor(source: EnsembleSource) {
    const nowMs = (): number => source.nowMs();
    this.#source = source;
    this.#listings = new SingleFlight(nowMs, ({ list }) => sharedMsOf(list.sessions.length));
    this.#tops = new SingleFlight(nowMs, ({ clients }) => sharedMsOf(clients?.length ?? 0));
    this.#facts = new SingleFlight(nowMs);
  }

  /** Makes the next replies new ones, after an action. */
  forget(): void {
    this.#sampler = null;
    for (const answers of [this.#listings, this.#tops, this.#facts]) answers.clear();
  }

  async top(round: Round, caller: EnsembleCaller, limit: number): Promise<ApiTop> {
    const top = await this.#tops.get('', () => this.#sample(round, this.#samplerOf(caller)));
    return { ...top, ...limited(top, limit) };
  }

  async sessions(round: Round, caller: EnsembleCaller, query: SessionQuery): Promise<ApiSessions> {
    const { list, hidden, absent } = await this.#listing(round, caller);
    const members = membersOf(round.ensemble).serving.map(({ name, id }) => {
      const clientCount = round.rows.find((it) => it.name === name)?.facts?.clientCount ?? null;
      return { name, id, clientCount };
    });
    return { ...list.page(query), members, hidden, absent };
  }

  async session(round: Round, caller: EnsembleCaller, session: string): Promise<ApiSessionDetail> {
    const sampler = this.#samplerOf(caller);
    const { serving } = membersOf(round.ensemble);
    const { list, absent } = await this.#listing(round, caller);
    const connection = list.sessions.find((it) => it.session === session) ?? null;
    const own = serving.find(({ name }) => name === connection?.server);
    const asked = own === undefined ? serving : [own];
    const reports = await Promise.all(
      asked.map((it) => sampler.askReport(it, `/top?view=session&id=${session}`, SESSION_DETAIL)),
    );
    const report =
      reports.find((it) => it?.isConnected) ?? reports.find((it) => it?.exists) ?? null;
    if (report !== null) {
      const { ephemerals, ephemeralCount, watches, watchCount } = report;
      return {
        session,
        connection,
        ephemerals,
        ephemeralCount,
        watches,
        watchCount,
        watchesBelow: watches && subtreeCounts(watches, watchCount ?? 0),
        hidden: null,
        absent,
      };
    }
    if (reports.length > 0 && !reports.includes(null)) {
      throw new ApiError(
        'NO_SESSION',
        `there is no session ${session}: it has ended, or never existed`,
      );
    }
    const group = async (member: Member | undefined, word: string, head: string) => {
      const reply = member === undefined ? null : await sampler.askWord(member, word);
      return reply === null ? null : (parseGroups(reply).get(head) ?? []).toSorted();
    };
    const [ephemerals, watches] = await Promise.all([
      group(asked[0], 'dump', `${session}:`),
      group(own, 'wchc', session),
    ]);
    return {
      session,
      connection,
      ephemerals: ephemerals?.slice(0, MAX_PATHS) ?? null,
      ephemeralCount: ephemerals?.length ?? null,
      watches: watches?.slice(0, MAX_PATHS) ?? null,
      watchCount: watches?.length ?? null,
      watchesBelow: watches && subtreeCounts(watches, watches.length),
      hidden: sampler.hidden([
        'users',
        ...(ephemerals ? [] : ['ephemerals']),
        ...(watches ? [] : ['watches']),
      ]),
      absent,
    };
  }

  async blame(round: Round, caller: EnsembleCaller, query: BlameQuery): Promise<ApiBlame> {
    const { path } = query;
    const maxBelow = query.recursive === true ? MAX_BELOW : 0;
    const { chroot, admin } = caller;
    const members = membersOf(round.ensemble);
    // Apache's server knows no admin credentials, so its whitelist alone decides.
    const asksMembers = admin !== null || members.serving.every(({ isOkapi }) => !isOkapi);
    const own = await readOwners(caller.openTree(), path, { maxListed: MAX_EXAMINED, maxBelow });
    if (own === null && admin === null) {
      throw new ApiError(
        'NO_AUTH',
        'cannot read the znode: its ACL does not permit that',
        ACL_REMEDY,
      );
    }
    const sampler = this.#samplerOf(caller);
    const read =
      admin === null
        ? own
        : await completeOwners(sampler, members, own, { path, chroot, maxBelow });
    const held = read?.owners[0]?.path ?? path;
    const ask = (): Promise<BlameFacts> => askBlameFacts(sampler, members, { path, held, chroot });
    const facts = asksMembers
      ? await this.#facts.get(JSON.stringify([path, held]), ask)
      : NOT_ASKED;
    const { exists, owners, lastWrite, ...blamed } = joinBlame(path, read, facts);
    return {
      ...blamed,
      exists: exists ?? true,
      owners: owners.map(({ session: _, ...owner }) => owner),
      skippedCount: read?.skippedCount ?? 0,
      lastWrite: lastWrite && {
        operation: lastWrite.operation,
        wallMs: lastWrite.atMs,
        zxid: lastWrite.zxid,
        client: lastWrite.client,
      },
      hidden:
        read === null
          ? { what: 'children', remedy: 'log in as a user who may read this znode' }
          : asksMembers
            ? sampler.hidden(facts.missing)
            : { what: facts.missing.join(', '), remedy: caller.adminRemedy },
      absent: facts.absent,
    };
  }

  #samplerOf(caller: EnsembleCaller): CallerSampler {
    const nowMs = this.#source.nowMs();
    if (this.#sampler === null || Math.abs(nowMs - this.#sampler.sinceMs) > SAMPLER_MS) {
      this.#sampler = { value: new CallerSampler(this.#source, caller), sinceMs: nowMs };
    }
    return this.#sampler.value;
  }

  #listing(round: Round, caller: EnsembleCaller): Promise<Listing> {
    return this.#listings.get('', () => this.#list(round, this.#samplerOf(caller)));
  }

  async #list({ ensemble }: Round, sampler: CallerSampler): Promise<Listing> {
    const { serving, absent } = membersOf(ensemble);
    const lists = await Promise.all(
      serving.map(async (it) => withCounts(sampler, it, await sessionsOf(sampler, it))),
    );
    const atMs = this.#source.nowMs();
    const last = this.#lastListing;
    const seconds = last === null || atMs - last.atMs > RATE_MS ? 0 : (atMs - last.atMs) / 1000;
    const earlier = new Map(seconds > 0 ? last!.list.sessions.map((it) => [it.session, it]) : []);
    const toJson = ({ member, address, ...facts }: MemberSession): ApiSession => {
      const { session, requestCount, connectedAtMs } = facts;
      const same = earlier.get(session);
      const requestsPerSecond =
        same?.connectedAtMs === connectedAtMs
          ? perSecond(requestCount - same.requestCount, seconds)
          : perSecond(requestCount, Math.max(1, (atMs - connectedAtMs) / 1000));
      return {
        session,
        address: plainAddress(address),
        users: facts.users,
        server: member.name,
        serverId: member.id,
        timeoutMs: facts.timeoutMs,
        connectedAtMs,
        requestCount,
        requestsPerSecond,
        ephemeralCount: facts.ephemeralCount,
        watchCount: facts.watchCount,
      };
    };
    const sessions = lists.flatMap((list) => list?.map(toJson) ?? []);
    const hidden = sampler.hidden([
      ...(lists.includes(null) ? ['sessions'] : []),
      ...(sessions.some((it) => it.users === null) ? ['users'] : []),
      ...(sessions.some((it) => it.ephemeralCount === null) ? ['ephemerals'] : []),
      ...(sessions.some((it) => it.watchCount === null) ? ['watches'] : []),
    ]);
    this.#lastListing = { list: new SessionList(sessions), atMs, hidden, absent };
    return this.#lastListing;
  }

  async #sample({ ensemble }: Round, sampler: CallerSampler): Promise<ApiPartial & Rankings> {
    const { serving, absent } = membersOf(ensemble);
    const last = this.#lastSample;
    const isRecent = last !== null && this.#source.nowMs() - last.atMs < RATE_MS;
    const before = isRecent ? last.sample : { readings: [], absent };
    const read = async (member: Member): Promise<Reading> => {
      const traffic = await askTraffic(sampler, member, before);
      return { member, atMs: this.#source.nowMs(), wordCount: 0, facts: NO_FACTS, ...traffic };
    };
    const sample = { readings: await Promise.all(serving.map(read)), absent };
    this.#lastSample = { sample, atMs: this.#source.nowMs() };
    const { paths, subtrees, clients, users, addresses } = topView(before, sample);
    const partial = sample.readings.filter(({ counters }) => counters === null);
    const lacksClients = partial.some(({ connections }) => connections === null);
    const hidden = sampler.hidden(
      partial.length === 0 ? [] : ['paths', lacksClients ? 'clients' : 'users'],
    );
    const own = this.#source.ownSession?.();
    return {
      paths,
      subtrees,
      users,
      addresses,
      clients: clients?.filter(({ session }) => session !== own) ?? null,
      hidden,
      absent,
    };
  }
}
