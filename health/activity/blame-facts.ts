import { objectOf } from '../../lib/json-shape.ts';
import { parseTime } from '../../lib/text/moment.ts';
import { nameOf } from '../../protocol/path.ts';
import {
  BLAME,
  type BlameReport,
  type ClientReport,
  type LastWriteReport,
} from './blame-report.ts';
import type { AbsentMember, Member, MemberSampler, Members } from './member-sampler.ts';
import { plainAddress, sessionsOf } from './member-sessions.ts';
import {
  contendersOf,
  isHolderUnknown,
  type LockDelay,
  OWNERS,
  type Owner,
  type Owners,
} from './read-owners.ts';
import { parseGroups } from './word-replies.ts';

/** The client of a session. A field is null if it is unknown. */
export type Client = {
  readonly session: string;
  readonly address: string | null;
  readonly users: readonly string[] | null;
  /** The member to which it is connected. */
  readonly server: string | null;
  readonly serverId: number | null;
  readonly isConnected: boolean | null;
};

/** What the members know about a path, beyond what a session can read. */
export type BlameFacts = {
  readonly absent: readonly AbsentMember[];
  /** Owner of the path itself, if it is ephemeral. */
  readonly holder: string | null;
  readonly lastWrite: LastWriteReport | null;
  /** Sessions; null if no member tells them. */
  readonly watchers: readonly string[] | null;
  /** Members list 100 watchers at most. */
  readonly watcherCount: number | null;
  /** What members have not told, for {@link MemberSampler.hidden}. */
  readonly missing: readonly string[];
  clientOf(session: string): Client;
};

/** Who has to do with a path. */
export type Blamed = {
  readonly path: string;
  /** Null if the user may not read the znode. */
  readonly exists: boolean | null;
  readonly isLock: boolean;
  /** Whether an ACL or a limit keeps the holder from being found. */
  readonly isHolderUnknown: boolean;
  readonly owners: readonly (Owner & { readonly client: Client | null })[];
  readonly delays: readonly LockDelay[];
  readonly watchers: readonly Client[] | null;
  readonly watcherCount: number | null;
  readonly lastWrite: {
    readonly operation: string | null;
    readonly atMs: number;
    readonly zxid: string;
    readonly client: Client | null;
  } | null;
};

/** A server of 0.5.0 ignores the parameter, and replies without the field. */
const WITH_OWNERS = objectOf({}, { owners: OWNERS });

/**
 * Asks a member for the owners that ACLs hide from the caller's session. That needs admin
 * credentials, which could also fetch a snapshot. Resolves with `read` if no member tells them.
 */
export async function completeOwners(
  sampler: MemberSampler,
  { serving }: Members,
  read: Owners | null,
  asked: { readonly path: string; readonly chroot: string; readonly maxBelow: number },
): Promise<Owners | null> {
  if (read?.deniedCount === 0) return read;
  const { path, chroot, maxBelow } = asked;
  const route = `/blame?path=${encodeURIComponent(chroot + path)}&owners=${maxBelow}`;
  const unrooted = (it: string): string => it.slice(chroot.length) || '/';
  for (const member of serving) {
    const full = (await sampler.askReport(member, route, WITH_OWNERS))?.owners;
    if (full === undefined) continue;
    return {
      ...full,
      owners: full.owners.map((it) => ({
        ...it,
        path: unrooted(it.path),
        lock: it.lock && unrooted(it.lock),
      })),
      delays: full.delays.map((it) => ({ ...it, lock: unrooted(it.lock) })),
    };
  }
  return read;
}

/**
 * Asks all members about a path, since each knows only its own clients.
 *
 * @param asked `held` is a child whose owner may have lost its connection, or else `path` itself
 */
export async function askBlameFacts(
  sampler: MemberSampler,
  { serving, absent }: Members,
  asked: { readonly path: string; readonly held: string; readonly chroot: string },
): Promise<BlameFacts> {
  const rooted = (it: string): string => (it === '/' ? asked.chroot || '/' : asked.chroot + it);
  const path = rooted(asked.path);
  const heldPath = asked.held === asked.path ? null : rooted(asked.held);
  const reportOf = (member: Member, znode: string): Promise<BlameReport | null> =>
    sampler.askReport(member, `/blame?path=${encodeURIComponent(znode)}`, BLAME);
  const answers = await Promise.all(
    serving.map(async (member) => {
      const report = await reportOf(member, path);
      const held = report === null || heldPath === null ? null : await reportOf(member, heldPath);
      const wchp = report === null ? await sampler.askWord(member, 'wchp') : null;
      const watchers =
        report?.watchers.map(({ session }) => session) ??
        (wchp === null ? null : (parseGroups(wchp).get(path) ?? []));
      return { report, held, watchers, sessions: await sessionsOf(sampler, member) };
    }),
  );
  const connected = new Map(
    answers.flatMap((it) => it.sessions ?? []).map((it) => [it.session, it]),
  );
  const remembered = answers
    .flatMap(({ report, held }) => [report?.holder, report?.lastWrite?.client, held?.holder])
    .flatMap((it) => it ?? [])
    .sort((a, b) => detailOf(b) - detailOf(a));
  const lacks = (field: 'report' | 'watchers' | 'sessions'): boolean =>
    answers.some((it) => it[field] === null);
  const hasAllSessions = absent.length === 0 && answers.length > 0 && !lacks('sessions');
  const hasWatchers = answers.some(({ watchers }) => watchers !== null);
  const counts = answers.map(
    ({ report, watchers }) => report?.watcherCount ?? watchers?.length ?? 0,
  );
  const lastWrite =
    answers.flatMap(({ report }) => report?.lastWrite ?? []).sort(newestFirst)[0] ?? null;
  return {
    absent,
    holder: answers.find(({ report }) => report?.holder)?.report?.holder?.session ?? null,
    lastWrite,
    watchers: hasWatchers ? answers.flatMap(({ watchers }) => watchers ?? []) : null,
    watcherCount: hasWatchers ? counts.reduce((a, b) => a + b) : null,
    missing: [
      ...(lacks('sessions') ? ['addresses'] : []),
      ...(lacks('report') ? ['users'] : []),
      ...(lacks('report') && !lastWrite?.client ? ['the last writer'] : []),
      ...(lacks('watchers') ? ['watchers'] : lacks('report') ? ['watchers of children'] : []),
    ],
    clientOf: (session) => {
      const live = connected.get(session);
      const known = remembered.find((it) => it.session === session);
      const address = live?.address ?? known?.address ?? null;
      return {
        session,
        address: address && plainAddress(address),
        users: live?.users ?? known?.users ?? null,
        server: live?.member.name ?? null,
        serverId: live?.member.id ?? null,
        isConnected: live !== undefined || (hasAllSessions ? false : null),
      };
    },
  };
}

/** Joins what the session has read, if it may, with what the members know. */
export function joinBlame(path: string, read: Owners | null, facts: BlameFacts): Blamed {
  const { holder, watchers, watcherCount, lastWrite, clientOf } = facts;
  const stat = read?.stat ?? null;
  const isContender = contendersOf([nameOf(path)]).length > 0;
  const unread = { lock: null, sinceMs: null, fencingToken: null, data: null, dataLength: null };
  const ownHolder: readonly Owner[] =
    holder === null
      ? []
      : [{ state: 'holds', mode: 'exclusive', path, session: holder, ...unread }];
  const ofStat = stat && {
    operation: null,
    atMs: stat.mtimeMs,
    zxid: stat.mzxid,
    client: null,
  };
  return {
    path,
    exists: read === null ? null : stat !== null,
    isLock: read?.isLock ?? false,
    isHolderUnknown: read === null ? holder === null || isContender : isHolderUnknown(path, read),
    delays: read?.delays ?? [],
    owners: (read?.owners ?? ownHolder).map((it) => ({
      ...it,
      client: it.session === null ? null : clientOf(it.session),
    })),
    watchers: watchers?.map(clientOf) ?? null,
    watcherCount,
    lastWrite:
      lastWrite === null
        ? ofStat
        : {
            operation: lastWrite.operation,
            atMs: parseTime(lastWrite.time) ?? 0,
            zxid: lastWrite.zxid,
            client: lastWrite.client && clientOf(lastWrite.client.session),
          },
  };
}

/** The member of a client knows its port, and the leader only its address. */
function detailOf({ address }: ClientReport): number {
  return address === null ? 0 : address.includes('/') ? 2 : 1;
}

/** Of reports of the same write, one with its client comes first. */
function newestFirst(a: LastWriteReport, b: LastWriteReport): number {
  const padded = ({ zxid }: LastWriteReport): string => zxid.replace(/^0x/, '').padStart(16, '0');
  if (padded(a) !== padded(b)) return padded(a) < padded(b) ? 1 : -1;
  return Number(b.client !== null) - Number(a.client !== null);
}
