import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { Log } from '../../../../lib/log.ts';
import type { Clock } from '../../../ports.ts';
import {
  areQuorum,
  areUnrelated,
  type KnownMembers,
  type PeerReport,
  votersOf,
} from '../joining/peer-report.ts';
import { type ProbeRound, TOPICS, topicOf } from '../joining/probe-round.ts';
import { hasLine, nextStepOf } from './next-step.ts';

/** The role of a leader that serves. */
type Leading = {
  readonly isChanging: boolean;
  readonly syncedIds: readonly ServerId[];
  change(to: QuorumConfig): void;
};

export type DeclaredMembersParts = {
  readonly serverId: ServerId;
  readonly lines: QuorumConfig;
  readonly readSize: () => Promise<number>;
  readonly membership: KnownMembers;
  /** Returns the role of this server if it leads and serves; else null. */
  readonly leading: () => Leading | null;
  readonly handOver: (to: ServerId) => void;
  /** Begins another probe round soon. */
  readonly wake: () => void;
  readonly clock: Clock;
  readonly random: () => number;
  readonly log: Log;
};

/** Number of failed readings of the size after which a stop counts as a restart. */
const MAX_READINGS = 3;
/** Time for which a server stays if it no longer reads that it is surplus, or seems removed. */
const DOUBT_LIMIT_MS = 30_000;

/**
 * Takes an ensemble to its declared size. In each probe round, a server reads the size, and applies
 * `nextStepOf` and `Decommission` to the replies.
 */
export class DeclaredMembers {
  readonly #parts: DeclaredMembersParts;
  /** The last reading, or why it has failed; null before the first. */
  #reading: number | Error | null = null;
  /** What kept this leader from its next step in the last round; else null. */
  #obstacle: string | null = null;
  #stop: { readonly decommission: Decommission; readonly done: () => void } | null = null;
  /** Whether this leader has been asked since its own last questions. */
  #wasAsked = false;
  /**
   * Followers whose questions since this leader's last step have said that they are leaving. Behind
   * a service mesh, a server that stops can still ask, but cannot be asked.
   */
  readonly #leaving = new Set<ServerId>();
  /** Servers that are leaving, and have asked this leader since its own last questions. */
  readonly #askers = new Set<ServerId>();

  constructor(parts: DeclaredMembersParts) {
    this.#parts = parts;
  }

  /** The declared size; null if it cannot be read. */
  get size(): number | null {
    return typeof this.#reading === 'number' ? this.#reading : null;
  }

  get sizeProblem(): string | null {
    const reading = this.#reading;
    return reading instanceof Error ? `the declared size is unknown: ${reading.message}` : null;
  }

  /** The servers that should be members; none if the size is 0 or unknown. */
  get ids(): readonly ServerId[] {
    return [...this.#parts.lines.voters].slice(0, this.size ?? 0);
  }

  /** Why the voters of a server that serves are not the declared ones; null if they are. */
  get pendingChange(): string | null {
    const { voters } = this.#parts.membership.committed;
    const { ids } = this;
    if (this.#obstacle !== null && this.#parts.leading() !== null) return this.#obstacle;
    const isReached = voters.size === ids.length && ids.every((id) => voters.has(id));
    if (isReached || ids.length === 0) return null;
    return `the leader has yet to change the voters from ${[...voters].join(', ')} to ${ids.join(', ')}`;
  }

  get isChanging(): boolean {
    return this.#parts.leading()?.isChanging === true;
  }

  get intent(): PeerReport['intent'] {
    return this.#stop?.decommission.intent ?? 'staying';
  }

  /** What this server's questions tell; see `TOPICS`. */
  get topic(): number {
    const { lines, serverId } = this.#parts;
    if (this.intent !== 'leaving') return TOPICS.report;
    return TOPICS.leaving + [...lines.voters].indexOf(serverId);
  }

  /** Whether a server that serves has a reason to ask the others. */
  get hasQuestions(): boolean {
    const { membership, lines, serverId, leading } = this.#parts;
    const { committed } = membership;
    if (this.#stop !== null) return true;
    if (leading() === null) return !committed.voters.has(serverId) && this.ids.includes(serverId);
    const hasLines = this.ids.every((id) => hasLine(committed, lines, id));
    return this.#wasAsked || !hasLines || this.pendingChange !== null;
  }

  /** Returns the declared servers that are not leaving. */
  wanted(others: readonly PeerReport[]): readonly ServerId[] {
    const all = [{ id: this.#parts.serverId, intent: this.intent }, ...others];
    return this.ids.filter((id) => {
      const reply = all.find((it) => it.id === id);
      return reply ? reply.intent !== 'leaving' : !this.#leaving.has(id);
    });
  }

  /** Whether a server may follow this one. */
  admits(id: ServerId): boolean {
    return [...votersOf(this.#parts.membership), ...this.ids].includes(id);
  }

  stop(): void {
    this.#stop?.done();
  }

  /** Resolves when this server may stop; see {@link Departure}. Must be called once. */
  leave(): Promise<void> {
    return new Promise((done) => {
      this.#stop = { decommission: new Decommission(), done };
      this.#parts.wake();
      void this.#noteIfSurplus(this.#stop.decommission);
    });
  }

  /** A running round can last for seconds, and the size can have risen again by the next one. */
  async #noteIfSurplus(decommission: Decommission): Promise<void> {
    const { readSize, lines, serverId, clock } = this.#parts;
    const size = await readSize().catch(() => 0);
    const isSurplus = size > 0 && [...lines.voters].indexOf(serverId) >= size;
    if (isSurplus) decommission.onSize(size, false, clock.monotonicMs());
  }

  /** Servers ask when they join or leave, so the size may have changed. */
  onAsked(from: ServerId): void {
    const leading = this.#parts.leading();
    if (leading === null) return;
    const id = [...this.#parts.lines.voters][topicOf(from) - TOPICS.leaving];
    if (id !== undefined && leading.syncedIds.includes(id)) this.#leaving.add(id);
    if (id !== undefined) this.#askers.add(id);
    this.#wasAsked = true;
    this.#parts.wake();
  }

  /**
   * Returns whom to ask besides the voters. Servers that are leaving can be the ensemble that has
   * superseded this one, although the size excludes them.
   */
  beginQuestions(): readonly ServerId[] {
    const ids = [...this.ids, ...this.#askers];
    this.#wasAsked = false;
    this.#askers.clear();
    return ids;
  }

  /** Begins a round. Resolves with what must be called with its replies, or null without any. */
  async beginRound(): Promise<(round: ProbeRound | null) => void> {
    const { serverId, clock } = this.#parts;
    // Only a reading that began after the stop counts for it.
    const stop = this.#stop;
    await this.#readSize();
    const isDeclared = this.ids.includes(serverId);
    if (stop?.decommission.onSize(this.size, isDeclared, clock.monotonicMs())) stop.done();
    return (round) => {
      this.#obstacle = round && this.#step(round);
      this.#leaving.clear();
      if (round !== null && stop?.decommission.onReplies(round, clock.monotonicMs())) stop.done();
    };
  }

  async #readSize(): Promise<void> {
    const { readSize, lines, log } = this.#parts;
    const before = this.size;
    const reading = await readSize().catch((error: Error) => error);
    const maxSize = lines.servers.size;
    this.#reading =
      typeof reading === 'number' && reading > maxSize
        ? new Error(`${reading} is more than the ${maxSize} server lines; lower the size`)
        : reading;
    const { size } = this;
    if (size !== null && size !== before) log.info({ size }, 'read the declared size');
  }

  /** Takes the next step if this server leads. Returns what that waits for; else null. */
  #step(round: ProbeRound): string | null {
    const { membership, handOver, log, random } = this.#parts;
    const leading = this.#parts.leading();
    if (leading === null || leading.isChanging) return null;
    const step = nextStepOf(round, membership.committed, leading.syncedIds);
    if (step.kind === 'wait') return step.waitsFor;
    // A voter can decline, for instance while it is drained.
    if (step.kind === 'hand over') handOver(step.to[Math.floor(random() * step.to.length)]!);
    if (step.kind === 'change') {
      log.info({ size: this.size, step: step.what }, 'changing the members');
      leading.change(step.members);
    }
    return null;
  }
}

/**
 * The stop of a server. One that is no longer declared keeps voting until it has been removed.
 *
 * It is removed even if the size rises again meanwhile: all surplus servers stop at once, and they
 * can be a majority.
 */
export class Decommission {
  #intent: PeerReport['intent'] = 'stopping';
  #readingCount = 0;
  #surplusAtMs = 0;
  /** Since when there is no leader, and no server that replies counts on this one. */
  #unneededSinceMs: number | null = null;

  get intent(): PeerReport['intent'] {
    return this.#intent;
  }

  /**
   * Returns whether the server may stop now.
   *
   * @param size as read after the stop began; null if it cannot be read
   * @param isDeclared whether that size includes this server
   */
  onSize(size: number | null, isDeclared: boolean, nowMs: number): boolean {
    // All servers stop, and return as the members that they were.
    if (size === 0) return true;
    if (size !== null && !isDeclared) this.#onSurplus(nowMs);
    if (this.#intent === 'leaving') return nowMs - this.#surplusAtMs >= DOUBT_LIMIT_MS;
    return size !== null || ++this.#readingCount >= MAX_READINGS;
  }

  /** Returns whether the server may stop now. Follows a call of `onSize`. */
  onReplies({ own, others }: ProbeRound, nowMs: number): boolean {
    const leaders = others.filter(({ id, leader }) => id === leader);
    const leader = leaders.find((it) => !areUnrelated(own, it));
    const isListedBy = ({ members }: PeerReport): boolean => votersOf(members).includes(own.id);
    if (this.#intent !== 'leaving') {
      if (leader?.wanted.length && !leader.wanted.includes(own.id)) this.#onSurplus(nowMs);
      return false;
    }
    if (leader === undefined) {
      if (own.leader !== null) return false;
      const isEmpty = own.members === null && !own.lineage?.hasZnodes;
      if (leaders.length > 0) return true;
      // The first server may be bootstrapping with this one.
      const isNeeded = [own, ...others].some(
        (it) => isListedBy(it) || !it.isSettled || it.wanted.includes(own.id),
      );
      this.#unneededSinceMs = isNeeded ? null : (this.#unneededSinceMs ?? nowMs);
      if (this.#unneededSinceMs === null) return false;
      return isEmpty || nowMs - this.#unneededSinceMs >= DOUBT_LIMIT_MS;
    }
    // A voter that has not stored the commit would need this server again after a crash.
    const voters = others.filter(
      (it) => it.leader === leader.id && votersOf(leader.members).includes(it.id),
    );
    const isForgotten = voters.every((it) => it.isSettled && !isListedBy(it));
    return isForgotten && areQuorum(voters, leader.members) && !leader.wanted.includes(own.id);
  }

  #onSurplus(nowMs: number): void {
    this.#intent = 'leaving';
    this.#surplusAtMs = nowMs;
  }
}
