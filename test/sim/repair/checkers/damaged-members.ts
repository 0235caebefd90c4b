import type { QuorumPeer } from '../../../../server/quorum-peer.ts';
import { Violation } from '../../checkers/violation.ts';
import { wrap } from '../../checkers/wrap.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';
import { dirsOf, filesIn, kindOfFile } from '../damage.ts';
import type { Site } from '../site.ts';
import type { Loss } from './loss.ts';

/** A damage, until its member serves again. */
type Case = {
  readonly loss: Loss;
  readonly atMs: number;
  /** Whether its logs and snapshots can still be loaded. */
  readonly loads: boolean;
  /** The files of the member after the damage, by path. */
  readonly files: ReadonlyMap<string, Buffer>;
  /** The file that the damage has changed; null if there is none. */
  readonly path: string | null;
  /** Whether the member has accepted the epoch of a leader, and so may change its files. */
  hasLeader: boolean;
  /** Whether it has stored the history of a leader. */
  hasCaughtUp: boolean;
  /** The server that has served, and has recorded the repair. */
  repairedBy?: QuorumPeer;
};

/**
 * Follows each damage until its member serves again, and checks:
 *
 * - DamagedDoNotVote: a member with a detectable loss accepts or enters an epoch only if that is
 *   established, or has a quorum of members without a loss. The exception is a member whose data
 *   loads, if each voter has been running since the damage and so can have replied
 *   (docs/guarantees.md#lost-and-damaged-files).
 * - NoFalseAlarm: a member that was never damaged reports no damage, also after a power cut.
 * - DamagedFilesStay: before that, a member whose data does not load changes no log or snapshot,
 *   and no member discards a damaged one.
 * - DamagedFilesAreKept: a log or snapshot that has made a member unreadable is still on its disk
 *   when it serves again.
 */
export class DamagedMembers {
  readonly #site: Site;
  readonly #cases = new Map<SimMember, Case>();
  readonly #counts = new Map<SimMember, number>();
  /** Members that can still have a damaged log or snapshot, which their start has not needed. */
  readonly #latent = new Set<SimMember>();
  /** The leader of the last role of each process, which may have ended since. */
  readonly #lastLeaders = new WeakMap<object, number>();
  /** When each member last had a running server. */
  readonly #ranAtMs = new Map<SimMember, number>();

  constructor(site: Site) {
    this.#site = site;
  }

  /** The members that have not served, and stored that they are whole, since their damage. */
  get all(): readonly SimMember[] {
    return [...this.#cases.keys()];
  }

  /** Returns how often a member has been damaged. */
  countOf(member: SimMember): number {
    return this.#counts.get(member) ?? 0;
  }

  /** Returns the detectable loss of a member that has not caught up; else null. */
  lossOf(member: SimMember): Loss | null {
    const known = this.#cases.get(member);
    return known === undefined || known.hasCaughtUp || known.loss === 'harmless'
      ? null
      : known.loss;
  }

  onDamaged(member: SimMember, damage: Pick<Case, 'loss' | 'loads' | 'path'>): void {
    const { disk, config } = member;
    const paths = filesIn(disk, dirsOf(config)).filter(isData);
    const files = new Map(paths.map((it) => [it, disk.contentOf(it)!]));
    const atMs = this.#site.world.nowMs;
    this.#cases.set(member, { ...damage, atMs, files, hasLeader: false, hasCaughtUp: false });
    if (damage.loads && isData(damage.path ?? '')) this.#latent.add(member);
    this.#counts.set(member, this.countOf(member) + 1);
  }

  /** Observes a server that is about to start. */
  watch(member: SimMember, peer: QuorumPeer): void {
    const site = this.#site;
    // A history that is set aside with such a file cannot be restored
    // (docs/guarantees.md#lost-and-damaged-files).
    if (this.#latent.has(member)) site.checkers.replaced.ignore(peer.replica);
    const { damage } = peer.member!.repair;
    if (this.countOf(member) === 0 && damage !== null) {
      site.world.fail(new Violation('NoFalseAlarm', `${member.name} reports: ${damage.text}`));
    }
    const known = this.#cases.get(member);
    if (known === undefined) return;
    site.check(() => this.checkFiles(member));
    const onLeader = (epoch: number): void => {
      site.check(() => this.checkFiles(member));
      site.check(() => this.#checkVote(member, epoch));
      known.hasLeader = true;
    };
    for (const method of ['accept', 'enter'] as const) {
      wrap(peer.member!.epochs, method, ([epoch], original) => {
        onLeader(epoch);
        known.hasCaughtUp ||= method === 'enter';
        return original();
      });
    }
    // An epoch that is on disk already is not accepted again.
    wrap(peer.replica, 'replace', ([, { leader: epoch }], original) => {
      onLeader(epoch);
      return original();
    });
    wrap(peer.member!, 'serve', (_args, original) => {
      original();
      void peer.member!.repair.settled().then(() => {
        known.repairedBy = peer;
      });
    });
  }

  onTurn(member: SimMember): void {
    const { peer } = member;
    if (peer === null) return;
    this.#ranAtMs.set(member, this.#site.world.nowMs);
    const leader = peer.member?.leaderId ?? null;
    if (leader !== null) this.#lastLeaders.set(peer, leader);
    const known = this.#cases.get(member);
    // After a stop before both are on disk, the member has no vote again.
    if (known?.repairedBy !== peer || !peer.member!.membership.isStored) return;
    this.#cases.delete(member);
    this.#site.check(() => this.#onReturned(member, known));
  }

  /** @throws Violation of DamagedFilesStay */
  checkFiles(member: SimMember): void {
    const known = this.#cases.get(member);
    if (known === undefined || known.hasLeader || known.loss === 'harmless') return;
    const changed = [...known.files].find(([path, bytes]) =>
      known.loads
        ? path === known.path && !hasCopy(member, bytes)
        : member.disk.contentOf(path)?.equals(bytes) !== true,
    );
    if (changed === undefined) return;
    const what = `${member.name} is ${known.loss}, and has changed ${changed[0]} without a leader`;
    throw new Violation('DamagedFilesStay', what);
  }

  #checkVote(member: SimMember, epoch: number): void {
    const { checkers, voters } = this.#site;
    const loss = this.lossOf(member);
    if (loss === null || !voters.includes(member) || epoch <= checkers.proposals.lastEpoch) return;
    const { leaderId } = member.peer!.member!;
    const intact = voters.filter(
      (it) => this.lossOf(it) === null && it.peer && this.#lastLeaders.get(it.peer) === leaderId,
    );
    if (2 * intact.length > voters.length) return;
    const { atMs, hasLeader } = this.#cases.get(member)!;
    const haveAllRun = voters.every((it) => (this.#ranAtMs.get(it) ?? 0) > atMs);
    // After a snapshot from a leader, an unreadable member has data that loads.
    if (haveAllRun && (loss === 'incomplete' || hasLeader)) return;
    const what = `${member.name} is ${loss}, and supports epoch ${epoch} of ${leaderId}`;
    throw new Violation('DamagedDoNotVote', `${what} with [${intact.map(({ sid }) => sid)}]`);
  }

  #onReturned(member: SimMember, { loss, files, path }: Case): void {
    this.#site.world.count(`returned: ${loss}`);
    const bytes = files.get(path ?? '');
    if (loss !== 'unreadable' || bytes === undefined || hasCopy(member, bytes)) return;
    throw new Violation('DamagedFilesAreKept', `${member.name} has discarded ${path}`);
  }
}

function isData(path: string): boolean {
  return ['log', 'snapshot'].includes(kindOfFile(path));
}

/** Whether a file has these bytes. Zeros at the end are no content. */
function hasCopy({ disk }: SimMember, bytes: Buffer): boolean {
  const content = bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1);
  return disk.paths.some((path) =>
    disk.contentOf(path)!.subarray(0, content.length).equals(content),
  );
}
