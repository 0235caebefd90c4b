import type { Health } from './lease-events.ts';
import { type LeaseRecord, termKey } from './lease-record.ts';
import type { LeaseSettings } from './lease-settings.ts';
import { guardMs, priorityDelayMs, reservationMs } from './lease-timing.ts';
import type { Observed } from './watched-nodes.ts';

/** A machine that could hold the addresses. */
export type Candidate = {
  readonly settings: LeaseSettings;
  readonly health: Health;
  readonly startedMs: number;
  /** Whether the addresses passed the fence at the start: an earlier agent held them. */
  readonly wasOpen: boolean;
  /** End of the grants that this agent has given. */
  readonly grantedUntilMs: number;
  /** By `termKey`, the time from which a term of another machine is known to be over. */
  readonly termEnds: ReadonlyMap<string, number>;
};

/**
 * At the first start, a lower priority waits up to a third of the lease time, as in keepalived.
 */
const FIRST_DELAY_FACTOR = 20;

/** Returns from when on this machine may replace the record, in the observed version. */
export function mayTakeAtMs(
  { value: record, observedMs, latencyMs }: Observed<LeaseRecord>,
  me: Candidate,
): number {
  const { settings, health } = me;
  const { machine, leaseMs } = settings;
  if (record.holder === machine) return boundUntilMs(record, me);
  const delayMs = priorityDelayMs(health.priority, leaseMs);
  if (record.leaseMs === 0) {
    if (record.reservedFor === machine) return observedMs;
    // A machine on probation is the first to know that it has freed the record. On a slow ensemble,
    // it would otherwise take the addresses again and again, ahead of a healthy machine.
    const yieldMs = health.isOnProbation === true ? Math.min(leaseMs, 2 * latencyMs) : 0;
    const reservedMs = record.reservedFor === null ? yieldMs : reservationMs(leaseMs, latencyMs);
    // At a common start, the machine with `state MASTER` is first.
    const firstMs = settings.startsAsMaster ? 0 : me.startedMs + leaseMs / 3;
    return Math.max(observedMs + reservedMs + delayMs, firstMs);
  }
  if (!isMember(record, settings)) return Number.POSITIVE_INFINITY;
  let endMs = observedMs + record.leaseMs + guardMs(record.leaseMs);
  if (record.heartbeat !== undefined) {
    // The write of the record has begun a lease by itself, whatever has become of the term.
    const writtenEndMs = observedMs + record.heartbeat.leaseMs + guardMs(record.heartbeat.leaseMs);
    const termEndMs = me.termEnds.get(termKey(record.heartbeat)) ?? Number.POSITIVE_INFINITY;
    endMs = Math.min(endMs, Math.max(writtenEndMs, termEndMs));
  }
  // The addresses have never had a holder. The machines start at about the same time, and with
  // `nopreempt` the first holder stays.
  const firstDelayMs = record.epoch === 0 ? FIRST_DELAY_FACTOR * delayMs : delayMs;
  return Math.max(endMs, boundUntilMs(record, me)) + firstDelayMs;
}

/** Returns why a machine may take the addresses, as text. */
export function takeReason(
  { name, leaseMs }: LeaseRecord,
  facts: { readonly continues: boolean; readonly isReserved: boolean },
): string {
  if (facts.continues) return 'continues the lease of this machine';
  if (leaseMs > 0) return `the lease of ${name || 'an unknown machine'} has ended`;
  return facts.isReserved ? `handed over by ${name}` : 'the addresses were free';
}

/**
 * Returns until when a grant forbids to replace a record that was not freed. After a restart, the
 * agent does not know what its predecessor has granted, unless that held the addresses itself.
 */
export function boundUntilMs(record: LeaseRecord, me: Candidate): number {
  if (record.members === null || me.wasOpen) return me.grantedUntilMs;
  const leaseMs = Math.max((record.heartbeat ?? record).leaseMs, me.settings.leaseMs);
  return Math.max(me.grantedUntilMs, me.startedMs + leaseMs + guardMs(leaseMs));
}

/**
 * Returns whether this machine may ever take the address from its holder. A holder that cannot
 * reach the ensemble asks only the machines that it knows for their grant, so no other may take
 * it.
 */
export function isMember(record: LeaseRecord, settings: LeaseSettings): boolean {
  return record.members === null || record.members.includes(settings.self);
}

/** Returns whether this machine asks the holder for the address, and whether it waits before. */
export function claimOn(record: LeaseRecord, me: Candidate): 'none' | 'at once' | 'after delay' {
  if (me.health.priority <= record.priority || me.health.isOnProbation === true) return 'none';
  // A holder whose checks have lowered its priority hands over even to a machine with `nopreempt`.
  if (record.hasLostPoints) return 'at once';
  return record.isMoved || me.settings.nopreempt ? 'none' : 'after delay';
}
