import { requestPath, routerNode } from '../../../vip/lease/lease-paths.ts';
import { decodeRecord, isRetired } from '../../../vip/lease/lease-record.ts';
import { ownerOf } from '../../../vip/lease/node-owner.ts';
import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';
import { SERVER_COUNT, type SimEnsemble } from './sim-ensemble.ts';
import { REFUSALS } from './sim-kernel.ts';
import type { SimMachine } from './sim-machine.ts';
import type { SimPeers } from './sim-peers.ts';
import { type Defect, type FaultKind, PASSWORDS, type VipProfile } from './vip-profile.ts';

/** Longer than any run. */
const FOREVER_MS = 1e9;

type World = {
  readonly clock: SimClock;
  readonly random: Random;
  readonly ensemble: SimEnsemble;
  readonly peers: SimPeers;
  readonly machines: readonly SimMachine[];
};

/** Causes faults at random times until `heal`, and commands of people, too. */
export class VipFaults {
  readonly #world: World;
  readonly #profile: VipProfile;
  readonly #tell: (what: string) => void;
  readonly #causes: Readonly<Record<FaultKind, () => void>> = {
    freeze: () => this.#freeze(),
    kill: () => this.#kill(),
    reboot: () => this.#reboot(),
    'cut from ensemble': () => this.#cut(),
    'cut from peers': () => this.#cutPeers(),
    'no leader': () => this.#loseLeader(),
    lag: () => this.#lag(),
    'slow disk': () => this.#slowDisk(),
    'silent server': () => this.#silenceServer(),
    'kernel refuses': () => this.#refuse(),
    'firewall reload': () => this.#reloadFirewall(),
    check: () => this.#changeHealth(),
    leave: () => this.#leave(),
    move: () => this.#move(),
    'router id on or off': () => this.#toggleRouterId(),
    'other password': () => this.#changePassword(),
    'other release': () => this.#changeRelease(),
    'other belief': () => this.#pick().allowHeartbeat(this.#world.random.chance(50)),
    reload: () => this.#reload(),
  };
  #isOver = false;

  constructor(world: World, profile: VipProfile, tell: (what: string) => void) {
    this.#world = world;
    this.#profile = profile;
    this.#tell = tell;
  }

  begin(): void {
    const { ensemble, machines } = this.#world;
    const { freezePercent, lossPercent } = this.#profile;
    ensemble.lossPercent = lossPercent;
    for (const machine of machines) this.#setFreezing(machine, freezePercent);
    this.#next();
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Ends all faults but those that stay by the profile: defects, slowness, a silent server. */
  heal(): void {
    const { ensemble, machines, peers } = this.#world;
    const { defects, slowness, silentServer } = this.#profile;
    this.#isOver = true;
    ensemble.lossPercent = 0;
    ensemble.downUntilMs = 0;
    ensemble.lagMs = 5;
    ensemble.flushMs = slowness.flushMs;
    ensemble.silentUntilMs.fill(0);
    if (silentServer !== null) ensemble.silentUntilMs[silentServer] = FOREVER_MS;
    peers.heal();
    // Agents without a router id cannot serve two pairs. A single pair stays as mixed as it is.
    const needsRouterId = new Set(machines.map(({ settings }) => settings.routerId)).size > 1;
    machines.forEach((machine, index) => {
      machine.cutUntilMs = 0;
      machine.latencyMs = [Math.ceil(slowness.wayMs / 3), slowness.wayMs];
      machine.kernel.stallPercent = 0;
      machine.kernel.refuse('hangs', 0);
      this.#setFreezing(machine, 0);
      this.#correctPassword(machine);
      if (needsRouterId) {
        machine.lacksRouterId = false;
        machine.kill();
      }
      machine.start();
      machine.allowHeartbeat(!machines.some((other) => other !== machine && other.isEarlier));
      for (const [at, { priority }] of machine.instances.entries()) {
        machine.setHealth({ priority, hasLostPoints: false, isFaulty: false }, at);
      }
      this.#causeDefect(machine, defects[index] ?? null);
    });
  }

  /**
   * Repeats `okapi vip password` if a write with a wrong password was still on its way at `heal`,
   * and has made a machine the holder of a common node that it cannot read. With `askPeers`, the
   * other pairs wait for that pair (docs/reference/vip.md, "Instances without an address").
   * Returns whether that was the case.
   */
  admitLateHolder(): boolean {
    const { ensemble, machines } = this.#world;
    const common = machines[0]!.settings.paths[0]!;
    const data = ensemble.dataOf(common);
    if (data === null) return false;
    const record = decodeRecord(data, 0);
    if (isRetired(record) || record.leaseMs === 0 || record.members === null) return false;
    const holder = machines.find(({ name }) => name === record.name);
    if (holder === undefined || ensemble.admits(common, holder.password)) return false;
    this.#tell(`${holder.name} is admitted to the lease that its late write has taken`);
    this.#correctPassword(holder);
    return true;
  }

  #causeDefect(machine: SimMachine, defect: Defect | null): void {
    if (defect !== null) this.#tell(`${machine.name} from now on: ${defect}`);
    switch (defect) {
      case null:
        break;
      case 'refuses the fence':
      case 'refuses the address':
      case 'removes the address':
      case 'hangs':
        machine.kernel.refuse(defect, FOREVER_MS);
        break;
      case 'off':
        machine.reboot();
        break;
      case 'check fails':
        for (const [at, health] of machine.healths.entries()) {
          machine.setHealth({ ...health, isFaulty: true }, at);
        }
        break;
      case 'cut from ensemble':
        machine.cutUntilMs = FOREVER_MS;
        break;
    }
  }

  #setFreezing(machine: SimMachine, percent: number): void {
    machine.freezePercent = percent;
    if (machine.process !== null) machine.process.freezePercent = percent;
  }

  #next(): void {
    const { clock, random } = this.#world;
    clock.setTimer(random.between(1, 2 * this.#profile.faultIntervalMs), () => {
      if (this.#isOver) return;
      this.#causes[random.pick(this.#profile.faults)]();
      this.#next();
    });
  }

  /** Picks a machine, more often one that answers for the addresses. */
  #pick(): SimMachine {
    const { machines, random } = this.#world;
    const holder = machines.find(({ kernel }) => kernel.isOpen);
    return holder !== undefined && random.chance(50) ? holder : random.pick(machines);
  }

  /** Draws a duration: short ones and those that exceed a lease are equally frequent. */
  #duration(): number {
    const { random } = this.#world;
    return random.between(1, random.pick([200, 2000, this.#profile.leaseMs * 3]));
  }

  #freeze(): void {
    const machine = this.#pick();
    const ms = this.#duration();
    this.#tell(`${machine.name}: the agent stands still for ${ms} ms`);
    machine.process?.freeze(ms);
  }

  #toggleRouterId(): void {
    const machine = this.#pick();
    machine.lacksRouterId = !machine.lacksRouterId;
    this.#tell(`${machine.name} ${machine.lacksRouterId ? 'loses' : 'gets'} its router id`);
    if (this.#world.random.chance(50)) this.#kill(machine);
    else this.#leave(machine);
  }

  #changeRelease(): void {
    const machine = this.#pick();
    machine.isEarlier = !machine.isEarlier;
    this.#tell(`${machine.name} is ${machine.isEarlier ? 'downgraded' : 'upgraded'}`);
    if (this.#world.random.chance(50)) this.#kill(machine);
    else this.#leave(machine);
  }

  #reload(): void {
    const machine = this.#pick();
    const index = this.#pickInstance(machine);
    this.#tell(`${machine.name} reloads instance ${index}`);
    machine.reload(index);
  }

  #pickInstance({ instances }: SimMachine): number {
    return instances.length === 1 ? 0 : this.#world.random.between(0, instances.length - 1);
  }

  #changePassword(): void {
    const machine = this.#pick();
    machine.password = this.#world.random.pick(PASSWORDS);
    this.#tell(`${machine.name} gets the password ${machine.password}`);
    this.#kill(machine);
  }

  /** Gives a machine its pair's password, and does what `okapi vip password` does after a typo. */
  #correctPassword(machine: SimMachine): void {
    const { ensemble, machines } = this.#world;
    const { password, routerId, paths } = machine.settings;
    if (password === undefined || routerId === undefined) return;
    if (machine.password !== password) machine.kill();
    machine.password = password;
    const common = paths[0]!;
    // The common node goes to the pair of its last holder: with `askPeers`, no other may take it.
    const found = ensemble.read(common, () => {});
    const last = found.kind === 'node' ? decodeRecord(found.data, 0).name : '';
    const isOwner = machine.name === (last || machines[0]!.name);
    for (const lease of [routerNode(common, routerId), ...(isOwner ? [common] : [])]) {
      for (const path of [lease, requestPath(lease)]) {
        // Also for a missing node: a create with the wrong password may still be on its way.
        ensemble.acls.set(path, [ownerOf(password)]);
      }
    }
  }

  #kill(machine: SimMachine = this.#pick()): void {
    const ms = this.#duration();
    this.#tell(`${machine.name}: the agent is killed for ${ms} ms`);
    machine.kill();
    this.#startLater(machine, ms);
  }

  #reboot(): void {
    const machine = this.#pick();
    const ms = this.#duration();
    this.#tell(`${machine.name} reboots for ${ms} ms`);
    machine.reboot();
    this.#startLater(machine, ms);
  }

  #startLater(machine: SimMachine, ms: number): void {
    this.#world.clock.setTimer(ms, () => {
      if (!this.#isOver) machine.start();
    });
  }

  #cut(): void {
    const machine = this.#pick();
    const ms = this.#duration();
    this.#tell(`${machine.name} cannot reach the ensemble for ${ms} ms`);
    machine.cutUntilMs = this.#world.clock.monotonicMs() + ms;
  }

  #cutPeers(): void {
    const ms = this.#duration();
    this.#tell(`datagrams are lost for ${ms} ms`);
    this.#world.peers.cut(ms);
  }

  #loseLeader(): void {
    const { clock, ensemble } = this.#world;
    const ms = this.#duration();
    this.#tell(`the ensemble has no leader for ${ms} ms`);
    ensemble.downUntilMs = clock.monotonicMs() + ms;
  }

  #lag(): void {
    const { ensemble, random } = this.#world;
    ensemble.lagMs = random.pick([5, 50, 3000]);
    this.#tell(`followers are up to ${ensemble.lagMs} ms behind`);
  }

  #slowDisk(): void {
    const { clock, ensemble, random } = this.#world;
    const ms = this.#duration();
    ensemble.flushMs = random.between(1, random.pick([100, this.#profile.leaseMs]));
    this.#tell(`a flush takes ${ensemble.flushMs} ms for ${ms} ms`);
    clock.setTimer(ms, () => {
      if (!this.#isOver) ensemble.flushMs = 0;
    });
  }

  #silenceServer(): void {
    const { clock, ensemble, random } = this.#world;
    const [server, ms] = [random.between(0, SERVER_COUNT - 1), this.#duration()];
    this.#tell(`server ${server} is silent for ${ms} ms`);
    ensemble.silentUntilMs[server] = clock.monotonicMs() + ms;
  }

  #refuse(): void {
    const machine = this.#pick();
    const [how, ms] = [this.#world.random.pick(REFUSALS), this.#duration()];
    this.#tell(`${machine.name}: the kernel ${how} for ${ms} ms`);
    machine.kernel.refuse(how, ms);
  }

  #reloadFirewall(): void {
    const machine = this.#pick();
    this.#tell(`${machine.name}: the firewall is reloaded`);
    machine.kernel.reloadFirewall();
  }

  #changeHealth(): void {
    const { random } = this.#world;
    const machine = this.#pick();
    const index = this.#pickInstance(machine);
    const { priority } = machine.instances[index]!;
    const hasLostPoints = random.chance(40);
    const health = {
      priority: hasLostPoints ? priority - 30 : priority,
      hasLostPoints,
      isFaulty: random.chance(20),
    };
    machine.setHealth(health, index);
    this.#tell(`${machine.name}: checks of instance ${index} say ${JSON.stringify(health)}`);
  }

  #leave(machine: SimMachine = this.#pick()): void {
    this.#tell(`${machine.name} leaves`);
    machine.leave();
    this.#startLater(machine, this.#profile.leaseMs * 2);
  }

  #move(): void {
    const { random, machines } = this.#world;
    const machine = random.pick(machines);
    const { process, name } = machine;
    const driver = machine.driverOf(this.#pickInstance(machine));
    const to = random.chance(50) ? null : random.pick(machines).name;
    this.#tell(`${name}: command to move to ${to ?? 'another machine'}`);
    process?.receive(() => driver?.move(to));
  }
}
