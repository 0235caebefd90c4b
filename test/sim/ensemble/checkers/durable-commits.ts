import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import type { QuorumVerifier } from '../../../../election/membership/quorum-verifier.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import { compareInt64, equalInt64 } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../../server/quorum-peer.ts';
import { Violation } from '../../checkers/violation.ts';
import { after } from '../../checkers/wrap.ts';
import type { SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';
import { checkBefore } from './before.ts';
import type { Proposals } from './proposals.ts';

/**
 * Compares what servers commit with what is on the disks. The members must keep their volumes.
 *
 * - CommittedIsDurable: a quorum has a transaction on disk when any server commits it.
 * - Agreement: a server gives up a delivered transaction only if a quorum of the others has it.
 *
 * The quorum is that of the last change of the members in the transaction's history. The change
 * itself needs the quorum before it, too, and is committed before all that follows it.
 */
export class DurableCommits {
  readonly #world: World;
  readonly #proposals: Proposals;
  readonly #hasWitness: boolean;
  readonly #peers = new Map<ServerId, QuorumPeer>();
  /** End of the history on the disk of each server. */
  readonly #durable = new Map<ServerId, Zxid>();
  /** The quorum rule with which the first server has started. */
  #initial: QuorumVerifier | null = null;
  /** The proposed changes of the members, in any history. */
  readonly #changes: { readonly zxid: Zxid; readonly verifier: QuorumVerifier }[] = [];

  /** @param options a witness votes without a history, so that only `check` can judge with one */
  constructor(world: World, proposals: Proposals, options: { readonly hasWitness: boolean }) {
    this.#world = world;
    this.#proposals = proposals;
    this.#hasWitness = options.hasWitness;
    proposals.listen((_sid, txn) => {
      if (txn.type !== OpCode.reconfig) return;
      const { verifier } = QuorumConfig.parse(Buffer.from(txn.body.data ?? []).toString());
      this.#changes.push({ zxid: txn.header.zxid, verifier });
    });
  }

  /** Observes a server that is about to start. `EarlyCommits` reports the commits of learners. */
  watch({ sid }: SimMember, peer: QuorumPeer): void {
    const world = this.#world;
    const { replica, stats } = peer;
    const member = peer.member!;
    this.#peers.set(sid, peer);
    this.#initial ??= QuorumConfig.parse(member.membership.committed.text).verifier;
    const onDurable = (zxid = replica.lastZxid): void => {
      if (this.#peers.get(sid) === peer) this.#durable.set(sid, zxid);
    };
    onDurable();
    // The log reports each sync here, whatever it tells the role.
    checkBefore(world, stats.syncTimes, 'add', (zxid) => onDurable(zxid));
    after(replica, 'truncate', () => onDurable());
    after(replica, 'replace', () => onDurable());
    if (this.#hasWitness) return;
    checkBefore(world, replica.live, 'apply', ({ header }) => {
      if (peer.mode === 'leader') this.check(sid, header.zxid);
    });
    checkBefore(world, member, 'serve', ({ mode }) => {
      if (mode === 'leader') this.check(sid, replica.lastZxid);
    });
    checkBefore(world, replica, 'truncate', (zxid) => {
      this.#checkGivenUp(sid, replica.lastZxid, zxid);
    });
    checkBefore(world, replica, 'replace', ({ lastProcessedZxid }) => {
      this.#checkGivenUp(sid, replica.lastZxid, lastProcessedZxid);
    });
  }

  /** Returns the end of the history on the disk of a server that has been observed. */
  durableOf(sid: ServerId): Zxid {
    return this.#durable.get(sid)!;
  }

  /** @throws Violation if no quorum has the transaction that `sid` commits on disk */
  check(sid: ServerId, zxid: Zxid): void {
    // A snapshot of the start of an epoch contains only what was committed before.
    if (zxid.lo === 0) return;
    const having = this.#having(zxid);
    if (this.#isQuorum(zxid, having)) return;
    const what = `${zxidToString(zxid)}, which is on the disks of [${having}]`;
    throw new Violation('CommittedIsDurable', `${sid} commits ${what}`);
  }

  #checkGivenUp(sid: ServerId, before: Zxid, after: Zxid): void {
    const proposals = this.#proposals;
    const last = proposals.committed.findLast(({ zxid }) => proposals.hasIn(before, zxid))?.zxid;
    if (last === undefined || proposals.hasIn(after, last)) return;
    const others = this.#having(last).filter((id) => id !== sid);
    if (this.#isQuorum(last, others)) return;
    throw new Violation('Agreement', `${sid} gives up ${zxidToString(last)}, which was delivered`);
  }

  /** Returns the servers that have a transaction on disk. */
  #having(zxid: Zxid): ServerId[] {
    return [...this.#durable]
      .filter(([, end]) => this.#proposals.hasIn(end, zxid))
      .map(([sid]) => sid);
  }

  #isQuorum(zxid: Zxid, servers: readonly ServerId[]): boolean {
    const before = this.#changes.findLast(
      (it) => compareInt64(it.zxid, zxid) < 0 && this.#proposals.hasIn(zxid, it.zxid),
    );
    const change = this.#changes.find((it) => equalInt64(it.zxid, zxid));
    const all = new Set(servers);
    const isQuorumBefore = (before?.verifier ?? this.#initial!).containsQuorum(all);
    return isQuorumBefore && change?.verifier.containsQuorum(all) !== false;
  }
}
