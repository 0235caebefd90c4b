import { CreateMode } from '../../../protocol/create-mode.ts';
import { equalInt64 } from '../../../protocol/int64.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import type { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import type { SimMember, Volume } from '../ensemble/sim-member.ts';
import type { Accident } from './backup-profile.ts';
import { BackupAudit } from './checkers/backup-audit.ts';
import { leadsTo, modelAt, nameOf, type Point, SimHistory } from './checkers/sim-history.ts';
import { cleanUp, untilFilesAreWhole } from './cleanup-job.ts';
import { Commands } from './commands.ts';
import { Destination } from './destination.ts';
import { Jobs } from './jobs.ts';
import { Rehearsal } from './rehearsal.ts';
import type { Site } from './site.ts';

/**
 * Suffers accidents, and repairs them as the manual says. The backup job gets no help.
 *
 * - BackupFollows: without faults, the backup reaches the committed history.
 * - MembersAgree: one restore on each member gives one ensemble.
 * - ClientsGoOn: each client gets a session in the new history.
 */
export class Operator {
  readonly #site: Site;
  readonly #random: Random;
  readonly #destination: Destination;
  readonly #audit: BackupAudit;
  readonly #jobs: Jobs;
  readonly #commands: Commands;

  constructor(site: Site) {
    this.#site = site;
    this.#random = site.world.random.fork();
    this.#destination = new Destination(site);
    this.#audit = new BackupAudit(site, this.#destination);
    this.#jobs = new Jobs(site, this.#destination, this.#audit);
    this.#commands = new Commands(site, this.#destination);
  }

  async work(): Promise<void> {
    const site = this.#site;
    await site.open();
    // The first backup can find a directory with a past.
    if (this.#random.chance(30)) await this.#sufferFaults();
    this.#beside(this.#jobs.schedule());
    await site.until('ClientsGoOn', () =>
      hasZnodes(site.histories.current.tip) ? null : 'no znode',
    );
    await this.#untilBackedUp();
    for (const accident of site.profile.accidents) {
      await this.#sufferFaults();
      if (this.#random.chance(50)) await this.#untilWell();
      await this.#suffer(accident);
      if (this.#random.chance(50)) await this.#sufferFaults();
      await this.#untilWell();
    }
    await this.#sufferFaults();
    site.clients.isIdle = this.#random.chance(50);
    await this.#untilWell();
  }

  #beside(work: Promise<void>): void {
    work.catch((error) => this.#site.world.fail(error));
  }

  async #sufferFaults(): Promise<void> {
    const [site, random] = [this.#site, this.#random];
    site.beginFaults();
    for (let count = random.between(3, 12); count > 0; count--) {
      await site.sleep(random.below(1500));
      if (random.chance(8)) this.#destination.failFor(random.below(3000));
      if (random.chance(8) && this.#audit.newest !== null)
        this.#beside(this.#jobs.runProcess(false));
      if (random.chance(8) && this.#audit.newest?.txn) this.#beside(this.#commands.verify());
      for (const member of site.members) {
        if (site.profile.hasCleanupJob && random.chance(40)) cleanUp(member, site);
      }
    }
    site.endFaults();
  }

  async #untilWell(): Promise<void> {
    const site = this.#site;
    await site.untilServing();
    await site.until('ClientsGoOn', () => {
      const client = site.clients.all.find((it) => !site.histories.isCurrent(it));
      return client === undefined ? null : `${client.name} has no session`;
    });
    if (site.profile.hasCleanupJob) for (const member of site.members) cleanUp(member, site);
    await this.#untilBackedUp();
    await this.#audit.check('thorough');
    for (const member of site.members) await untilFilesAreWhole(member, site);
  }

  #untilBackedUp(): Promise<void> {
    const { histories, world } = this.#site;
    const [{ tip }, { nowMs }] = [histories.current, world];
    return this.#site.until('BackupFollows', () => {
      const { newest } = this.#audit;
      const isOnPath = newest && leadsTo(tip, newest) && leadsTo(newest, histories.current.tip);
      if (isOnPath && this.#jobs.goodAtMs > nowMs) return null;
      return `the backup has ${nameOf(newest)}, not ${nameOf(tip)}: ${this.#jobs.lastResult}`;
    });
  }

  #suffer(wanted: Accident): Promise<void> {
    const site = this.#site;
    const needsOthers = wanted === 'one disk replaced' || wanted === 'quorum lost';
    const accident = needsOthers && site.members.length === 1 ? 'all disks lost' : wanted;
    site.note('operator', accident);
    switch (accident) {
      case 'one disk replaced':
        return this.#replaceDisk();
      case 'all disks lost':
        return this.#loseAll();
      case 'members come back empty':
        return this.#runEmpty();
      case 'older copies':
        return this.#runOlderCopies();
      case 'quorum lost':
        return this.#recover();
      case 'rehearsal':
        return this.#rehearse();
    }
  }

  async #rehearse(): Promise<void> {
    const [site, random, jobs] = [this.#site, this.#random, this.#jobs];
    const rehearsal = await Rehearsal.restore(site, this.#destination);
    await site.sleep(random.pick([0, 2 * site.profile.everyMs]));
    // A job that is running would refuse the other one by its lock alone.
    jobs.isSuspended = true;
    jobs.killAll();
    await rehearsal.backUpUntold();
    this.#audit.isLent = true;
    const end = await rehearsal.takeOver();
    jobs.isSuspended = false;
    await this.#sufferFaults();
    await site.until('OneOwner', () =>
      jobs.lastResult.includes(`--take-over ${zxidToString(end)},`) ? null : jobs.lastResult,
    );
    site.note('operator', 'backup taken back');
    // The option stays in the job's command line.
    jobs.takeOverAt = end;
    jobs.killAll();
    await this.#sufferFaults();
    await this.#untilWell();
    this.#audit.isLent = false;
  }

  async #replaceDisk(): Promise<void> {
    const site = this.#site;
    const { current } = site.histories;
    const member = this.#random.pick([site.members[0]!, ...site.members]);
    const copy = this.#random.chance(40) ? member.copyVolume() : null;
    if (copy !== null) await this.#sufferFaults();
    site.stop([member]);
    // The disk takes its acknowledgements along, so the others must have all that is committed
    // (docs/guarantees.md#operations).
    await site.sleep(1000);
    await site.untilServing(site.members.filter((it) => it !== member));
    if (copy === null) site.wipe(member, current);
    else site.mount(member, copy, current);
    await site.sleep(this.#random.below(2000));
    site.start([member]);
    await site.untilServing();
  }

  async #loseAll(): Promise<void> {
    const site = this.#site;
    // Only the clock makes the zxids of a second restore jump; see `epochsForAge`, and
    // docs/guarantees.md#operations.
    if (this.#random.chance(25) && !site.profile.faults.includes('wall clock')) {
      this.#jobs.isSuspended = true;
      this.#jobs.killAll();
      await this.#restore();
      await site.until('ClientsGoOn', () =>
        site.histories.current.hasOpenedSession ? null : 'no session opens',
      );
      await site.sleep(2000);
      site.note('operator', 'same backup restored twice');
      site.stop(site.members);
      for (const member of site.members) site.wipe(member, new SimHistory());
      this.#jobs.isSuspended = false;
      return this.#restore();
    }
    const forgets = site.members.length > 1 && this.#random.chance(50);
    await this.#restore(forgets ? this.#random.pick(site.members) : null);
  }

  async #runEmpty(): Promise<void> {
    const site = this.#site;
    const stranger = new SimHistory();
    site.stop(site.members);
    await this.#runStrangers(site.members.map((member) => site.wipe(member, stranger)));
  }

  async #runOlderCopies(): Promise<void> {
    const site = this.#site;
    const { current } = site.histories;
    await site.untilServing();
    const copies = site.members.map((member) => member.copyVolume());
    const stranger = current.fork();
    if (this.#random.chance(50)) await this.#sufferFaults();
    // Once its logs are purged, only a write that lasts can show that a copy is older
    // (docs/guarantees.md#operations).
    await this.#backUpNewZnode();
    // With the second one, a job that reads a directory learns that the first was committed.
    await this.#backUpNewZnode();
    site.stop(site.members);
    await this.#runStrangers(site.members.map((it, at) => site.mount(it, copies[at]!, stranger)));
  }

  async #backUpNewZnode(): Promise<void> {
    const site = this.#site;
    const path = `/release-${site.world.nowMs}`;
    await site.untilServing();
    await site.until('ClientsGoOn', () => {
      if (modelAt(site.histories.current.tip).changesOf(path).length > 0) return null;
      site.clients.send({ kind: 'create', path, data: '', mode: CreateMode.PERSISTENT });
      return `${path} is not created`;
    });
    await this.#untilBackedUp();
  }

  /** Lets the job see wrong data. Then the right volumes are found again, or it is restored. */
  async #runStrangers(volumes: readonly Volume[]): Promise<void> {
    const site = this.#site;
    site.start(site.members);
    await site.sleep(this.#random.below(3000));
    site.clients.add();
    // With enough elections and writes, their zxids overtake those of the backup.
    for (let count = this.#random.below(4); count > 0; count--) await this.#sufferFaults();
    await site.sleep(site.profile.everyMs + 1000);
    if (this.#random.chance(70)) return this.#restore();
    site.stop(site.members);
    site.note('operator', 'volumes found again');
    for (const [at, it] of site.members.entries())
      site.mount(it, volumes[at]!, site.histories.current);
    site.clients.restart();
    site.start(site.members);
  }

  async #restore(forgotten: SimMember | null = null): Promise<void> {
    const site = this.#site;
    const members = site.members.filter((it) => it !== forgotten);
    site.stop(site.members);
    while (!(await this.#restoreEach(members))) site.note('operator', 'restore repeated');
    site.note(
      'operator',
      members.length === 1 ? 'standalone server restored' : 'ensemble restored',
    );
    site.start(site.members);
    await site.untilServing(members);
    if (forgotten === null) {
      // These faults fall into the wait for earlier clients.
      if (this.#random.chance(50)) await this.#sufferFaults();
      return;
    }
    site.note(forgotten.name, 'forgotten member');
    await this.#sufferFaults();
    await site.untilServing(members);
    site.stop([forgotten]);
    site.wipe(forgotten, site.histories.current);
    site.start([forgotten]);
    await site.untilServing();
  }

  /** Returns false if the commands tell the operator that the old history has grown or expired. */
  async #restoreEach(members: readonly SimMember[]): Promise<boolean> {
    const [site, random] = [this.#site, this.#random];
    for (const member of members) site.wipe(member, new SimHistory());
    await this.#audit.check();
    const points = this.#audit.restorable.filter(({ txn }) => txn !== null);
    const earlier = points.length > 0 && random.chance(40) ? random.pick(points) : null;
    const to = earlier !== null && hasZnodes(earlier) ? earlier.zxid : null;
    if (to !== null) site.note('operator', 'earlier point restored');
    const backedUp = new Set(this.#audit.restorable.map(({ history }) => history));
    let first: SimHistory | null = null;
    for (const member of members) {
      const history = await this.#commands.restore(member, to, first);
      if (history === null) return false;
      first ??= history;
      history.backedUp = backedUp;
      const [ours, theirs]: [Point, Point] = [history.base, first.base];
      if (ours.before !== theirs.before && ours.before?.history !== first) return false;
      if (!equalInt64(ours.zxid, theirs.zxid)) {
        const zxids = `${zxidToString(ours.zxid)}, and another at ${zxidToString(theirs.zxid)}`;
        throw new Violation('MembersAgree', `${member.name} begins at ${zxids}`);
      }
      await site.sleep(random.below(1000));
    }
    return true;
  }

  async #recover(): Promise<void> {
    const site = this.#site;
    const { ensemble, histories } = site;
    const survivor = this.#random.pick(site.members);
    const others = site.members.filter((it) => it !== survivor);
    await site.untilServing();
    site.stop([survivor]);
    // The backup can be ahead of the survivor.
    await site.sleep(this.#random.pick([0, 3000]));
    site.stop(others);
    await this.#commands.recover(survivor);
    site.start([survivor, others[0]!]);
    await site.untilServing([survivor]);
    await site.sleep(this.#random.below(3000));
    site.stop(others);
    const lineOf = ({ sid, name }: SimMember, role = 'participant'): string =>
      `server.${sid}=${name}:2888:3888:${role};2181`;
    const lines = ['reconfigEnabled=true', 'standaloneEnabled=false', lineOf(survivor)];
    for (const member of others) {
      site.wipe(member, histories.current);
      member.configure(ensemble.configOf([...lines, lineOf(member, 'observer')]));
      site.start([member]);
      await site.untilServing([member]);
      await site.until('ServersStart', () => {
        if (member.peer?.member?.membership.committed.voters.has(member.sid)) return null;
        const change = { kind: 'reconfig', joining: lineOf(member), leaving: null } as const;
        site.clients.send(change);
        return `${member.name} does not join`;
      });
      lines.push(lineOf(member));
    }
  }
}

/**
 * Without a znode, nothing tells the data of one ensemble from that of another
 * (docs/guarantees.md#lost-and-damaged-files).
 */
function hasZnodes(point: Point): boolean {
  return modelAt(point).changesOf('/').length > 0;
}
