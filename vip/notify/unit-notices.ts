import type { Timer } from '../../lib/clock.ts';
import { ipsOf, type VipConfig, type VrrpInstance } from '../config/model.ts';
import type { LeaseState } from '../lease/lease-events.ts';
import type { LeaseUnit } from '../lease-unit.ts';
import type { Mail, MailQueue } from './mail-queue.ts';
import { type NotifySubject, notificationOf, STATE_WORDS } from './notification.ts';
import { NotifyScripts, type ScriptPorts } from './notify-scripts.ts';

export type NoticePorts = ScriptPorts & {
  /** Returns the milliseconds since 1970. */
  readonly wallMs: () => number;
  readonly mails: MailQueue;
};

type ChangeFacts = {
  readonly unit: LeaseUnit;
  /** What the last reload does with the unit. */
  readonly fate: 'kept' | 'restarted' | 'removed';
  readonly config: VipConfig;
  readonly priorityOf: (instance: VrrpInstance) => number;
  /** Mistakes in the configuration, for the first mail. */
  readonly diagnostics: readonly string[];
};

/** Notifies scripts and mail recipients of the state changes of a unit. */
export class UnitNotices {
  readonly scripts: NotifyScripts;
  readonly #ports: NoticePorts;
  /** Last notified state, with the epoch of a lease. */
  #told = '';
  /** The state that the scripts know, and whose scripts those are; null before the first. */
  #last: { readonly change: LeaseState; readonly subjects: readonly NotifySubject[] } | null = null;
  /** Number of changes to other states than MASTER whose scripts still run. */
  #stoppingCount = 0;
  /** Time of the last such change. */
  #stoppingSinceMs = 0;
  /** The change to MASTER that waits for those scripts. */
  #promotion: { readonly enter: () => void; readonly timer: Timer } | null = null;

  /** @param onProblems called when `scripts.problems` has changed */
  constructor(ports: NoticePorts, onProblems: () => void) {
    this.#ports = ports;
    this.scripts = new NotifyScripts(ports, onProblems);
  }

  /**
   * Notifies a state change. An agent that continues after a reload reports the same state again.
   */
  tell(change: LeaseState, facts: ChangeFacts): void {
    const { unit, config } = facts;
    // The state is over: its scripts would start a service beside that of the next holder.
    if (change.state !== 'master' && this.#takePromotion() !== null) {
      this.#ports.log('the scripts for MASTER are not run: the state has changed again');
    }
    if (config.okapi.notify === 'once') this.#runOnce(change, facts);
    const key = change.state === 'master' ? `master ${change.epoch}` : change.state;
    if (key === this.#told) return;
    const isFirst = this.#told === '';
    this.#told = key;
    const subjects = subjectsOf(facts);
    if (config.okapi.notify === 'retry') {
      this.#takePromotion();
      this.#last = { change, subjects };
      this.repeat();
    }
    if (config.global.mail.to.length === 0) return;
    const addresses = ipsOf(unit.instances);
    const lines = [
      `Addresses: ${addresses.join(', ')}`,
      ...(isFirst ? ['', ...facts.diagnostics] : []),
    ];
    const { routerId } = config.global;
    const wallMs = this.#ports.wallMs();
    for (const subject of subjects.filter(({ smtpAlert }) => smtpAlert)) {
      this.#ports.mails.push(changeMail(subject, change, { routerId, wallMs, lines }));
    }
  }

  /** Runs the notify scripts of the last change in the mode `retry`. */
  repeat(): void {
    if (this.#last === null || this.#promotion !== null) return;
    this.scripts.run(notificationOf(this.#last.change, this.#last.subjects), 'retry');
  }

  /** Runs the scripts that keepalived would run for a change of the lease. */
  #runOnce(change: LeaseState, facts: ChangeFacts): void {
    const before = this.#last?.change.state;
    const subjects = subjectsOf(facts);
    if (change.state !== 'stopped' || facts.fate === 'kept') {
      // Only a restart that continues its lease, and so has no previous holder, skips BACKUP.
      const isSudden = before === 'fault' || (before === undefined && change.previous !== '');
      if (change.state === 'master' && isSudden) {
        this.#enter({ ...change, state: 'backup' }, subjects, facts);
      }
      if (change.state === 'master') this.#promote(change, subjects, facts);
      else this.#enter(change, subjects, facts);
    } else if (facts.fate === 'removed') this.#enter(change, [], facts);
    else if (before === 'master') this.#enter({ ...change, state: 'backup' }, subjects, facts);
  }

  /**
   * keepalived stays in BACKUP for three advertisements, but a lease can come within milliseconds.
   * Without that time, a script that stops a service would race with notify_master.
   */
  #promote(change: LeaseState, subjects: readonly NotifySubject[], facts: ChangeFacts): void {
    const { clock } = this.#ports;
    // After a reload, the scripts of the new configuration wait instead.
    this.#takePromotion();
    const enter = (): void => this.#enter(change, subjects, facts);
    const headStartMs = 3 * facts.unit.instances[0]!.advertIntervalMs;
    const waitMs = this.#stoppingSinceMs + headStartMs - clock.monotonicMs();
    if (this.#stoppingCount === 0 || waitMs <= 0) enter();
    else
      this.#promotion = { enter, timer: clock.setTimer(waitMs, () => this.#takePromotion()?.()) };
  }

  /** Ends the wait for MASTER, and returns what runs its scripts; null if nothing waits. */
  #takePromotion(): (() => void) | null {
    const promotion = this.#promotion;
    this.#promotion = null;
    promotion?.timer.cancel();
    return promotion?.enter ?? null;
  }

  /** Notifies the subjects to which the state is new, and FAULT to instances that were removed. */
  #enter(change: LeaseState, subjects: readonly NotifySubject[], { config }: ChangeFacts): void {
    const before = this.#last?.change.state;
    const known = this.#last?.subjects ?? [];
    this.#last = { change, subjects };
    const isGone = ({ kind, name }: NotifySubject): boolean =>
      kind === 'INSTANCE' && ![...config.instances, ...subjects].some((it) => it.name === name);
    // keepalived runs only `notify` for them, not `notify_fault`.
    const removed = (before === 'fault' ? [] : known.filter(isGone)).map((it) => ({
      ...it,
      notify: { ...it.notify, fault: null },
    }));
    const changed = subjects.filter(
      ({ kind, name }) =>
        before !== change.state || !known.some((it) => it.kind === kind && it.name === name),
    );
    if (before === change.state && removed.length + changed.length === 0) return;
    const first = firstNotified(changed, change, before);
    changed.sort((a, b) => Number(b === first) - Number(a === first));
    const { steps, environment } = notificationOf(change, changed);
    const faults = notificationOf({ ...change, state: 'fault' }, removed).steps;
    const notification = { steps: [...faults, ...steps], environment };
    if (change.state === 'master') {
      this.scripts.run(notification, 'once');
      return;
    }
    this.#stoppingCount += 1;
    this.#stoppingSinceMs = this.#ports.clock.monotonicMs();
    this.scripts.run(notification, 'once', () => {
      this.#stoppingCount -= 1;
      if (this.#stoppingCount === 0) this.#takePromotion()?.();
    });
  }
}

/**
 * Returns the subject that keepalived notifies out of turn: the group at the start, and for MASTER
 * the instance whose timer expires last, which has the lowest priority.
 */
function firstNotified(
  subjects: readonly NotifySubject[],
  { state }: LeaseState,
  before: LeaseState['state'] | undefined,
): NotifySubject | undefined {
  if (state === 'backup' && before === undefined)
    return subjects.find(({ kind }) => kind === 'GROUP');
  if (state !== 'master') return undefined;
  const instances = subjects.filter(({ kind }) => kind === 'INSTANCE');
  return instances.sort((a, b) => b.priority - a.priority).at(-1);
}

/** Returns the instances of a unit, and its group after them. */
function subjectsOf({
  unit: { instances, group },
  priorityOf,
}: ChangeFacts): readonly (NotifySubject & { readonly smtpAlert: boolean })[] {
  return [
    ...instances.map((instance) => {
      const { name, notify, smtpAlert } = instance;
      return { kind: 'INSTANCE', name, notify, smtpAlert, priority: priorityOf(instance) } as const;
    }),
    ...(group === null ? [] : [{ kind: 'GROUP', ...group, priority: 0 } as const]),
  ];
}

/** Returns the mail about a change, with the subject that keepalived has for it. */
export function changeMail(
  { name, kind }: Pick<NotifySubject, 'name' | 'kind'>,
  change: LeaseState,
  facts: {
    readonly routerId: string;
    readonly wallMs: number;
    /** Further lines, such as the addresses. */
    readonly lines: readonly string[];
  },
): Mail {
  const { state, why, previous, epoch } = change;
  const what = state === 'stopped' ? 'Stopping' : `Entering ${STATE_WORDS[state]} state`;
  const title = kind === 'GROUP' ? 'VRRP Group' : 'VRRP Instance';
  return {
    subject: `[${facts.routerId}] ${title} ${name} - ${what}`,
    lines: [
      `Reason: ${why}`,
      ...(previous === '' ? [] : [`Previous holder: ${previous}`]),
      `Epoch: ${epoch}`,
      ...facts.lines,
    ],
    wallMs: facts.wallMs,
  };
}
