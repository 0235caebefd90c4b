import { restoreWaitMs } from '../../../../backup/restore/restore-session.ts';
import { compareInt64, int64Key } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { parentPath } from '../../../../protocol/path.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../../server/quorum-peer.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { Violation } from '../../checkers/violation.ts';
import type { ProposalListener } from '../../ensemble/checkers/proposals.ts';
import type { ClientObserver, OpenedSession, SimClient } from '../../ensemble/sim-client.ts';
import type { MemberObserver, SimMember } from '../../ensemble/sim-member.ts';
import type { World } from '../../ensemble/world.ts';
import { differenceFrom, nameOf, type Point, SimHistory } from './sim-history.ts';

/** The clock of a server can be 3 % fast. */
const TRUSTED_SHARE = 0.97;

/**
 * Knows from the operator which history each server must have, and follows it.
 *
 * - OneHistory: a server serves only the history of its ensemble, with the znodes of the model.
 * - ZxidsJump: after a restore or recovery, each zxid is above all that were used before.
 * - OldSessionsExpire: no session lives through a restore.
 * - OneHolder: no session opens while a client may trust one of an earlier history.
 * - WaitsOnce: after a history has opened a session, no leader waits again.
 * - NumbersJump: a restored znode repeats no sequence number of a history in the backup.
 */
export class Histories implements MemberObserver, ClientObserver {
  /** The first history, and one for each restore or recovery. Only these belong in a backup. */
  readonly generations: SimHistory[];
  readonly #world: World;
  readonly #assigned = new Map<string, SimHistory>();
  readonly #served = new Map<SimMember, Point>();
  readonly #sessions = new Map<string, SimHistory>();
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
    this.#checkNumbers(own, txn);
  }

  #checkNumbers(own: SimHistory, txn: Txn): void {
    // From the history of the restored state on.
    const from = this.generations.indexOf(own.base.before?.history ?? own);
    const earlier = this.generations
      .slice(from, this.generations.indexOf(own))
      .filter((it, at) => at === 0 || own.backedUp.has(it));
    for (const op of txn.type === OpCode.multi ? txn.body.ops : [txn]) {
      if (op.type !== OpCode.create && op.type !== OpCode.create2) continue;
      const [path, next] = [op.body.path!, op.body.parentCVersion];
      const parent = parentPath(path);
      own.created.add(path);
      own.sequences.delete(path);
      own.sequences.set(parent, next);
      if (own !== this.current || own.created.has(parent)) continue;
      const highest = Math.max(0, ...earlier.map(({ sequences }) => sequences.get(parent) ?? 0));
      if (highest > 0) this.#world.count('number after a restore');
      if (next > highest) continue;
      throw new Violation('NumbersJump', `${parent} counts ${next} after ${highest}`);
    }
  }

  #checkIsOnlyHolder(own: SimHistory): void {
    own.hasOpenedSession = true;
    const { nowMs } = this.#world;
    for (const { trustedUntilMs } of this.generations.slice(0, -1)) {
      if (own !== this.current || nowMs >= trustedUntilMs) continue;
      const problem = `a session opens ${trustedUntilMs - nowMs} ms before an old one must end`;
      throw new Violation('OneHolder', problem);
    }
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
    const isWaiting = restoreWaitMs(database, member.config) !== null;
    if (isWaiting && peer.mode !== 'follower' && this.of(member).hasOpenedSession) {
      throw new Violation('WaitsOnce', `${member.name} waits again`);
    }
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
    if (isNew) this.#checkIsOnlyHolder(history);
    if (history !== this.current || this.#sessions.get(key) === history) return;
    throw new Violation('OldSessionsExpire', `${server} continues the session ${key}`);
  }

  onExpired(_client: SimClient, sessionId: Zxid): void {
    const history = this.#sessions.get(int64Key(sessionId));
    if (history !== this.current) this.#world.count('old session expired');
  }

  onConfirmed(client: SimClient, askedAtMs: number): void {
    const history = this.#sessions.get(int64Key(client.sessionId));
    if (history === undefined) return;
    const endMs = askedAtMs + TRUSTED_SHARE * client.timeoutMs;
    history.trustedUntilMs = Math.max(history.trustedUntilMs, endMs);
  }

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
