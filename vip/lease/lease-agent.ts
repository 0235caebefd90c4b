import assert from 'node:assert';
import { FenceOrders } from './fence-orders.ts';
import type {
  Beat,
  Health,
  LeaseInput,
  LeaseOutput,
  LeaseProblem,
  LeaseState,
} from './lease-events.ts';
import { requestPath } from './lease-paths.ts';
import { freedRecord, type LeaseRecord, type Term, termKey } from './lease-record.ts';
import { LeaseRecords } from './lease-records.ts';
import type { LeaseSettings } from './lease-settings.ts';
import { guardMs, priorityDelayMs, renewalIntervalMs } from './lease-timing.ts';
import { decodeRequest, encodeRequest, type MoveRequest, NO_REQUEST } from './move-request.ts';
import type { GrantRequest, ReadResult, WriteResult } from './ports.ts';
import {
  boundUntilMs,
  type Candidate,
  claimOn,
  isMember,
  mayTakeAtMs,
  takeReason,
} from './take-over.ts';
import { WakeUp } from './wake-up.ts';
import { type Observed, WatchedNodes } from './watched-nodes.ts';

/** The lease that the ensemble has confirmed to this agent. */
type Lease = {
  /** The record as written last. */
  readonly record: LeaseRecord;
  /** Time at which the last confirmed renewal was sent. */
  readonly sentMs: number;
  /** End of the lease. Grants of all peers extend it. */
  endMs: number;
  /** The same without grants. */
  confirmedEndMs: number;
  /** Time beyond which no beat extends the lease; 0 unless the record certainly names a term. */
  limitMs: number;
  /** Time of the next renewal, unless the heartbeat carries the lease. */
  renewAtMs: number;
  /** Whether a renewal has failed: another machine may hold the addresses. */
  isInDoubt: boolean;
};

type HandOver = { readonly machine: string; readonly name: string; readonly isCommand: boolean };

/** Part of the lease time that is left when a holder begins to ask its peers. */
const ASK_LEAD = 0.4;

/** Number of rounds whose grants still count. */
const MAX_ROUNDS = 8;

/**
 * Decides when this machine answers for the addresses of one instance. Pure: time is an argument of
 * every step, and everything else an input or an output.
 *
 * Invariants, which keep two machines from answering:
 * - A write replaces a record only in the version in which this agent has judged it. A renewal
 *   replaces only a record that names this machine.
 * - The lease begins when its write was sent, and the fence closes before the lease ends.
 * - A record is freed only after the fence has confirmed silence.
 * - A record that names another machine is replaced only after it has not changed for its lease
 *   time and a guard since this agent observed it, and never against a grant. If it names a
 *   heartbeat, the shorter lease time of that suffices once its term is over.
 * - A beat extends the lease only while each record that this agent has sent since the last
 *   confirmed one names the term of the beat, and not beyond the lease time in any of them.
 */
export class LeaseAgent {
  readonly #settings: LeaseSettings;
  readonly #wakeUp: WakeUp = new WakeUp();
  readonly #records: LeaseRecords;
  readonly #requests: WatchedNodes<MoveRequest | null>;
  readonly #fence: FenceOrders = new FenceOrders();
  readonly #grants: PeerGrants;
  readonly #handOverRequests: HandOverRequests = new HandOverRequests(this.#wakeUp);
  readonly #reports: LeaseReports = new LeaseReports();
  #startedMs: number | null = null;
  #wasOpen = false;
  #health: Health | null = null;
  #isOccupied = false;
  #lease: Lease | null = null;
  /** Machine to which the addresses go next; null to keep them. */
  #handOver: HandOver | null = null;
  /** Time at which a stop ends, whether the record could be freed or not; null without a stop. */
  #leaveByMs: number | null = null;
  /** Reason of an attempt to take the addresses whose result is unknown. */
  #attempt: string | null = null;
  #isRefused = false;
  #beat: Beat | null = null;
  /** Whether the last step has left the fence to the heartbeat. */
  #isCarried = false;
  /** Time of the last `renew`. */
  #renewFromMs = 0;
  /** The terms that the records of other machines name, see `Candidate.termEnds`. */
  #termEnds = new Map<string, number>();

  /**
   * @param nonce a random integer of 32 bits: the questions of this agent are numbered from it on,
   *   and must not repeat those of an earlier agent
   */
  constructor(settings: LeaseSettings, nonce: number) {
    this.#settings = settings;
    this.#grants = new PeerGrants(settings.peers, nonce);
    this.#records = new LeaseRecords(settings, this.#wakeUp);
    this.#requests = new WatchedNodes(settings.paths.map(requestPath), {
      decode: decodeRequest,
      initial: NO_REQUEST,
    });
  }

  /** Time at which `timeout` is due; undefined if there is none. */
  get deadline(): number | undefined {
    return this.#wakeUp.deadline;
  }

  /** Whether the agent neither keeps a lease nor has a write in flight. */
  get isIdle(): boolean {
    return (this.#lease === null || !this.#wantsAddresses) && !this.#records.isWriting;
  }

  /**
   * Receives the state of the heartbeat, before a step.
   *
   * @param beat null if the lease is to be renewed by its record
   * @param gateEndMs time until which the gate may have been opened for this instance
   */
  setHeartbeat(beat: Beat | null, gateEndMs: number): void {
    this.#beat = beat;
    const lease = this.#lease;
    if (lease === null) return;
    if (this.#isCarried) this.#fence.mayPassUntil(gateEndMs);
    const isRenewed = this.#wantsAddresses && beat !== null && names(lease.record, beat.term);
    const beatEndMs = isRenewed ? beat.endMs : 0;
    const endMs = Math.max(Math.min(beatEndMs, lease.limitMs), this.#isCarried ? gateEndMs : 0);
    lease.confirmedEndMs = Math.max(lease.confirmedEndMs, endMs);
    lease.endMs = Math.max(lease.endMs, endMs);
  }

  step(nowMs: number, input: LeaseInput): LeaseOutput[] {
    const out: LeaseOutput[] = [];
    if (this.#reports.state === 'stopped') return out;
    this.#accept(nowMs, input, out);
    this.#wakeUp.clear();
    const isReady = this.#health !== null || this.#leaveByMs !== null;
    if (this.#startedMs !== null && isReady) this.#decide(nowMs, out);
    return out;
  }

  // --- inputs

  #accept(nowMs: number, input: LeaseInput, out: LeaseOutput[]): void {
    switch (input.kind) {
      case 'start':
        this.#startedMs = nowMs;
        this.#wasOpen = input.isOpen;
        break;
      case 'timeout':
        break;
      case 'read':
        this.#onRead(nowMs, input, out);
        break;
      case 'changed':
        this.#records.onChanged(input.path);
        this.#requests.onChanged(input.path);
        break;
      case 'created':
        this.#records.onCreated(nowMs, input.path);
        this.#requests.onCreated(nowMs, input.path);
        break;
      case 'written':
        this.#onWritten(nowMs, input.result);
        break;
      case 'fence':
        this.#onFence(nowMs, input, out);
        break;
      case 'fenceRepaired':
        this.#fence.forgetOpening();
        break;
      case 'termOver': {
        const key = termKey(input.term);
        if (this.#termEnds.get(key) === Number.POSITIVE_INFINITY) this.#termEnds.set(key, nowMs);
        break;
      }
      case 'renew':
        this.#renewFromMs = nowMs;
        break;
      case 'health':
        this.#onHealth(nowMs, input.health);
        break;
      case 'occupied':
        this.#isOccupied = input.isOccupied;
        break;
      case 'move':
        this.#post(this.#settings.paths, { kind: 'move', to: input.to }, out);
        break;
      case 'toldLate': {
        const { paths, machine } = this.#settings;
        if (this.#lease === null) this.#post(paths.slice(0, 1), { kind: 'repeat', machine }, out);
        break;
      }
      case 'leave':
        this.#leaveByMs ??= nowMs + this.#settings.leaseMs;
        this.#reports.why = 'stopped by command';
        break;
      case 'asked':
        this.#onAsked(nowMs, input, out);
        break;
      case 'granted':
        this.#onGranted(input.peer, input.round);
        break;
    }
  }

  #onHealth(nowMs: number, health: Health): void {
    if (health.isFaulty !== (this.#health?.isFaulty ?? false)) {
      this.#reports.why = health.isFaulty ? faultReason(health) : recoveryReason(this.#health);
    }
    this.#health = health;
    // The other machines decide by the priority in the record.
    if (this.#lease !== null) this.#lease.renewAtMs = nowMs;
  }

  #onRead(
    nowMs: number,
    { path, result }: { readonly path: string; readonly result: ReadResult },
    out: LeaseOutput[],
  ): void {
    if (this.#records.has(path)) {
      this.#records.onRead(nowMs, path, result, out);
      if (result.kind !== 'unknown') this.#isRefused = result.kind === 'refused';
      return;
    }
    const request = this.#requests.onRead(nowMs, path, result, out)?.value ?? null;
    if (request !== null) this.#onRequest(nowMs, request, out);
  }

  #onRequest(nowMs: number, request: MoveRequest, out: LeaseOutput[]): void {
    const lease = this.#lease;
    const { machine, name, leaseMs } = this.#settings;
    const priority = this.#health?.priority ?? 0;
    if (request.kind === 'move') {
      if (lease !== null || (request.to !== null && request.to !== name)) return;
      const fromMs = nowMs + priorityDelayMs(priority, leaseMs);
      this.#handOverRequests.onCommand(this.#records.epoch, fromMs);
      return;
    }
    if (lease === null || request.machine === machine || !this.#wantsAddresses) return;
    if (request.kind === 'repeat') {
      out.push({ kind: 'repeat' });
      return;
    }
    const isStronger =
      request.priority > priority && (this.#health?.hasLostPoints || !lease.record.isMoved);
    if (request.isCommand || isStronger) this.#handOver = request;
  }

  #onWritten(nowMs: number, result: WriteResult): void {
    const write = this.#records.onResult(nowMs, result);
    if (write === null) {
      if (result.kind === 'unknown' || this.#lease === null) return;
      this.#lease.isInDoubt = true;
      this.#lease.limitMs = 0;
      return;
    }
    const { record, sentMs, wallMs, why } = write;
    if (why !== null) this.#reports.why = why;
    this.#attempt = null;
    if (record.holder === null) {
      this.#handOver = null;
      return;
    }
    const { leaseMs, machine } = this.#settings;
    assert(record.holder === machine, 'a machine writes no record that names another holder');
    assert(sentMs <= nowMs, 'a lease counts from a time in the past');
    if (this.#lease === null && why === null) this.#reports.why = 'a late renewal is confirmed';
    this.#lease = {
      record: { ...record, sinceMs: record.sinceMs ?? wallMs },
      sentMs,
      endMs: Math.max(sentMs + leaseMs, this.#lease?.endMs ?? 0),
      confirmedEndMs: Math.max(sentMs + leaseMs, this.#lease?.confirmedEndMs ?? 0),
      limitMs: record.heartbeat === undefined ? 0 : sentMs + record.leaseMs,
      renewAtMs: sentMs + renewalIntervalMs(leaseMs),
      isInDoubt: false,
    };
  }

  #onFence(
    nowMs: number,
    result: Extract<LeaseInput, { kind: 'fence' }>,
    out: LeaseOutput[],
  ): void {
    const lease = this.#wantsAddresses ? this.#lease : null;
    if (!this.#fence.onResult(nowMs, result)) return;
    // A gate keeps only those addresses open that are in place and reported.
    if (lease === null) {
      this.#fence.forgetOpening();
      return;
    }
    const hasTerm = lease.record.heartbeat !== undefined;
    out.push({ kind: 'keepAddresses', validMs: lease.endMs - nowMs, hasTerm });
    this.#report('master', out);
  }

  /** Grants the lease to a peer, if this machine has nothing to do with the addresses. */
  #onAsked(
    nowMs: number,
    { peer, request }: { readonly peer: string; readonly request: GrantRequest },
    out: LeaseOutput[],
  ): void {
    const { onEnsembleLoss, peers } = this.#settings;
    const isIdle = this.#lease === null && !this.#records.isWriting && this.#fence.isSilent(nowMs);
    if (!isIdle || onEnsembleLoss !== 'askPeers' || !peers.includes(peer)) return;
    this.#grants.give(nowMs, { peer, request }, out);
  }

  #onGranted(peer: string, round: number): void {
    const sentMs = this.#grants.onGrant(peer, round);
    if (sentMs === null || this.#lease === null) return;
    this.#lease.endMs = Math.max(this.#lease.endMs, sentMs + this.#settings.leaseMs);
  }

  // --- decisions

  get #wantsAddresses(): boolean {
    const isHealthy = this.#health !== null && !this.#health.isFaulty && !this.#health.isDelayed;
    return isHealthy && this.#leaveByMs === null && this.#handOver === null;
  }

  #decide(nowMs: number, out: LeaseOutput[]): void {
    this.#wakeUp.at(this.#requests.read(nowMs, out));
    this.#checkLease(nowMs);
    if (this.#lease === null || this.#lease.isInDoubt) {
      this.#wakeUp.at(this.#records.read(nowMs, out));
    }
    const wasCarried = this.#isCarried;
    this.#isCarried = false;
    this.#watchTerms(out);
    if (this.#lease === null) this.#seek(nowMs, out);
    else if (this.#wantsAddresses) this.#keep(nowMs, { lease: this.#lease, wasCarried }, out);
    else this.#free(nowMs, this.#settings.paths, out);
    if (this.#lease !== null && !this.#isCarried) this.#wakeUp.at(this.#lease.endMs);
    this.#settle(nowMs, out);
  }

  /** Gives the lease up if it has ended, or if another machine has the addresses. */
  #checkLease(nowMs: number): void {
    const lease = this.#lease;
    if (lease === null) return;
    const records = lease.isInDoubt ? this.#records.current : null;
    const other = records?.find((it) => !this.#records.isMine(it));
    if (other !== undefined) {
      if (other.value.holder !== null) this.#reports.why = `${other.value.name} has taken over`;
    } else if (nowMs >= lease.endMs) {
      this.#reports.why = 'the ensemble has not confirmed the lease in time';
    } else {
      if (records !== null) lease.isInDoubt = false;
      return;
    }
    this.#lease = null;
    this.#fence.forgetOpening();
    this.#reports.isLate = true;
    // A hand-over goes on as long as the records name this machine, see `#seek`.
    if (other !== undefined) this.#handOver = null;
    this.#records.refresh();
  }

  /** Renews the lease, and lets the addresses pass the fence as long as it lasts. */
  #keep(
    nowMs: number,
    { lease, wasCarried }: { readonly lease: Lease; readonly wasCarried: boolean },
    out: LeaseOutput[],
  ): void {
    const { leaseMs, onEnsembleLoss } = this.#settings;
    const leadMs = onEnsembleLoss === 'askPeers' ? leaseMs * ASK_LEAD : 0;
    const beat = this.#beat;
    const isRenewedByBeat =
      beat !== null &&
      names(lease.record, beat.term) &&
      nowMs < beat.endMs - leadMs &&
      !this.#wakeUp.isDue(nowMs, lease.limitMs - leaseMs);
    const { priority, hasLostPoints } = this.#standing;
    const isOutdated =
      lease.sentMs < this.#renewFromMs ||
      lease.record.priority !== priority ||
      lease.record.hasLostPoints !== hasLostPoints;
    const renewAtMs =
      isRenewedByBeat && !isOutdated ? lease.sentMs + lease.record.leaseMs / 2 : lease.renewAtMs;
    if (!lease.isInDoubt && this.#wakeUp.isDue(nowMs, renewAtMs)) this.#renew(nowMs, lease, out);
    if (isRenewedByBeat && this.#fence.isOpened) {
      this.#isCarried = true;
      const carriage = { term: beat.term.term, limitMs: lease.limitMs, leadMs };
      out.push({ kind: 'carry', carriage, isAgain: wasCarried });
      return;
    }
    if (wasCarried) this.#fence.forgetOpening();
    this.#reports.hasTaken = true;
    if (this.#wakeUp.isDue(nowMs, this.#fence.retryAtMs))
      this.#fence.extend(nowMs, lease.endMs, out);
    if (onEnsembleLoss !== 'askPeers') return;
    const askAtMs = Math.max(lease.confirmedEndMs - leadMs, this.#grants.askAtMs);
    if (!this.#wakeUp.isDue(nowMs, askAtMs)) return;
    this.#grants.ask(nowMs, leaseMs, out);
    this.#wakeUp.at(this.#grants.askAtMs);
  }

  #renew(nowMs: number, lease: Lease, out: LeaseOutput[]): void {
    const { heartbeat, ...last } = lease.record;
    const record = { ...last, ...this.#standing, ...this.#duration(nowMs) };
    const { paths } = this.#settings;
    if (!this.#records.replace(nowMs, { paths, record, why: null }, out)) return;
    // From now on, other machines may judge by either record.
    const hasSameTerm = heartbeat !== undefined && names(record, heartbeat);
    lease.limitMs = hasSameTerm ? Math.min(lease.limitMs, nowMs + record.leaseMs) : 0;
  }

  /** Returns the fields of a record that say for how long it counts. */
  #duration(nowMs: number): Pick<LeaseRecord, 'leaseMs' | 'heartbeat'> {
    const beat = this.#beat;
    if (beat === null || nowMs >= beat.endMs) return { leaseMs: this.#settings.leaseMs };
    return { leaseMs: beat.recordLeaseMs, heartbeat: beat.term };
  }

  /** Asks for the end of the terms that the records of other machines name. */
  #watchTerms(out: LeaseOutput[]): void {
    const records = this.#lease === null ? (this.#records.latest ?? []) : [];
    const terms = new Map<string, Term>();
    for (const record of records) {
      const { heartbeat } = record.value;
      if (heartbeat === undefined || this.#records.isMine(record)) continue;
      terms.set(termKey(heartbeat), heartbeat);
    }
    const ends = this.#termEnds;
    const keys = [...terms.keys()];
    if (keys.length === ends.size && keys.every((key) => ends.has(key))) return;
    this.#termEnds = new Map(keys.map((key) => [key, ends.get(key) ?? Number.POSITIVE_INFINITY]));
    out.push({ kind: 'watchTerms', terms: [...terms.values()] });
  }

  /** Frees records of this machine: silence comes first, then the record, then the address. */
  #free(nowMs: number, paths: readonly string[], out: LeaseOutput[]): void {
    if (!this.#isSilenced(nowMs, out)) return;
    if (this.#lease?.isInDoubt === true) return;
    const records = this.#records.latest?.filter(({ path }) => paths.includes(path)) ?? [];
    const last = this.#records.latestOf(records);
    const { machine = null, isCommand = false, name = null } = this.#handOver ?? {};
    const freed = freedRecord(last, { reservedFor: machine, isMoved: isCommand });
    assert(this.#fence.isSilent(nowMs), 'a record is freed only behind a closed fence');
    // From now on the record may be free, whatever the reply says: this lease must not open the
    // fence again. If the machine is wanted again, it takes the addresses anew.
    if (!this.#records.replace(nowMs, { paths, record: freed, why: null }, out)) return;
    this.#lease = null;
    if (name !== null) this.#reports.why = `handed over to ${name}`;
    else
      this.#reports.why =
        this.#leaveByMs === null ? faultReason(this.#health) : 'stopped by command';
  }

  /** Takes the addresses when this is allowed, and asks their holder for them. */
  #seek(nowMs: number, out: LeaseOutput[]): void {
    const records = this.#records.current;
    this.#reportProblem(records, out);
    if (records === null || this.#records.isWriting) return;
    const me = this.#candidate;
    const mine = records.filter((it) => this.#records.isMine(it));
    if (mine.length === 0) this.#handOver = null;
    if (!this.#wantsAddresses) {
      const boundMs = Math.max(0, ...mine.map(({ value }) => boundUntilMs(value, me)));
      const paths = mine.map(({ path }) => path);
      if (paths.length > 0 && this.#wakeUp.isDue(nowMs, boundMs)) this.#free(nowMs, paths, out);
      return;
    }
    const isFree = !this.#isOccupied || mine.length === records.length;
    const takeAtMs = Math.max(...records.map((record) => mayTakeAtMs(record, me)));
    if (isFree && this.#wakeUp.isDue(nowMs, takeAtMs)) this.#take(nowMs, records, out);
    else if (isFree) this.#requestHandOver(nowMs, records, out);
  }

  #take(nowMs: number, records: readonly Observed<LeaseRecord>[], out: LeaseOutput[]): void {
    const { machine, name, onEnsembleLoss, self, peers } = this.#settings;
    const last = this.#records.latestOf(records);
    const continues = records.every((it) => this.#records.isMine(it));
    const isReserved = last.reservedFor === machine;
    if (!continues) this.#reports.previous = last.name;
    const why = (continues ? this.#attempt : null) ?? takeReason(last, { continues, isReserved });
    this.#attempt = why;
    const record: LeaseRecord = {
      holder: machine,
      name,
      epoch: continues ? last.epoch : last.epoch + 1,
      ...this.#duration(nowMs),
      ...this.#standing,
      isMoved: last.isMoved && (continues || isReserved),
      reservedFor: null,
      members: onEnsembleLoss === 'askPeers' ? [self, ...peers] : null,
      sinceMs: continues ? last.sinceMs : null,
    };
    assert(this.#lease === null, 'a machine with a lease renews it, and does not take it');
    this.#records.replace(nowMs, { paths: this.#settings.paths, record, why }, out);
  }

  /** Asks another holder for the addresses, if this machine is to have them. */
  #requestHandOver(
    nowMs: number,
    records: readonly Observed<LeaseRecord>[],
    out: LeaseOutput[],
  ): void {
    const held = records.filter((it) => it.value.holder !== null && !this.#records.isMine(it));
    const facts = { held, epoch: this.#records.epoch, me: this.#candidate };
    const request = this.#handOverRequests.next(nowMs, facts);
    const paths = held.map(({ path }) => path);
    if (request !== null) this.#post(paths, request, out);
  }

  /** Removes the addresses after the lease is over, and reports the new state. */
  #settle(nowMs: number, out: LeaseOutput[]): void {
    const mustStop = this.#leaveByMs !== null && this.#wakeUp.isDue(nowMs, this.#leaveByMs);
    // The addresses are silent by then, so a stop need not wait for the reply.
    const isFreeing = this.#records.isFreeing && !mustStop;
    if (this.#lease !== null || isFreeing) return;
    const records = this.#records.current;
    const isMine = records?.some((it) => this.#records.isMine(it)) ?? false;
    // A restart within the lease must move no address and run no notify script.
    const graceMs = (this.#startedMs ?? 0) + this.#settings.leaseMs;
    const mayContinue = this.#wantsAddresses && (records === null || isMine);
    if (this.#reports.state === null && mayContinue && !this.#wakeUp.isDue(nowMs, graceMs)) return;
    // A broken fence never confirms silence. The report frees no record.
    const isBroken = this.#health?.kernelFault !== undefined && this.#leaveByMs === null;
    if (!this.#isSilenced(nowMs, out) && !mustStop && !isBroken) return;
    if (this.#leaveByMs === null) {
      this.#report(this.#health?.isFaulty === true ? 'fault' : 'backup', out);
    } else if (mustStop || !(isMine || this.#records.isWriting)) {
      this.#report('stopped', out);
    }
  }

  // --- helpers

  get #candidate(): Candidate {
    return {
      settings: this.#settings,
      health: this.#health ?? { priority: 0, hasLostPoints: false, isFaulty: true },
      startedMs: this.#startedMs ?? 0,
      wasOpen: this.#wasOpen,
      grantedUntilMs: this.#grants.givenUntilMs,
      termEnds: this.#termEnds,
    };
  }

  /** The holder's fields by which the other machines decide whether to preempt it. */
  get #standing(): Pick<LeaseRecord, 'priority' | 'hasLostPoints'> {
    const { priority, hasLostPoints } = this.#candidate.health;
    return { priority, hasLostPoints };
  }

  /** Returns whether nothing passes the fence; orders it otherwise. */
  #isSilenced(nowMs: number, out: LeaseOutput[]): boolean {
    if (this.#fence.isSilent(nowMs)) return true;
    if (this.#wakeUp.isDue(nowMs, this.#fence.retryAtMs)) this.#fence.silence(out);
    return false;
  }

  #post(paths: readonly string[], request: MoveRequest, out: LeaseOutput[]): void {
    const data = encodeRequest(request);
    const changes = paths.map((path) => ({ path: requestPath(path), version: -1, data }));
    out.push({ kind: 'post', changes });
  }

  #report(state: LeaseState['state'], out: LeaseOutput[]): void {
    this.#reports.reportState(state, this.#records.epoch, out);
  }

  #reportProblem(records: readonly Observed<LeaseRecord>[] | null, out: LeaseOutput[]): void {
    if (this.#isRefused) this.#reports.reportProblem('password', out);
    else if (records !== null) {
      const isForeign = records.some(({ value }) => !isMember(value, this.#settings));
      this.#reports.reportProblem(isForeign ? 'not a member' : null, out);
    }
  }
}

function names({ heartbeat }: LeaseRecord, { path, term }: Term): boolean {
  return heartbeat?.path === path && heartbeat.term === term;
}

function faultReason(health: Health | null): string {
  const part = health?.kernelFault;
  return part === undefined ? 'a check has failed' : `the kernel does not keep the ${part}`;
}

function recoveryReason(before: Health | null): string {
  return before?.kernelFault === undefined ? 'the checks succeed again' : 'the kernel works again';
}

/** Decides when to ask the holder for the addresses: because of the priority, or by command. */
class HandOverRequests {
  readonly #wakeUp: WakeUp;
  /** Command to ask the holder of this epoch; null without one. */
  #command: { readonly epoch: number; readonly fromMs: number } | null = null;
  #askAtMs = 0;
  /** Whether the present holder has been asked. */
  #hasAsked = false;
  /** Time since which a machine of lower priority has held the addresses. */
  #lowerSinceMs: number | null = null;

  constructor(wakeUp: WakeUp) {
    this.#wakeUp = wakeUp;
  }

  /** Schedules a hand-over request to the holder of `epoch` at `fromMs`, regardless of priority. */
  onCommand(epoch: number, fromMs: number): void {
    this.#command = { epoch, fromMs };
    this.#askAtMs = 0;
    this.#hasAsked = false;
  }

  /**
   * Returns the hand-over request that is due; null if none is.
   *
   * @param held records that name other machines
   * @param epoch latest epoch that this machine knows
   */
  next(
    nowMs: number,
    { held, epoch, me }: HolderFacts,
  ): Extract<MoveRequest, { kind: 'take' }> | null {
    const claims = held.map(({ value }) => claimOn(value, me));
    const isLower = held.length > 0 && !claims.includes('none');
    this.#lowerSinceMs = isLower ? (this.#lowerSinceMs ?? nowMs) : null;
    if (!isLower && this.#command?.epoch !== epoch) this.#hasAsked = false;
    const { machine, name, leaseMs, preemptDelayMs } = me.settings;
    if (held.length === 0 || !held.every(({ value }) => isMember(value, me.settings))) return null;
    // On a slow ensemble, one grant follows the other. None forbids taking a freed record.
    const unbound = { ...me, grantedUntilMs: 0 };
    const boundMs = Math.max(...held.map(({ value }) => boundUntilMs(value, unbound)));
    if (!this.#wakeUp.isDue(nowMs, boundMs)) return null;
    const isCommand = this.#command?.epoch === epoch;
    const delayMs = claims.includes('after delay') ? preemptDelayMs : 0;
    let fromMs = Number.POSITIVE_INFINITY;
    if (this.#lowerSinceMs !== null) fromMs = this.#lowerSinceMs + delayMs;
    if (isCommand) fromMs = Math.min(fromMs, this.#command?.fromMs ?? fromMs);
    if (!this.#wakeUp.isDue(nowMs, Math.max(fromMs, this.#askAtMs))) return null;
    // Each request is a write, which delays the renewals of the holder on a slow disk.
    this.#askAtMs = nowMs + (this.#hasAsked ? leaseMs : leaseMs / 3);
    this.#hasAsked = true;
    this.#wakeUp.at(this.#askAtMs);
    return { kind: 'take', machine, name, priority: me.health.priority, isCommand };
  }
}

type HolderFacts = {
  readonly held: readonly Observed<LeaseRecord>[];
  readonly epoch: number;
  readonly me: Candidate;
};

/** Reports states and problems of an instance, each only when it changes. */
class LeaseReports {
  #state: LeaseState['state'] | null = null;
  #problem: LeaseProblem | null = null;
  /** Reason for the next change, as text. */
  why = 'start';
  /** Name of the holder before this machine; '' if there was none. */
  previous = '';
  /** Whether the addresses were lost, not handed over. */
  isLate = false;
  /** Whether the fence may have opened since the last removal, even without a report of `master`. */
  hasTaken = false;

  /** Null before the first report. */
  get state(): LeaseState['state'] | null {
    return this.#state;
  }

  /** @param epoch latest one that this machine knows */
  reportState(state: LeaseState['state'], epoch: number, out: LeaseOutput[]): void {
    if (state !== 'master' && (state !== this.#state || this.hasTaken)) {
      this.hasTaken = false;
      out.push({ kind: 'removeAddresses' });
    }
    if (state === this.#state) return;
    this.#state = state;
    const late = this.isLate && state !== 'master' ? ({ isLate: true } as const) : {};
    this.isLate = false;
    out.push({ kind: 'state', state, epoch, previous: this.previous, why: this.why, ...late });
  }

  reportProblem(problem: LeaseProblem | null, out: LeaseOutput[]): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    out.push({ kind: 'problem', problem });
  }
}

type Round = {
  readonly round: number;
  readonly sentMs: number;
  /** Peers that have not granted. */
  readonly missing: Set<string>;
};

/**
 * Extends a lease without the ensemble. By a grant, a peer commits not to take the addresses for
 * one lease time. A round of requests succeeds only if every peer has granted it.
 */
class PeerGrants {
  readonly #peers: readonly string[];
  #nextRound: number;
  #rounds: Round[] = [];
  /** Time before which no new round starts. */
  askAtMs = 0;
  /** End of the grants that this machine has given. */
  givenUntilMs = 0;

  /** @param firstRound a number that no earlier agent has reached: its grants may still arrive */
  constructor(peers: readonly string[], firstRound: number) {
    this.#peers = peers;
    this.#nextRound = firstRound;
  }

  /** Grants a peer the addresses for its lease time and a guard. */
  give(
    nowMs: number,
    { peer, request }: { readonly peer: string; readonly request: GrantRequest },
    out: LeaseOutput[],
  ): void {
    assert(this.#peers.includes(peer), 'only a listed peer gets a grant');
    const untilMs = nowMs + request.leaseMs + guardMs(request.leaseMs);
    this.givenUntilMs = Math.max(this.givenUntilMs, untilMs);
    out.push({ kind: 'grant', peer, round: request.round });
  }

  ask(nowMs: number, leaseMs: number, out: LeaseOutput[]): void {
    this.askAtMs = nowMs + leaseMs / 15;
    const round = this.#nextRound;
    this.#nextRound = (round + 1) >>> 0;
    this.#rounds = [
      ...this.#rounds.slice(1 - MAX_ROUNDS),
      { round, sentMs: nowMs, missing: new Set(this.#peers) },
    ];
    out.push({ kind: 'ask', request: { round, leaseMs } });
  }

  /** Returns when the round was sent, if this grant completes it; otherwise null. */
  onGrant(peer: string, round: number): number | null {
    const asked = this.#rounds.find((each) => each.round === round);
    if (asked === undefined || !asked.missing.delete(peer) || asked.missing.size > 0) return null;
    return asked.sentMs;
  }
}
