import type { HistoryOrigin } from '../../../election/history-origin.ts';
import type { Network } from '../../../election/ports.ts';
import type { QuorumConfig } from '../../../election/quorum-config.ts';
import type { ServerId } from '../../../election/server-id.ts';
import type { LookInput } from '../../../election/vote/election-events.ts';
import { type Candidate, compareHistories } from '../../../election/vote/vote.ts';
import type { Log } from '../../../lib/log.ts';
import type { Clock } from '../../ports.ts';
import { type Admission, admissionOf } from './admission.ts';
import { Departure } from './departure.ts';
import { hasLine, nextStepOf } from './next-step.ts';
import {
  formatReport,
  type KnownMembers,
  type PeerReport,
  type Position,
  votersOf,
} from './peer-report.ts';
import { askServers, type RollCall } from './roll-call.ts';
import { Rounds } from './rounds.ts';

/** The members as this server knows them; see Membership. */
type OwnMembers = KnownMembers & {
  readonly isKnown: boolean;
  readonly isStored: boolean;
  readonly hasForgotten: boolean;
  readonly earlierVoters: readonly ServerId[];
  assume(members: KnownMembers): void;
  confirm(): void;
  commit(config: QuorumConfig): boolean;
};

/** The member whose ensemble has a declared size. */
export type DeclaringMember = {
  readonly membership: OwnMembers;
  readonly position: () => Position;
  readonly origin: () => HistoryOrigin;
  readonly hasRole: () => boolean;
  /** Returns the leader whose history this server serves; null if there is none. */
  readonly leader: () => ServerId | null;
  /** Returns the role of this server if it leads and serves; else null. */
  readonly leading: () => { readonly isChanging: boolean; change(to: QuorumConfig): void } | null;
  readonly handOver: (to: ServerId) => void;
  /** Ends a running election, because `limits` is about to change. */
  readonly lookAgain: () => void;
};

export type DeclaredMembersParts = {
  readonly serverId: ServerId;
  readonly lines: QuorumConfig;
  readonly readSize: () => Promise<number>;
  /** Time limit of a question to another server, in ms. */
  readonly timeoutMs: number;
  readonly member: DeclaringMember;
  readonly network: Network;
  readonly clock: Clock;
  readonly random: () => number;
  readonly log: Log;
};

/** Restrictions of a server in an election. */
export type VoteLimits = Pick<LookInput, 'stands' | 'votesFor' | 'follows'>;

/** Interval at which the size is read while nothing is to be done. */
const IDLE_DELAY_MS = 5000;
/** Longest interval of questions while the ensemble waits. */
const MAX_WAITING_DELAY_MS = 2000;
/** Time limit of the first questions, which delay the vote of a restarted member. */
const FIRST_TIMEOUT_MS = 1000;
/** Time for which no reply may speak against founding; longer than the interval of questions. */
const FOUNDING_DELAY_MS = 2500;
/** Time for which the ensemble may wait for one thing before that is logged. */
const WARN_AFTER_MS = 3000;
const SYNCHRONIZING = 'the leader synchronizes its followers';

/**
 * Takes an ensemble to its declared size. In each round, a server reads the size, asks the other
 * servers if it has a reason, and applies `admissionOf`, `nextStepOf` and `Departure`.
 */
export class DeclaredMembers {
  readonly #parts: DeclaredMembersParts;
  readonly #rounds: Rounds;
  /** The last reading, or why it has failed; null before the first. */
  #reading: number | Error | null = null;
  /** Replies of the last round. */
  #others: readonly PeerReport[] = [];
  /** See `RollCall.holders`. */
  readonly #holders = new Set<ServerId>();
  #limits: VoteLimits | null = null;
  /** Identifies `#limits`. */
  #limitsKey = '';
  #waiting: { readonly text: string; readonly sinceMs: number; isLogged: boolean } | null = null;
  #stop: { readonly departure: Departure; readonly done: () => void } | null = null;
  /** Whether this leader has been asked since its own last questions. */
  #wasAsked = false;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #foundableSinceMs: number | null = null;

  constructor(parts: DeclaredMembersParts) {
    this.#parts = parts;
    this.#rounds = new Rounds(parts.clock, () => this.#round());
  }

  /** The declared size; null if it cannot be read. */
  get size(): number | null {
    return typeof this.#reading === 'number' ? this.#reading : null;
  }

  /** Why the ensemble does not serve with the declared members, with a remedy; else null. */
  get waitsFor(): string | null {
    return this.#waiting?.text ?? null;
  }

  /** How this server may take part in an election; null if it may not. */
  get limits(): VoteLimits | null {
    return this.#limits;
  }

  /** Why clients should not be sent to this server, as far as the members decide; else null. */
  get readinessProblem(): string | null {
    const { member, serverId } = this.#parts;
    if (member.leader() === null) return this.waitsFor;
    // A rolling upgrade restarts the servers without the key only when this one is ready.
    const isUpgrading = this.#others.some(({ hasKey }) => !hasKey);
    const hasVote = member.membership.committed.voters.has(serverId);
    return hasVote || isUpgrading ? null : 'this server has no vote';
  }

  start(): void {
    this.#rounds.start();
  }

  stop(): void {
    this.#rounds.stop();
    this.#stop?.done();
  }

  /** Resolves when this server may stop; see {@link Departure}. Must be called once. */
  leave(): Promise<void> {
    return new Promise((done) => {
      this.#stop = { departure: new Departure(), done };
      this.#rounds.wake();
      void this.#noteIfSurplus(this.#stop.departure);
    });
  }

  /** A running round can last for seconds, and the size can have risen again by the next one. */
  async #noteIfSurplus(departure: Departure): Promise<void> {
    const { readSize, lines, serverId, clock } = this.#parts;
    const size = await readSize().catch(() => 0);
    const isSurplus = size > 0 && [...lines.voters].indexOf(serverId) >= size;
    if (isSurplus) departure.onSize(size, false, clock.monotonicMs());
  }

  /** Whether a server may follow this one. */
  admits(id: ServerId): boolean {
    return this.#expected.includes(id);
  }

  /** Returns the reply to a question of another server. */
  onProbe(): string {
    this.#askedAtMs = this.#parts.clock.monotonicMs();
    // Servers ask when they join or leave, so the size may have changed.
    if (this.#parts.member.leading() !== null) {
      this.#wasAsked = true;
      this.#rounds.wake();
    }
    return formatReport(this.#own);
  }

  /** Called when this server has the history of an established leader on its disk. */
  onServing(): void {
    this.#parts.member.membership.confirm();
    this.#limits = {};
    this.#limitsKey = 'vote';
    this.#waitFor(this.#progressText);
    this.#rounds.wake();
  }

  /** Called when the members have changed, or this server has lost its leader. */
  onChanged(): void {
    this.#rounds.wake();
  }

  get #declared(): readonly ServerId[] {
    return [...this.#parts.lines.voters].slice(0, this.size ?? 0);
  }

  get #expected(): readonly ServerId[] {
    return [...votersOf(this.#parts.member.membership), ...this.#declared];
  }

  get #own(): PeerReport {
    const { member, serverId: id } = this.#parts;
    const { committed, proposed, isKnown, isStored, earlierVoters } = member.membership;
    const intent = this.#stop?.departure.intent ?? 'staying';
    const leaving = [{ id, intent }, ...this.#others].filter((it) => it.intent === 'leaving');
    return {
      id,
      hasKey: true,
      members: isKnown ? { committed, proposed } : null,
      isSettled: isStored && member.leading()?.isChanging !== true,
      earlierVoters,
      position: member.position(),
      origin: member.origin(),
      leader: member.leader(),
      wanted: this.#declared.filter((one) => !leaving.some((it) => it.id === one)),
      intent,
    };
  }

  /** Resolves with the time until the next round, in ms. */
  async #round(): Promise<number> {
    const { lines, serverId, clock, network } = this.#parts;
    const stop = this.#stop;
    const timeoutMs = this.#reading === null ? FIRST_TIMEOUT_MS : this.#parts.timeoutMs;
    await this.#readSize();
    if (this.#rounds.isStopped) return IDLE_DELAY_MS;
    const declared = this.#declared;
    const isDeclared = declared.includes(serverId);
    if (stop?.departure.onSize(this.size, isDeclared, clock.monotonicMs())) this.stop();
    // With TLS, questions of all to all would delay the connections to the new leader.
    if (this.#isSynchronizing) {
      this.#waitFor(SYNCHRONIZING);
      return MAX_WAITING_DELAY_MS;
    }
    if (this.#rounds.isStopped || !this.#hasQuestions) {
      this.#others = [];
      this.#waitFor(this.#progressText);
      return IDLE_DELAY_MS;
    }
    this.#wasAsked = false;
    this.#others = await this.#ask(timeoutMs);
    if (this.#rounds.isStopped) return IDLE_DELAY_MS;
    for (const { id, members, origin } of this.#others) {
      if (members !== null || origin?.hasZnodes) this.#holders.add(id);
      else this.#holders.delete(id);
    }
    const holders = [...this.#holders];
    const { hasForgotten } = this.#parts.member.membership;
    const call = { own: this.#own, hasForgotten, holders, others: this.#others, lines, declared };
    this.#waitFor(this.#actOn({ ...call, network }));
    if (stop?.departure.onReplies(call, clock.monotonicMs())) this.stop();
    const waitedMs = clock.monotonicMs() - (this.#waiting?.sinceMs ?? clock.monotonicMs());
    const isLeaving = stop?.departure.intent === 'leaving';
    return stop !== null && !isLeaving ? 0 : Math.min(waitedMs / 4, MAX_WAITING_DELAY_MS);
  }

  /** Asks undeclared servers only if they can matter, because DNS caches that a name is absent. */
  async #ask(timeoutMs: number): Promise<readonly PeerReport[]> {
    const { member, lines, serverId } = this.#parts;
    const unasked = new Set([...lines.voters].filter((id) => id !== serverId));
    const ask = (ids: readonly ServerId[]): Promise<readonly PeerReport[]> => {
      const servers = ids.filter((id) => unasked.delete(id)).map((id) => lines.servers.get(id)!);
      return askServers(servers, timeoutMs, this.#parts);
    };
    const { isKnown } = member.membership;
    const first = await ask(isKnown ? this.#expected : this.#declared);
    if (isKnown || this.#rounds.isStopped) return first;
    const leader = first.find((it) => it.leader === it.id);
    return [...first, ...(await ask(leader ? votersOf(leader.members) : [...unasked]))];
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

  /** Whether this server is a voter that knows the next leader, and does not serve yet. */
  get #isSynchronizing(): boolean {
    const { member, serverId } = this.#parts;
    const { isKnown, committed } = member.membership;
    return (
      isKnown && committed.voters.has(serverId) && member.hasRole() && member.leader() === null
    );
  }

  /** A voter that follows, and the leader of the declared members, cause no traffic. */
  get #hasQuestions(): boolean {
    const { member, lines, serverId } = this.#parts;
    const { committed } = member.membership;
    if (this.#stop !== null || member.leader() === null) return true;
    if (member.leading() === null) {
      return !committed.voters.has(serverId) && this.#declared.includes(serverId);
    }
    const hasLines = this.#declared.every((id) => hasLine(committed, lines, id));
    return this.#wasAsked || !hasLines || this.#progressText !== null;
  }

  get #progressText(): string | null {
    const { voters } = this.#parts.member.membership.committed;
    const declared = this.#declared;
    const isReached = voters.size === declared.length && declared.every((id) => voters.has(id));
    if (isReached || declared.length === 0) return null;
    return `the leader has yet to change the voters from ${[...voters].join(', ')} to ${declared.join(', ')}`;
  }

  /** Returns what the ensemble waits for afterwards. */
  #actOn(call: RollCall): string | null {
    const { member, log, random } = this.#parts;
    if (!member.hasRole()) {
      return member.membership.isStored
        ? this.#admit(this.#withFoundingDelay(admissionOf(call)))
        : 'the members are not on disk yet';
    }
    if (call.own.leader === null) return SYNCHRONIZING;
    const leading = member.leading();
    if (leading === null || leading.isChanging) return this.#progressText;
    const step = nextStepOf(call, member.membership.committed);
    if (step.kind === 'wait') return step.waitsFor;
    // A voter can decline, for instance while it is drained.
    if (step.kind === 'hand over') member.handOver(step.to[Math.floor(random() * step.to.length)]!);
    if (step.kind === 'change') {
      log.info({ size: this.size, step: step.what }, 'changing the members');
      leading.change(step.members);
    }
    return this.#progressText;
  }

  /** Surplus servers with data can still run, and the first questions of a new pod can be lost. */
  #withFoundingDelay(admission: Admission): Admission {
    const nowMs = this.#parts.clock.monotonicMs();
    this.#foundableSinceMs = admission.kind === 'found' ? (this.#foundableSinceMs ?? nowMs) : null;
    if (this.#foundableSinceMs === null) return admission;
    if (this.#others.length === 0 && nowMs - this.#askedAtMs < 2 * FOUNDING_DELAY_MS) {
      return {
        kind: 'wait',
        waitsFor: 'a server asks this one, and cannot be asked; check DNS and the network',
      };
    }
    if (nowMs - this.#foundableSinceMs >= FOUNDING_DELAY_MS) return admission;
    return { kind: 'wait', waitsFor: 'this server is about to found the ensemble' };
  }

  #admit(admission: Admission): string {
    const { member, log } = this.#parts;
    const { membership } = member;
    const key = admission.kind === 'catch up' ? JSON.stringify(admission) : admission.kind;
    const isNew = key !== this.#limitsKey;
    if (isNew) member.lookAgain();
    this.#limitsKey = key;
    this.#limits = limitsOf(admission, this.#parts.serverId);
    switch (admission.kind) {
      case 'wait':
        return admission.waitsFor;
      case 'found':
      case 'adopt':
        log.info({ voters: [...admission.members.voters] }, 'storing the first members');
        membership.assume({ committed: admission.members, proposed: admission.members });
        membership.confirm();
        return 'the members are not on disk yet';
      case 'vote':
        membership.commit(admission.latest);
        return admission.waitsFor;
      case 'catch up':
        if (isNew) membership.assume(admission.members);
        return 'this server looks for the leader that has all data';
    }
  }

  #waitFor(reason: string | null): void {
    const { clock, log } = this.#parts;
    const reading = this.#reading;
    const unusable =
      reading instanceof Error ? `the declared size is unknown: ${reading.message}` : null;
    const text = [reason, unusable].filter((it) => it !== null).join('; ');
    const nowMs = clock.monotonicMs();
    if (text !== this.#waiting?.text) {
      this.#waiting = text === '' ? null : { text, sinceMs: nowMs, isLogged: false };
    } else if (!this.#waiting.isLogged && nowMs - this.#waiting.sinceMs >= WARN_AFTER_MS) {
      this.#waiting.isLogged = true;
      log.warn({ size: this.size, reason: text }, 'waiting for the declared members');
    }
  }
}

function limitsOf(admission: Admission, serverId: ServerId): VoteLimits | null {
  // A vote for this server can be from before it lost its disk, and name a history that it lacks.
  const isOther = ({ leader }: Candidate): boolean => leader !== serverId;
  if (admission.kind === 'vote') return { votesFor: isOther };
  if (admission.kind !== 'catch up') return null;
  const { floor, leaders, stands } = admission;
  const votesFor = (it: Candidate): boolean =>
    isOther(it) && floor !== null && compareHistories(it, floor) >= 0;
  return { stands, votesFor, follows: (it) => leaders.includes(it.leader) || votesFor(it) };
}
