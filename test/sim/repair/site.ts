import { INT64_ZERO } from '../../../protocol/int64.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import { comparePositions, type WitnessRecord } from '../../../storage/metadata/witness-files.ts';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import { Writer } from '../declared/writer.ts';
import { Ensemble, type EnsembleOptions, QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import { EnsembleCheckers } from '../ensemble/ensemble-checkers.ts';
import type { Sabotage } from '../ensemble/ensemble-run.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { World } from '../ensemble/world.ts';
import { DamagedMembers } from './checkers/damaged-members.ts';
import { contentOf, isChecked, type Loss, lossOf } from './checkers/loss.ts';
import { describeReason } from './checkers/reasons.ts';
import { type Damage, damagedCopy, subjectOf } from './damage.ts';
import { type Layout, USUAL_LAYOUT, withLayout } from './repair-profile.ts';

export type SiteOptions = {
  readonly seed?: number;
  readonly layout?: Partial<Layout>;
  readonly ensemble?: Partial<EnsembleOptions>;
  readonly sabotage?: Sabotage | undefined;
  readonly narrativeLines?: number | undefined;
};

/** Time in which an expected state must be reached without faults, in ms. */
const PATIENCE_MS = 60_000;

/** An ensemble whose volumes can be damaged, with a writer and all checkers. */
export class Site {
  readonly world: World;
  readonly layout: Layout;
  readonly checkers: EnsembleCheckers;
  readonly ensemble: Ensemble;
  readonly voters: readonly SimMember[];
  readonly damaged: DamagedMembers = new DamagedMembers(this);
  readonly writer: Writer;
  readonly #random: Random;
  readonly #traps = new Map<SimMember, { readonly step: number; readonly spring: () => void }>();

  constructor({ seed = 1, layout, ensemble, sabotage, narrativeLines }: SiteOptions = {}) {
    const world = new World(new Random(seed), narrativeLines);
    this.world = world;
    this.#random = world.random.fork();
    this.layout = { ...USUAL_LAYOUT, ...layout };
    this.checkers = new EnsembleCheckers(world, sabotage);
    const options = withLayout({ ...QUIET_ENSEMBLE, ...ensemble }, this.layout);
    this.ensemble = new Ensemble(options, world, {
      onRecovered: (member, peer) => this.#onRecovered(member, peer),
      onTurn: (member) => this.#onTurn(member),
      // Apache's server could not load a damaged directory, so its view is not compared.
      onEnded: (member) => this.checkers.ignore(member),
    });
    const { members, network } = this.ensemble;
    this.voters = members.slice(0, options.voterCount);
    const servers = members.filter((it) => !it.isWitness).map(({ name }) => name);
    const parts = { world, network, observer: this.checkers, servers: () => servers };
    this.writer = new Writer({ ...parts, address: '10.0.1.1', prefix: '/record-' });
  }

  /** Starts all servers, and waits until they have acknowledged writes. */
  async start(): Promise<void> {
    for (const member of this.ensemble.members) {
      const { disk, config } = member;
      member.compacts = false;
      member.readDeclaredSize = async () => this.voters.length;
      if (config.dbAutocreate) continue;
      await disk.run(disk.makeDirectory(config.dataLogDir));
      disk.putFile(`${config.dataLogDir}/initialize`, Buffer.alloc(0));
    }
    this.ensemble.start();
    this.writer.start();
    await this.converge();
  }

  get leader(): SimMember | undefined {
    return this.voters.find((member) => {
      const probe = this.checkers.probeOf(member);
      return probe?.isLeading === true && probe.epoch === this.checkers.proposals.lastEpoch;
    });
  }

  readonly serves = (member: SimMember): boolean => this.checkers.probeOf(member)?.service != null;

  /** Damages the volume of a stopped member, unless that would cause a loss of another kind. */
  async damage(
    member: SimMember,
    damage: Damage,
    wanted: readonly Loss[] = ['unreadable', 'incomplete', 'harmless'],
  ): Promise<Loss | null> {
    const { world } = this;
    const { config } = member;
    const volume = await damagedCopy(member, damage, this.#random);
    const [before, after] = [await contentOf(member, config), await contentOf(volume, config)];
    const loss = lossOf({ before, after }, config);
    const harm = damage.kind === 'file' ? damage.harm : null;
    const isMetadata = isChecked(subjectOf(damage), before);
    if (
      loss === 'undetectable' &&
      isMetadata &&
      (harm === 'flipped bit' || harm === 'read error')
    ) {
      throw new Violation('MetadataIsChecked', `nothing shows ${JSON.stringify(damage)}`);
    }
    if (!wanted.includes(loss)) return null;
    if (loss !== 'harmless' && (await this.#hasOnlyCopy(member))) return null;
    member.mount(volume);
    const path = damage.kind === 'file' ? damage.path : null;
    this.damaged.onDamaged(member, { loss, path, loads: after.lastZxid !== null });
    world.tell(member.name, `is damaged (${loss}): ${JSON.stringify(damage)}`);
    world.count(`damaged ${subjectOf(damage)}`);
    if (harm === 'read error') world.count('read errors');
    if (harm === 'flipped bit' && isMetadata) world.count('flipped metadata');
    return loss;
  }

  /** Calls `spring` when the next process of a member has made `step` disk operations. */
  trap(member: SimMember, step: number, spring: () => void): void {
    this.#traps.set(member, { step, spring });
  }

  removeTraps(): void {
    this.#traps.clear();
  }

  /** @throws Violation of MembersReturn if `isSo` does not become true in time */
  async until(what: string, isSo: () => boolean): Promise<void> {
    if (await this.world.runUntil(isSo, PATIENCE_MS)) return;
    throw new Violation('MembersReturn', `expected ${what}, but ${this.describe()}`);
  }

  /** Waits until a write that is sent from now on is acknowledged. */
  async write(): Promise<void> {
    const { records } = this.writer;
    const before = records.length;
    await this.until('writes', () => records.length > before + 1);
  }

  /** Checks that all members return without an operator, and have each acknowledged write. */
  async converge(): Promise<void> {
    const { members } = this.ensemble;
    await this.until('that all serve', () => members.every(this.serves));
    await this.write();
    const records = [...this.writer.records];
    const lacking = (member: SimMember, paths: readonly string[]): string | undefined =>
      paths.find((path) => !member.isWitness && member.peer!.replica.database.tree.find(path) < 0);
    const isCurrent = (it: SimMember): boolean =>
      this.serves(it) && !lacking(it, records.slice(-1));
    await this.until('the last write on all', () => members.every(isCurrent));
    for (const member of members) {
      const path = lacking(member, records);
      if (path !== undefined) throw new Violation('WritesAreKept', `${member.name} lacks ${path}`);
    }
  }

  /** A violation fails the run, and not the server in which it is found. */
  check(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.world.fail(error);
    }
  }

  /** Returns the state of all members, for the report of a failure. */
  describe(): string {
    const lines = this.ensemble.members.map((it) => {
      const state = it.peer?.mode ?? (it.peer === null ? 'down' : describeReason(it));
      return `\n    ${it.name} (${this.damaged.lossOf(it) ?? 'intact'}): ${state}`;
    });
    return lines.join('');
  }

  /**
   * Whether a witness has acknowledged a write or an epoch that no other intact voter has, or may
   * yet receive one that the member has sent. The member is then spared
   * (docs/guarantees.md#settings).
   */
  async #hasOnlyCopy(member: SimMember): Promise<boolean> {
    const witness = this.voters.find((it) => it.isWitness);
    if (witness === undefined || witness === member) return false;
    const { metadata } = await contentOf(witness, witness.config);
    const needed = [validValue(metadata.witness) ?? { epoch: 0, zxid: INT64_ZERO }];
    const follower = witness.peer?.member;
    if (follower?.role && follower.leaderId === member.sid) needed.push(await positionOf(member));
    for (const other of this.voters) {
      if (other === member || other === witness || this.damaged.all.includes(other)) continue;
      const position = await positionOf(other);
      if (needed.every((it) => comparePositions(position, it) >= 0)) return false;
    }
    return true;
  }

  #onRecovered(member: SimMember, peer: QuorumPeer): void {
    this.checkers.onRecovered(member, peer);
    this.damaged.watch(member, peer);
  }

  #onTurn(member: SimMember): void {
    this.checkers.onTurn(member);
    this.damaged.onTurn(member);
    const trap = this.#traps.get(member);
    if (trap === undefined || member.disk.steps < trap.step) return;
    this.#traps.delete(member);
    // By then the server has asked for its next operation, which a power cut can tear.
    this.world.in(0, trap.spring);
  }
}

/** Returns the epoch and the last zxid on the volume of a member. */
export async function positionOf(member: SimMember): Promise<WitnessRecord> {
  const { metadata, lastZxid } = await contentOf(member, member.config);
  return { epoch: validValue(metadata.currentEpoch) ?? 0, zxid: lastZxid ?? INT64_ZERO };
}
