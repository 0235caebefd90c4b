import type { Int64 } from 'jute-ts';
import { int64Key } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { rareShapesIn } from '../checkers/txn-shapes.ts';
import { Violation } from '../checkers/violation.ts';
import { DirectoryView } from './checkers/directory-view.ts';
import { DurableCommits } from './checkers/durable-commits.ts';
import { EarlyCommits } from './checkers/early-commits.ts';
import { ExactlyOnce } from './checkers/exactly-once.ts';
import { KeeperFlags } from './checkers/keeper-flags.ts';
import { type Proposal, Proposals } from './checkers/proposals.ts';
import { ReferenceTree } from './checkers/reference-tree.ts';
import { ReplacedHistories } from './checkers/replaced-histories.ts';
import { SessionLife } from './checkers/session-life.ts';
import { SessionOrder } from './checkers/session-order.ts';
import { ToldOwners } from './checkers/told-owners.ts';
import { Watches } from './checkers/watches.ts';
import { WriteOrder } from './checkers/write-order.ts';
import { ZabPromises } from './checkers/zab-promises.ts';
import type { EnsembleOptions } from './ensemble.ts';
import { ServerProbe } from './server-probe.ts';
import type {
  Answer,
  ClientObserver,
  OpenedSession,
  SentRequest,
  SimClient,
} from './sim-client.ts';
import type { MemberObserver, SimMember } from './sim-member.ts';
import type { World } from './world.ts';

type Meddle = (peer: QuorumPeer, member: SimMember) => void;

/**
 * All checkers of a running ensemble. Each throws when it finds a violation, which ends the run.
 */
export class EnsembleCheckers implements MemberObserver, ClientObserver {
  readonly tree: ReferenceTree = new ReferenceTree();
  readonly proposals: Proposals;
  readonly order: SessionOrder;
  readonly life: SessionLife = new SessionLife();
  readonly owners: ToldOwners = new ToldOwners(this.tree);
  readonly writes: WriteOrder = new WriteOrder();
  readonly once: ExactlyOnce = new ExactlyOnce();
  readonly watches: Watches;
  readonly directories: DirectoryView = new DirectoryView();
  readonly replaced: ReplacedHistories;
  readonly flags: KeeperFlags;
  /** Sessions whose passwords no server may be able to check, because the key is lost. */
  readonly keyless = new Set<string>();
  #commits: readonly (DurableCommits | EarlyCommits)[] = [];
  #promises: ZabPromises | null = null;
  readonly #world: World;
  readonly #meddle: Meddle;
  readonly #probes = new Map<SimMember, ServerProbe>();
  readonly #commitListeners: ((proposal: Proposal) => void)[] = [];

  /** @param meddle called with each observed server before it starts */
  constructor(world: World, meddle: Meddle = () => {}) {
    this.#world = world;
    this.#meddle = meddle;
    this.proposals = new Proposals(
      () => world.nowMs,
      (proposal) => {
        this.owners.onCommitting(proposal.txn, world.nowMs);
        this.tree.apply(proposal.txn);
        if (proposal.txn.type === OpCode.reconfig) this.flags.onMembers(this.tree.members!);
        this.life.onCommitted(proposal);
        this.writes.onCommitted(proposal.txn);
        this.once.onCommitted(proposal.txn);
        for (const shape of rareShapesIn(proposal.txn)) world.count(shape);
        for (const listener of this.#commitListeners) listener(proposal);
      },
    );
    this.order = new SessionOrder(this.proposals, this.tree);
    this.watches = new Watches(this.proposals, this.tree);
    this.flags = new KeeperFlags(world, this.proposals);
    this.replaced = new ReplacedHistories(this.proposals, (error) => world.fail(error));
  }

  /**
   * Adds the checkers of commits, and {@link ZabPromises} if the ensemble meets its conditions. No
   * server may have started, and all must keep their volumes.
   */
  checkPromises({ settings, hasFiles }: EnsembleOptions): void {
    const hasWitness = settings['witness'] !== undefined;
    const durable = new DurableCommits(this.#world, this.proposals, { hasWitness });
    this.#commits = [durable, new EarlyCommits(this.#world, this.proposals, durable)];
    if (hasFiles === true || hasWitness) return;
    const forcesSnapshots = settings['forceSnapshotSync'] === true;
    this.#promises = new ZabPromises(this.#world, this.proposals, durable, { forcesSnapshots });
  }

  /** Calls `listener` with each committed transaction, after it was applied to `tree`. */
  onCommitted(listener: (proposal: Proposal) => void): void {
    this.#commitListeners.push(listener);
  }

  probeOf(member: SimMember): ServerProbe | null {
    return this.#probes.get(member) ?? null;
  }

  /** Stops observing the present process of a server, which has left the modelled history. */
  ignore(member: SimMember): void {
    const probe = this.#probes.get(member);
    if (probe === undefined) return;
    probe.isIgnored = true;
    this.replaced.ignore(probe.peer.replica);
    this.#probes.delete(member);
  }

  // -- MemberObserver -----------------------------------------------------------------------------

  onRecovered(member: SimMember, peer: QuorumPeer): void {
    const fail = (error: unknown): void => this.#world.fail(error);
    this.directories.onRecovered(member, peer.replica.database).catch(fail);
    this.#probes.set(member, new ServerProbe(member.sid, peer, this.proposals, fail));
    this.flags.onRecovered(member);
    for (const checker of this.#commits) checker.watch(member, peer);
    this.#promises?.watch(member, peer);
    this.#meddle(peer, member);
    this.replaced.watch(member, peer.replica);
  }

  onTurn(member: SimMember): void {
    const probe = this.#probes.get(member);
    if (probe === undefined) return;
    probe.look();
    this.flags.onTurn(member, probe);
    this.#promises?.onTurn(member);
    if (probe.peer.metrics.digest_mismatches_count.value > 0) {
      throw new Violation('Digests', `${member.name} has another tree than its leader`);
    }
  }

  onEnded(member: SimMember): void {
    this.#probes.delete(member);
    this.directories.onEnded(member);
  }

  // -- ClientObserver -----------------------------------------------------------------------------

  onSession(client: SimClient, session: OpenedSession): void {
    if (this.#probeOfName(client.server)?.epoch === this.proposals.lastEpoch) {
      this.life.onHeard(client.sessionId, client.timeoutMs, session.askedAtMs);
    }
    this.watches.onSession(client, session);
    this.flags.onSession(client, session);
  }

  onConfirmed(client: SimClient, askedAtMs: number): void {
    this.#check(client, () => this.owners.onConfirmed(client.sessionId, client.server, askedAtMs));
  }

  onExpired(client: SimClient, sessionId: Int64): void {
    this.watches.onExpired(client);
    this.#check(client, () => {
      this.life.onExpired(client, sessionId);
      const key = int64Key(sessionId);
      if (this.keyless.has(key)) this.#world.count('sessions without a key');
      else if (this.tree.sessions.has(key)) {
        throw new Violation('ExpiredIsOver', `session ${key} is not closed yet`);
      }
    });
  }

  onNoAnswer(client: SimClient): void {
    this.#check(client, () => this.life.onNoAnswer(client));
  }

  onSent(client: SimClient, request: SentRequest): void {
    if (request.operation.kind === 'close') {
      this.life.onClosing(request.sessionId);
      this.owners.onClosing(request.sessionId);
    }
    this.order.onSent(request);
    this.once.onSent(request);
    this.writes.onSent(request, this.#probeOfName(client.server)?.service ?? null);
  }

  onAnswer(client: SimClient, request: SentRequest, answer: Answer): void {
    // A leader that was paused answers until it notices that there is another one.
    const probe = this.#probeOfName(client.server);
    if (probe?.isLeading === true && probe.epoch === this.proposals.lastEpoch) {
      this.life.onHeard(request.sessionId, client.timeoutMs, request.sentAtMs);
    }
    this.#check(client, () => {
      this.flags.onAnswer(client, request, answer);
      this.order.onAnswer(request, answer);
      this.once.onAnswer(request, answer);
      this.writes.onAnswer(request, probe?.service ?? null);
      this.watches.onAnswer(client, request, answer);
    });
  }

  onLost(_client: SimClient, request: SentRequest): void {
    this.writes.onLost(request);
  }

  onEvent(client: SimClient, event: { readonly type: number; readonly path: string }): void {
    this.#check(client, () => this.watches.onEvent(client, event));
  }

  onWatchesSet(client: SimClient, zxid: Int64): void {
    this.#check(client, () => this.watches.onWatchesSet(client, zxid));
  }

  isOnKeeper(client: SimClient): boolean {
    return this.flags.hasKey(client);
  }

  #probeOfName(server: string): ServerProbe | null {
    for (const [member, probe] of this.#probes) if (member.name === server) return probe;
    return null;
  }

  #check(client: SimClient, check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#world.tell(client.name, `finds: ${(error as Error).message}`);
      throw error;
    }
  }
}
