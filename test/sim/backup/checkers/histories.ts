import { compareInt64, int64Key } from '../../../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../../server/quorum-peer.ts';
import { Violation } from '../../checkers/violation.ts';
import type { ProposalListener } from '../../ensemble/checkers/proposals.ts';
import type { ClientObserver, OpenedSession, SimClient } from '../../ensemble/sim-client.ts';
import type { MemberObserver, SimMember } from '../../ensemble/sim-member.ts';
import type { World } from '../../ensemble/world.ts';
import { differenceFrom, nameOf, type Point, SimHistory } from './sim-history.ts';

/** The clock of a server can be 3 % fast. */
const MIN_NOTICE_MS = 2900;

/**
 * Knows from the operator which history each server must have, and follows it.
 *
 * - OneHistory: a server serves only the history of its ensemble, with the znodes of the model.
 * - ZxidsJump: after a restore or recovery, each zxid is above all that were used before.
 * - OldSessionsExpire: no session lives through a restore.
 * - ExpiryComesFirst: their clients have 3 s to learn that, before another session opens.
 */
export class Histories implements MemberObserver, ClientObserver {
  /** The first history, and one for each restore or recovery. Only these belong in a backup. */
  readonly generations: SimHistory[];
  readonly #world: World;
  readonly #assigned = new Map<string, SimHistory>();
  readonly #served = new Map<SimMember, Point>();
  readonly #sessions = new Map<string, SimHistory>();
  readonly #firstServedMs = new Map<SimHistory, number>();
  readonly #listeners: ProposalListener[] = [];

  constructor(world: World, firstZxid: Zxid) {
    this.generations = [new SimHistory(firstZxid)];
    this.#world = world;
  }

  get current(): SimHistory {
    return this.generations.at(-1) as SimHistory;
  }

  /** Returns a point of the generations. */
  find(zxid: Zxid): Point | null {
    return this.generations.findLast((it) => it.find(zxid) !== null)?.find(zxid) ?? null;
  }

  of({ name }: { readonly name: string }): SimHistory {
    return this.#assigned.get(name) ?? (this.generations[0] as SimHistory);
  }

  assign({ name }: SimMember, history: SimHistory): void {
    this.#assigned.set(name, history);
  }

  /** Returns what the clients of a server see; null if it has none. */
  servedBy(member: SimMember): Point | null {
    return this.#served.get(member) ?? null;
  }

  /** Returns whether a client is connected with a session of the current history. */
  isCurrent(client: SimClient): boolean {
    return client.isConnected && this.#sessions.get(int64Key(client.sessionId)) === this.current;
  }

  listen(listener: ProposalListener): void {
    this.#listeners.push(listener);
  }

  onRecovered(member: SimMember, peer: QuorumPeer): void {
    const own = this.of(member);
    const { replica, member: voter } = peer;
    const append = replica.append.bind(replica);
    replica.append = (zxid, bytes) => {
      this.#check(() => this.#onProposed(member, replica.lastZxid, bytes));
      append(zxid, bytes);
    };
    if (voter === null) {
      // A standalone server begins an epoch on restored data.
      const { hi, lo } = replica.database.lastProcessedZxid;
      if (lo === 0 && own.tip === own.base) own.onLeading(hi, own.base.zxid);
      return;
    }
    const serve = voter.serve.bind(voter);
    voter.serve = (service, epoch) => {
      if (service.mode === 'leader') this.#check(() => own.onLeading(epoch, replica.lastZxid));
      serve(service, epoch);
    };
  }

  #onProposed(member: SimMember, last: Zxid, bytes: Uint8Array): void {
    const own = this.of(member);
    const txn = own.onProposed(last, bytes);
    for (const listener of this.#listeners) listener(member.sid, txn);
    this.#checkJump(own, txn.header.zxid);
    if (member.peer?.replica.database.sessions.size === 0) this.#checkNotice(own);
  }

  #checkNotice(own: SimHistory): void {
    if (this.generations.indexOf(own) < 1) return;
    const { nowMs } = this.#world;
    const servedMs = nowMs - (this.#firstServedMs.get(own) ?? nowMs);
    if (servedMs >= MIN_NOTICE_MS) return;
    throw new Violation('ExpiryComesFirst', `a new history has a txn after ${servedMs} ms`);
  }

  #checkJump(own: SimHistory, zxid: Zxid): void {
    if (own !== this.current) return;
    for (const { highest } of this.generations.slice(0, -1)) {
      if (compareInt64(zxid, highest) > 0) continue;
      throw new Violation('ZxidsJump', `${zxidToString(zxid)} follows ${zxidToString(highest)}`);
    }
  }

  onTurn(member: SimMember): void {
    const { peer } = member;
    if (peer?.mode == null) {
      this.#served.delete(member);
      return;
    }
    const { database } = peer.replica;
    if (!this.#firstServedMs.has(this.of(member)))
      this.#firstServedMs.set(this.of(member), this.#world.nowMs);
    if (peer.mode !== 'follower') this.#checkJump(this.of(member), database.lastProcessedZxid);
    const point = this.of(member).onServed(database.lastProcessedZxid);
    const difference = this.#served.has(member) ? null : differenceFrom(point, database);
    this.#served.set(member, point);
    if (difference === null) return;
    throw new Violation('OneHistory', `${member.name} at ${nameOf(point)}: ${difference}`);
  }

  onEnded(member: SimMember): void {
    this.#served.delete(member);
  }

  onSession(client: SimClient, { isNew, server }: OpenedSession): void {
    const key = int64Key(client.sessionId);
    const history = this.of({ name: server });
    if (isNew) this.#sessions.set(key, history);
    if (history !== this.current || this.#sessions.get(key) === history) return;
    throw new Violation('OldSessionsExpire', `${server} continues the session ${key}`);
  }

  onExpired(_client: SimClient, sessionId: Zxid): void {
    const history = this.#sessions.get(int64Key(sessionId));
    if (history !== this.current) this.#world.count('old session expired');
  }

  onConfirmed(): void {}
  onNoAnswer(): void {}
  onSent(): void {}
  onAnswer(): void {}
  onLost(): void {}
  onEvent(): void {}
  onWatchesSet(): void {}

  /** An error within a server would end it. */
  #check(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#world.fail(error);
    }
  }
}
