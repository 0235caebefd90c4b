import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { Timer } from '../../../../lib/clock.ts';
import { compareInt64, equalInt64, int64FromHex, int64ToHex } from '../../../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { ZxidDigest } from '../../../../storage/database.ts';
import {
  areQuorum,
  isIntact,
  type KnownMembers,
  type PeerReport,
  parseReport,
  votersOf,
} from '../joining/peer-report.ts';
import { askSrvr, TOPICS, topicOf } from '../joining/probe-round.ts';
import { namesOf } from '../joining/reason.ts';
import type { RoleParts } from '../role.ts';

export type DigestComparisonParts = Pick<
  RoleParts,
  'serverId' | 'ensemble' | 'replica' | 'position' | 'network' | 'clock' | 'log' | 'random'
> & {
  readonly members: () => KnownMembers;
  /** Returns the leader whose history this server serves; null if there is none. */
  readonly leader: () => ServerId | null;
  /** Returns whether a server has shown in an election that it runs Okapi. */
  readonly isOkapi: (id: ServerId) => boolean;
  /** Called while this server serves, if a quorum of the others agrees on another digest. */
  readonly onOutvoted: (problem: string) => void;
};

type Reply = PeerReport & { readonly samples: DigestSamples };

const PREFIX = '\n# digests';
/**
 * Members of a busy ensemble are never at the same zxid. So each sends the last few digests whose
 * counters are multiples of each of these steps, of which the larger ones bridge a longer lag.
 */
const STEPS = [128, 1024, 8192];
const COUNT_PER_STEP = 4;
const MAX_SAMPLES = STEPS.length * COUNT_PER_STEP + 1;

/** Time between two comparisons, which doubles while the same leader remains. */
const FIRST_DELAY_MS = 250;
const MAX_DELAY_MS = 10_000;
/** Number of comparisons without a result after which the log says so. */
const ALERT_COUNT = 5;

/**
 * Finds out whose tree is wrong after a digest has differed from the leader's, by asking the voters
 * for theirs. A leader never sees such a difference, so it compares when it is asked. Nothing is
 * sent while all digests match. The argument is in docs/internals/invariants.md,
 * "Differing digests".
 */
export class DigestComparison {
  readonly #parts: DigestComparisonParts;
  /** The last zxid whose digest has differed; null if all voters have agreed since. */
  #mismatch: Zxid | null = null;
  /** Whether another member has asked this leader since the last comparison began. */
  #isAsked = false;
  /** Number of comparisons under the present leader. */
  #count = 0;
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  /** Not null from when a comparison is planned until it has ended. */
  #timer: Timer | null = null;
  #isStopped = false;
  /** Apache's servers have no samples, and keep some memory for each question. */
  readonly #apache = new Set<ServerId>();

  constructor(parts: DigestComparisonParts) {
    this.#parts = parts;
  }

  /** Called when the digest of the tree differs from that in a transaction. */
  onMismatch(zxid: Zxid): void {
    this.#mismatch = zxid;
    this.#plan();
  }

  /** Called when this server begins to serve a leader. */
  onServing(): void {
    const { differsFromLog, lastTxnZxid } = this.#parts.replica.database;
    this.#count = 0;
    this.#notBeforeMs = Number.NEGATIVE_INFINITY;
    if (differsFromLog) this.#mismatch = lastTxnZxid;
    this.#plan();
  }

  /** Returns what the reply to a probe with this sid contains before the member's report. */
  onProbe(from: ServerId): string {
    const { leader, serverId } = this.#parts;
    if (topicOf(from) !== TOPICS.digests) return '';
    if (leader() === serverId) {
      this.#isAsked = true;
      this.#plan();
    }
    return formatSamples(this.#samples);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** None unless the tree is the committed state of a leader's history. */
  get #samples(): DigestSamples {
    const { replica, position, leader } = this.#parts;
    const { tree, digestLog, lastTxnZxid: zxid, isConsistent } = replica.database;
    if (leader() === null || position !== null || !tree.digestEnabled || !isConsistent) return [];
    return [...digestLog, { zxid, digest: tree.digest }];
  }

  #plan(): void {
    if (this.#timer !== null || this.#isStopped) return;
    if (this.#mismatch === null && !this.#isAsked) return;
    const { clock, leader } = this.#parts;
    const delayMs = Math.max(0, this.#notBeforeMs - clock.monotonicMs());
    this.#timer = clock.setTimer(delayMs, async () => {
      this.#isAsked = false;
      if (leader() !== null) await this.#compare();
      this.#timer = null;
      if (leader() !== null) this.#plan();
    });
  }

  async #compare(): Promise<void> {
    const { serverId, ensemble, replica, clock, log, members, leader, isOkapi } = this.#parts;
    const [mismatch, before, { database }, served] = [
      this.#mismatch,
      this.#samples,
      replica,
      leader(),
    ];
    const asked = votersOf(members()).filter(
      (id) =>
        id !== serverId && !ensemble.witnesses.has(id) && (isOkapi(id) || !this.#apache.has(id)),
    );
    const replies = await Promise.all(asked.map((id) => this.#ask(id)));
    if (this.#isStopped || leader() !== served || replica.database !== database) return;
    this.#notBeforeMs =
      clock.monotonicMs() + Math.min(FIRST_DELAY_MS * 2 ** this.#count++, MAX_DELAY_MS);
    const own = [...before.slice(-1), ...this.#samples].sort((a, b) =>
      compareInt64(a.zxid, b.zxid),
    );
    const others = replies.filter((it): it is Reply => it?.leader === served && isIntact(it));
    const isQuorum = (ids: readonly ServerId[]): boolean =>
      areQuorum(
        others.filter(({ id }) => ids.includes(id)),
        members(),
      );
    const against = agreementAgainst(own, others, isQuorum);
    // The repair copies the leader's tree, so a learner waits until that is the quorum's.
    if (against !== null && (served === serverId || against.voters.includes(served!))) {
      this.#mismatch = null;
      this.#parts.onOutvoted(
        `the digest of the tree at zxid ${zxidToString(against.zxid)} differs from that of ${namesOf(against.voters)}`,
      );
      return;
    }
    if (mismatch === null) return;
    const agrees = ({ samples }: Reply): boolean =>
      samples.length === 0 || areEqualSince(own, samples, mismatch);
    const isSettled = others.length === asked.length && others.every(agrees);
    if (isSettled && this.#mismatch === mismatch) this.#mismatch = null;
    const hasLeaderTold =
      served === serverId || others.some((it) => it.id === served && it.samples.length > 0);
    if (this.#count !== ALERT_COUNT || (hasLeaderTold && others.every(agrees))) return;
    log.error(
      {
        zxid: zxidToString(mismatch),
        compared: others.flatMap((it) => (it.samples.length > 0 ? it.id : [])),
      },
      'members have different data, and no quorum shows whose is wrong, so nothing is replaced; start all voters, or compare the data (okapi snapshot compare) and rebuild the wrong member',
    );
  }

  async #ask(id: ServerId): Promise<Reply | null> {
    const { ensemble, members } = this.#parts;
    const { committed, proposed } = members();
    const line = proposed.servers.get(id) ?? committed.servers.get(id);
    const timeoutMs = ensemble.electionConnectTimeoutMs / 2;
    const reply = line && (await askSrvr(line, timeoutMs, this.#parts, TOPICS.digests));
    const report = reply && parseReport(id, reply);
    if (!reply || !report) return null;
    if (report.lineage === null) this.#apache.add(id);
    return { ...report, samples: parseSamples(reply.config ?? '') };
  }
}

/** Digests of a tree at several zxids, the oldest first. */
export type DigestSamples = readonly ZxidDigest[];

/** The samples of another voter that has lost nothing, and serves the same leader. */
type VoterSamples = { readonly id: ServerId; readonly samples: DigestSamples };

/** Voters that are a quorum, and have the same digest at a zxid. */
type Agreement = { readonly zxid: Zxid; readonly voters: readonly ServerId[] };

/** Returns a comment for the reply to a probe, with the last sample and some earlier ones. */
export function formatSamples(all: DigestSamples): string {
  const chosen = new Set([
    ...STEPS.flatMap((step) =>
      all.filter(({ zxid }) => zxid.lo % step === 0).slice(-COUNT_PER_STEP),
    ),
    ...all.slice(-1),
  ]);
  const words = all
    .filter((it) => chosen.has(it))
    .map(({ zxid, digest }) => ` ${int64ToHex(zxid)}:${int64ToHex(digest)}`);
  return PREFIX + words.join('');
}

/** Returns the samples in the reply to a probe; none if it has none, or invalid ones. */
export function parseSamples(config: string): DigestSamples {
  const [, text = ''] = /\n# digests ([^\n]*)/.exec(config) ?? [];
  const samples: ZxidDigest[] = [];
  for (const word of text.split(' ', MAX_SAMPLES)) {
    const [zxid, digest, ...rest] = word.split(':').map(int64FromHex);
    if (zxid === undefined || digest === undefined || rest.length > 0) return [];
    samples.push({ zxid, digest });
  }
  return samples;
}

/**
 * Returns the voters that outvote this server; null if there are none. The latest zxid counts at
 * which a quorum of the others agrees, and for which this server has a digest, too.
 */
export function agreementAgainst(
  own: DigestSamples,
  others: readonly VoterSamples[],
  isQuorum: (voters: readonly ServerId[]) => boolean,
): Agreement | null {
  for (const ours of own.toReversed()) {
    const theirs = others.flatMap(({ id, samples }) => {
      const found = sampleAt(samples, ours.zxid);
      return found === undefined ? [] : { id, digest: found.digest };
    });
    for (const { digest } of theirs) {
      const voters = theirs.filter((it) => equalInt64(it.digest, digest)).map(({ id }) => id);
      if (!isQuorum(voters)) continue;
      return equalInt64(digest, ours.digest) ? null : { zxid: ours.zxid, voters };
    }
  }
  return null;
}

/** Returns whether the last zxid that both have is at least `zxid`, and has the same digest. */
export function areEqualSince(own: DigestSamples, other: DigestSamples, zxid: Zxid): boolean {
  for (const ours of own.toReversed()) {
    if (compareInt64(ours.zxid, zxid) < 0) break;
    const theirs = sampleAt(other, ours.zxid);
    if (theirs !== undefined) return equalInt64(theirs.digest, ours.digest);
  }
  return false;
}

function sampleAt(samples: DigestSamples, zxid: Zxid): ZxidDigest | undefined {
  return samples.find((it) => equalInt64(it.zxid, zxid));
}
