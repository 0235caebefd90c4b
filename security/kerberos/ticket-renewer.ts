import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { RetryDelay } from '../../lib/retry-delay.ts';
import { type Credential, renewalTimeOf } from './credential.ts';
import { LoginError } from './login-error.ts';

export type TicketRenewerPorts = {
  readonly clock: Pick<MonotonicClock, 'setTimer'> & { wallMs(): number };
  /**
   * Gets a ticket for the service on a host.
   *
   * @param previous the ticket that it replaces; null for the first
   * @throws LoginError
   */
  readonly fetch: (host: string, previous: Credential | null) => Promise<Credential>;
  /** Called after each attempt, with the ticket that is in use from now on; null if none is. */
  readonly onAttempt?: (host: string, held: Credential | null, error: LoginError | null) => void;
  /** Called when an attempt has succeeded, and the one before it had failed. */
  readonly onRecovered?: () => void;
};

type Entry = {
  readonly host: string;
  ticket: Credential | null;
  /** Result of the last attempt; null if it has succeeded. */
  error: LoginError | null;
  attempt: Promise<void> | null;
  /** Time of the last attempt's end, and of the next attempt, in ms since 1970. */
  attemptedAtMs: number;
  dueAtMs: number;
  timer: Timer | null;
  readonly failures: RetryDelay;
  /** Whether the service has refused a ticket since it last accepted one. */
  isRefused: boolean;
};

const FIRST_RETRY_MS = 1000;
/** Longest pause while the KDC is away. */
const MAX_OUTAGE_RETRY_MS = 10_000;
/** Longest pause after other failures. */
const MAX_RETRY_MS = 60_000;
/** Shortest pause between two new tickets for a service that refuses all. */
const REFUSED_RETRY_MS = 10_000;
/** Timers stand still while a machine is suspended, and tickets end by the wall clock. */
const MAX_TIMER_MS = 60_000;
/** Limit of the hosts that were asked for, but not named in `keep`. The oldest is dropped. */
const MAX_OTHER_HOSTS = 64;

/**
 * Has a ticket ready for each of several hosts. It replaces a ticket at 80 % of its life, and when
 * its service refuses it. While that fails, it retries with a backoff, and the old ticket is used.
 */
export class TicketRenewer {
  readonly #ports: TicketRenewerPorts;
  readonly #entries = new Map<string, Entry>();
  #kept: ReadonlySet<string> = new Set();

  constructor(ports: TicketRenewerPorts) {
    this.#ports = ports;
  }

  /** Time until the first kept ticket ends; 0 if one is missing, null without hosts. */
  get remainingMs(): number | null {
    if (this.#kept.size === 0) return null;
    const ends = [...this.#kept].map((host) => this.#entries.get(host)?.ticket?.endMs ?? 0);
    return Math.max(0, Math.min(...ends) - this.#ports.clock.wallMs());
  }

  /** Gets tickets for these hosts ahead, and drops all others. `keep([])` ends all activity. */
  keep(hosts: readonly string[]): void {
    this.#kept = new Set(hosts);
    for (const entry of this.#entries.values()) if (!this.#kept.has(entry.host)) this.#drop(entry);
    for (const host of hosts) this.#entryOf(host);
  }

  /**
   * Returns the ticket for a host, at once if there is a valid one. Otherwise the promise waits for
   * the KDC only if its last request has not failed.
   *
   * @throws LoginError, by the promise
   */
  ticketFor(host: string): Credential | Promise<Credential> {
    const entry = this.#entryOf(host);
    const held = this.#validTicket(entry);
    if (held !== null) return held;
    if (entry.error !== null) return Promise.reject(entry.error);
    return this.#attempt(entry).then(() =>
      entry.ticket !== null && entry.error === null ? entry.ticket : Promise.reject(entry.error),
    );
  }

  /** Asks now for the tickets that are missing because the KDC was away. */
  retry(): void {
    for (const entry of this.#entries.values()) {
      const isMissing = this.#validTicket(entry) === null;
      if (isMissing && entry.error?.code === 'KDC_UNREACHABLE') void this.#attempt(entry);
    }
  }

  /** The service has accepted a ticket. */
  accepted(host: string): void {
    const entry = this.#entries.get(host);
    if (entry !== undefined) entry.isRefused = false;
  }

  /** The service has refused a ticket, perhaps because its key has changed. */
  refused(host: string, ticket: Credential): void {
    const entry = this.#entries.get(host);
    if (entry?.ticket !== ticket || entry.attempt !== null || entry.error !== null) return;
    const dueAtMs = entry.attemptedAtMs + (entry.isRefused ? REFUSED_RETRY_MS : 0);
    entry.isRefused = true;
    if (dueAtMs < entry.dueAtMs) this.#schedule(entry, dueAtMs);
  }

  #entryOf(host: string): Entry {
    const known = this.#entries.get(host);
    if (known !== undefined) return known;
    const others = [...this.#entries.values()].filter((entry) => !this.#kept.has(entry.host));
    if (others.length >= MAX_OTHER_HOSTS) this.#drop(others[0]!);
    const entry: Entry = {
      ...{ host, ticket: null, error: null, attempt: null, timer: null, isRefused: false },
      ...{ attemptedAtMs: 0, dueAtMs: 0 },
      failures: new RetryDelay({ firstMs: FIRST_RETRY_MS, maxMs: MAX_RETRY_MS }),
    };
    this.#entries.set(host, entry);
    void this.#attempt(entry);
    return entry;
  }

  #drop(entry: Entry): void {
    entry.timer?.cancel();
    this.#entries.delete(entry.host);
  }

  #validTicket({ ticket }: Entry): Credential | null {
    return ticket !== null && this.#ports.clock.wallMs() < ticket.endMs ? ticket : null;
  }

  #attempt(entry: Entry): Promise<void> {
    entry.timer?.cancel();
    entry.attempt ??= this.#ports.fetch(entry.host, entry.ticket).then(
      (ticket) => this.#onResult(entry, ticket, null),
      (error: unknown) => {
        if (!(error instanceof LoginError)) throw error;
        this.#onResult(entry, entry.ticket, error);
      },
    );
    return entry.attempt;
  }

  #onResult(entry: Entry, ticket: Credential | null, error: LoginError | null): void {
    const nowMs = this.#ports.clock.wallMs();
    // A ticket from a cache that nobody renews ends no later than the one before.
    const isLonger = ticket !== null && ticket.endMs > (entry.ticket?.endMs ?? 0);
    const hasRecovered = error === null && entry.error !== null;
    entry.ticket = ticket;
    entry.error = error;
    entry.attempt = null;
    entry.attemptedAtMs = nowMs;
    if (this.#entries.get(entry.host) !== entry) return;
    if (isLonger && renewalTimeOf(ticket) > nowMs) entry.failures.reset();
    const maxMs = error?.code === 'KDC_UNREACHABLE' ? MAX_OUTAGE_RETRY_MS : MAX_RETRY_MS;
    const retryAtMs = nowMs + Math.min(entry.failures.next(), maxMs);
    const isUsable = error === null && ticket !== null;
    this.#schedule(entry, isUsable ? Math.max(renewalTimeOf(ticket), retryAtMs) : retryAtMs);
    this.#ports.onAttempt?.(entry.host, this.#validTicket(entry), error);
    if (hasRecovered) this.#ports.onRecovered?.();
  }

  #schedule(entry: Entry, dueAtMs: number): void {
    const { clock } = this.#ports;
    entry.timer?.cancel();
    entry.dueAtMs = dueAtMs;
    const delayMs = Math.max(0, dueAtMs - clock.wallMs());
    entry.timer = clock.setTimer(Math.min(delayMs, MAX_TIMER_MS), () => {
      if (delayMs > MAX_TIMER_MS) this.#schedule(entry, dueAtMs);
      else void this.#attempt(entry);
    });
  }
}
