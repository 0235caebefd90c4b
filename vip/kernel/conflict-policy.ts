import type { VrrpMasters } from './vrrp-watch.ts';

/** A machine that answers ARP or neighbour discovery for a virtual address. */
export type Responder = { readonly ip: string; readonly hardwareAddress: string };

/** What serves, or seems to serve, the addresses while their lease is free. */
export type AddressConflict =
  /** keepalived runs on `sender`. The agent waits as long as that lasts. */
  | { readonly kind: 'vrrp'; readonly sender: string; readonly responder: Responder | null }
  /** The agent waits for `waitMs`, to see whether advertisements arrive. */
  | { readonly kind: 'waiting'; readonly responder: Responder; readonly waitMs: number | 'forever' }
  /** Advertisements cannot be observed, for the reason `error`. The agent waits. */
  | { readonly kind: 'unobserved'; readonly responder: Responder; readonly error: string }
  /** No keepalived runs: the agent may take the addresses. */
  | { readonly kind: 'ignored'; readonly responder: Responder };

/** Pause before another attempt to record advertisements. */
const RETRY_MS = 2000;
/** Time for a former holder to remove its addresses. Later, they can be another program's. */
const REMOVAL_MS = 2000;

export type ConflictPolicyOptions = {
  /** See `OkapiSettings.conflictWaitMs`. */
  readonly waitMs: number | 'forever' | null;
  /** Time within which a running keepalived advertises. */
  readonly masterDownMs: number;
  /** Whether the agent has seen a holder free the lease, in contrast to finding it free. */
  readonly followsLease: boolean;
};

/**
 * Decides whether the agent may take a free lease although another machine answers for an address.
 * An answer alone proves little: it can come from proxy ARP, from the cache of a switch, or from a
 * real server. One object judges one period in which the lease is free.
 */
export class ConflictPolicy {
  readonly #options: ConflictPolicyOptions;
  /** Since when advertisements are recorded, or why they are not; null before the first attempt. */
  #watch: { readonly sinceMs: number; readonly error: string | null } | null = null;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  /** Since when each probe was answered; null if the last one was not. */
  #answeredSinceMs: number | null = null;
  /** The first responder. Several can answer in turns, and each change would be logged. */
  #responder: Responder | null = null;
  /** The VRRP master that the last probe has found. */
  #lastAdvertiser: string | undefined;
  /** Whether the wait does not apply; null before the first probe. */
  #isExempt: boolean | null = null;
  #firstProbeMs: number | null = null;

  constructor(options: ConflictPolicyOptions) {
    this.#options = options;
  }

  /** Whether advertisements are recorded. */
  get isWatching(): boolean {
    return this.#watch?.error === null;
  }

  /** Returns whether an attempt to start recording advertisements is due. */
  mayOpenWatch(nowMs: number): boolean {
    return this.isWatching || nowMs >= this.#retryAtMs;
  }

  /** Reports an attempt to start recording advertisements. `error` is null if it has succeeded. */
  onWatchOpened(error: string | null, nowMs: number): void {
    this.#retryAtMs = nowMs + RETRY_MS;
    const hasFailedAgain = error !== null && this.#watch !== null && !this.isWatching;
    if (!hasFailedAgain) this.#watch = { sinceMs: nowMs, error };
  }

  /**
   * Returns the conflict after a probe; null if there is none.
   *
   * @param responders null if this machine still had the addresses, and so could not ask for them
   * @param masters null if advertisements were not recorded
   */
  judge(
    nowMs: number,
    responders: readonly Responder[] | null,
    masters: VrrpMasters | null,
  ): AddressConflict | null {
    const [first = null] = responders ?? [];
    this.#responder ??= first;
    // Right after a holder has left, an answer comes from a proxy or a cache that has answered
    // beside that holder, too. Waiting for it would slow down every hand-over.
    this.#isExempt ??= this.#options.followsLease;
    // While no answers arrive, as with a link that is down, advertisements may not arrive either.
    this.#answeredSinceMs = first === null ? null : (this.#answeredSinceMs ?? nowMs);
    // Unrelated groups often share a router id, so the id counts only if its sender answers.
    const advertiser =
      masters?.ofAddress.toSorted()[0] ??
      responders?.find((it) => masters?.ofRouterId.includes(it.hardwareAddress))?.hardwareAddress;
    // An answer can be older than the last advertisement of a keepalived that stops. Only the next
    // probe tells whether the address has left.
    const sender = advertiser ?? (first === null ? undefined : this.#lastAdvertiser);
    this.#lastAdvertiser = advertiser;
    this.#firstProbeMs ??= nowMs;
    const isRemoving = responders === null && nowMs < this.#firstProbeMs + REMOVAL_MS;
    if ((first === null && !isRemoving) || sender !== undefined) this.#isExempt = false;
    if (sender !== undefined) return { kind: 'vrrp', sender, responder: this.#responder };
    const responder = this.#responder;
    if (this.#answeredSinceMs === null || responder === null) return null;
    const { waitMs: configuredMs, masterDownMs } = this.#options;
    if (configuredMs === 'forever') return { kind: 'waiting', responder, waitMs: 'forever' };
    if (this.#isExempt) return { kind: 'ignored', responder };
    const { sinceMs = nowMs, error = null } = this.#watch ?? {};
    if (error !== null && configuredMs === null) return { kind: 'unobserved', responder, error };
    const waitMs = configuredMs ?? masterDownMs;
    if (nowMs < Math.max(sinceMs, this.#answeredSinceMs) + waitMs)
      return { kind: 'waiting', responder, waitMs };
    return { kind: 'ignored', responder };
  }
}

/**
 * Describes a conflict for the log.
 *
 * @param remedy what to do about a responder that is not known to be keepalived
 */
export function conflictText(conflict: AddressConflict, remedy: string): string {
  const { responder } = conflict;
  const answers =
    responder === null
      ? 'another machine is master without a lease'
      : `${responder.ip} answers from ${responder.hardwareAddress}, which has no lease`;
  switch (conflict.kind) {
    case 'vrrp':
      return (
        `${answers}; ${conflict.sender} sends VRRP advertisements: stop keepalived there, ` +
        'then this machine takes over'
      );
    case 'waiting':
      return conflict.waitMs === 'forever'
        ? `${answers}; ${remedy}, then this machine takes over (@okapi conflict_wait forever)`
        : `${answers}; waiting ${conflict.waitMs / 1000} s for VRRP advertisements; ${remedy}`;
    case 'unobserved':
      return (
        `${answers}, and VRRP advertisements cannot be observed: ${conflict.error}; ${remedy}, ` +
        'or, if it is a switch or a router, write @okapi conflict_wait 0'
      );
    case 'ignored':
      return `${answers} and sends no VRRP advertisements, as with proxy ARP; ignoring it`;
  }
}
