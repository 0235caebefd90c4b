import assert from 'node:assert';
import {
  type FifoSettings,
  type GlobalSettings,
  settingsKey,
  type VrrpInstance,
} from '../config/model.ts';
import type { LeaseState } from '../lease/lease-events.ts';
import type { LeaseUnit } from '../lease-unit.ts';
import { FifoChannel, type FifoPorts } from './fifo-channel.ts';
import { STATE_WORDS } from './notification.ts';

/** What the lines about a unit are made of. */
export type UnitStanding = {
  readonly unit: LeaseUnit;
  readonly state: LeaseState['state'];
  /** 0 while a check takes the unit out of service. */
  readonly priority: number;
  /** See `notifiedPriority`. */
  readonly priorityOf: (instance: VrrpInstance) => number;
};

/** Writes keepalived's lines to `notify_fifo`, `vrrp_notify_fifo` and `lvs_notify_fifo`. */
export class NotifyFifos {
  readonly #ports: FifoPorts;
  #global: GlobalSettings | null = null;
  #channels: readonly FifoChannel[] = [];
  /** Opening, writing and closing, in the order of the calls. No write waits for a reader. */
  #steps: Promise<void> = Promise.resolve();
  /** What was written last, by the name of the unit. */
  readonly #written = new Map<string, UnitStanding>();

  constructor(ports: FifoPorts) {
    this.#ports = ports;
  }

  /** Uses these FIFOs from now on. Those that have not changed stay open. */
  apply(global: GlobalSettings): void {
    this.#global = global;
    this.#steps = this.#steps.then(() => this.#open(global.fifos));
    if (!global.writesStatesOnReload) return;
    for (const standing of this.#written.values()) this.#writeState(standing);
  }

  /** Writes the state of a unit, unless it is the state that was written last. */
  onState(standing: UnitStanding): void {
    const { unit, state } = standing;
    if (this.#written.get(unit.name)?.state !== state) this.#writeState(standing);
    if (state === 'stopped') this.#written.delete(unit.name);
    else this.#written.set(unit.name, standing);
  }

  /** Writes FAULT, as keepalived does for the instances that a reload has removed. */
  onRemoved(standing: UnitStanding): void {
    this.#writeState({ ...standing, state: 'fault' });
    this.#written.delete(standing.unit.name);
  }

  /** Writes a new priority for the instances with `notify_priority_changes`. */
  onPriority(unit: LeaseUnit, priority: number): void {
    const before = this.#written.get(unit.name);
    if (before === undefined || priority === 0 || priority === before.priority) return;
    this.#written.set(unit.name, { ...before, unit, priority });
    assert(this.#global !== null, 'a configuration is applied before the first state');
    const event = before.state === 'master' ? 'MASTER_PRIORITY' : 'BACKUP_PRIORITY';
    for (const { name, notifiesPriority, priority: configured } of unit.instances) {
      const isWanted =
        notifiesPriority ?? unit.group?.notifiesPriority ?? this.#global.notifiesPriority;
      if (isWanted && priority !== (before.priority || configured)) {
        this.#write('vrrp', `INSTANCE "${name}" ${event} ${priority}`);
      }
    }
  }

  /** Writes the state of a server. @param subject as in `VS [10.0.0.1]:tcp:80` */
  onServer(subject: string, state: 'UP' | 'DOWN'): void {
    this.#write('lvs', `${subject} ${state}`);
  }

  /** Resolves when all lines are written and the scripts have ended. */
  close(): Promise<void> {
    this.#steps = this.#steps.then(() => this.#open([]));
    return this.#steps;
  }

  #writeState({ unit: { instances, group }, state, priorityOf }: UnitStanding): void {
    const word = STATE_WORDS[state];
    for (const it of instances) {
      this.#write('vrrp', `INSTANCE "${it.name}" ${word} ${priorityOf(it)}`);
    }
    if (group !== null) this.#write('vrrp', `GROUP "${group.name}" ${word} 0`);
  }

  #write(source: 'vrrp' | 'lvs', line: string): void {
    this.#steps = this.#steps.then(() => {
      for (const channel of this.#channels) {
        const { events } = channel.settings;
        if (events === 'all' || events === source) channel.write(`${line}\n`);
      }
    });
  }

  async #open(fifos: readonly FifoSettings[]): Promise<void> {
    const missing = new Map(fifos.map((it) => [settingsKey(it), it]));
    const channels: FifoChannel[] = [];
    await Promise.all(
      this.#channels.map(async (channel) => {
        const isKept = (await channel.isLinked()) && missing.delete(settingsKey(channel.settings));
        if (isKept) channels.push(channel);
        else await channel.close();
      }),
    );
    for (const settings of missing.values()) {
      try {
        channels.push(new FifoChannel(settings, await this.#ports.openFifo(settings), this.#ports));
      } catch (error) {
        this.#ports.log(`cannot open the FIFO ${settings.path}: ${(error as Error).message}`);
      }
    }
    for (const channel of channels) channel.startScript();
    this.#channels = channels;
  }
}
