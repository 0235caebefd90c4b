import { openForMs } from './lease-timing.ts';
import type { Clock, Fence, FenceChange, Gate, GatePlan, OnOrder, PacketFilter } from './ports.ts';

/** Addresses that one transaction changes. It must be executed within the life of its permit. */
const CHUNK = { min: 8, max: 128 } as const;

const MAX_ATTEMPTS = 3;

type Opening = {
  readonly kind: 'addresses';
  readonly fence: object;
  /** The addresses that no confirmed transaction has opened yet. */
  addresses: readonly string[];
  readonly endMs: number;
  isUnsent: boolean;
  failureCount: number;
  readonly onDone: OnOrder;
};
type GateOpening = {
  readonly kind: 'gate';
  readonly gate: string;
  readonly plan: () => GatePlan;
  readonly onDone: OnOrder;
};
type Closing = { readonly addresses: readonly string[]; readonly onDone: OnOrder };

/** An address that may be behind a gate in the kernel. */
type Member = {
  readonly gate: string;
  /** Time until which its lease was known to last when the gate was last opened for it. */
  endMs: number;
  /** Whether the kernel has confirmed that it is behind the gate. */
  isConfirmed: boolean;
};

/** A transaction that is being put together. */
type Draft = {
  readonly close: Set<string>;
  readonly open: Map<string, number>;
  readonly gates: FenceChange['gates'][number][];
  readonly onResult: ((isDone: boolean) => void)[];
};

/**
 * Combines the orders of all instances into transactions of the packet filter, one at a time.
 *
 * Invariants, which keep an address from passing longer than its lease lasts:
 * - Each timeout is computed after a permit was confirmed, and allows for the whole life of that
 *   permit. The transaction that sets it uses the permit up, or fails.
 * - The transaction that opens a gate also takes away every address that may be behind it and is
 *   not in the present plan.
 * - Silence cancels the waiting orders for its addresses, and deletes all permits.
 */
export class SharedFence {
  readonly #filter: PacketFilter;
  readonly #clock: Clock;
  #nextPermit: number;
  readonly #openings = new Set<Opening>();
  readonly #gateOpenings = new Set<GateOpening>();
  #closings: Closing[] = [];
  readonly #members = new Map<string, Member>();
  #isBusy = false;
  #chunk: number = CHUNK.max;
  /** What waits for the filter of an earlier agent to be taken over; null when that is done. */
  #waiting: (() => void)[] | null = [];

  /** @param firstPermit a random integer of 32 bits: no permit of an earlier agent may repeat */
  constructor(
    ports: { readonly filter: PacketFilter; readonly clock: Clock },
    firstPermit: number,
  ) {
    this.#filter = ports.filter;
    this.#clock = ports.clock;
    this.#nextPermit = firstPermit;
  }

  /** Returns the fence of one instance. */
  fenceOf(addresses: readonly string[]): Fence {
    const fence: Fence = {
      prepare: (onDone) =>
        this.#afterTakeOver(() =>
          this.#filter.install(() => onDone(this.#filter.passes(addresses))),
        ),
      open: (endMs, onDone) => {
        this.#openings.add({
          kind: 'addresses',
          fence,
          addresses,
          endMs,
          isUnsent: true,
          failureCount: 0,
          onDone,
        });
        this.#start();
      },
      silence: (onDone) => {
        // Before a reload, another instance may have had the addresses.
        const silenced = new Set(addresses);
        for (const opening of this.#openings) {
          const isSame =
            opening.fence === fence || opening.addresses.some((it) => silenced.has(it));
          if (isSame) this.#finish(opening, 'obsolete');
        }
        this.#closings.push({ addresses, onDone });
        this.#start();
      },
    };
    return fence;
  }

  gateOf(gate: string): Gate {
    return {
      open: (plan, onDone) => {
        this.#gateOpenings.add({ kind: 'gate', gate, plan, onDone });
        this.#start();
      },
    };
  }

  /** Tests whether transactions work, and opens or closes nothing. */
  probe(onDone: OnOrder): void {
    this.#closings.push({ addresses: [], onDone });
    this.#start();
  }

  /** Notes that a repair has closed the filter, and emptied the gates. */
  onRepaired(): void {
    for (const member of this.#members.values()) member.isConfirmed = false;
  }

  #afterTakeOver(run: () => void): void {
    const waiting = this.#waiting;
    if (waiting === null) run();
    else if (waiting.push(run) === 1) {
      this.#filter.takeOver((inherited) => {
        let count = inherited.length + 1;
        const onDone = (): void => {
          if (--count > 0) return;
          this.#waiting = null;
          for (const each of waiting) each();
        };
        for (const { address, endMs } of inherited) this.fenceOf([address]).open(endMs, onDone);
        onDone();
      });
    }
  }

  get #needsPermit(): boolean {
    return this.#openings.size + this.#gateOpenings.size > 0;
  }

  /** Closes what is to be closed, and asks for a permit if anything is to be opened. */
  #start(): void {
    if (this.#isBusy || (this.#closings.length === 0 && !this.#needsPermit)) return;
    const closings = this.#closings;
    this.#closings = [];
    const draft = newDraft();
    for (const { addresses, onDone } of closings) {
      for (const address of addresses) draft.close.add(address);
      draft.onResult.push(onDone);
    }
    draft.onResult.push((isDone) => {
      if (isDone) return;
      for (const it of [...this.#gateOpenings, ...this.#openings]) this.#finish(it, 'failed');
    });
    this.#execute(draft, { permit: null, needsPermit: this.#needsPermit });
  }

  #open(permit: number): void {
    const nowMs = this.#clock.monotonicMs();
    const draft = newDraft();
    let room = this.#chunk;
    for (const opening of this.#gateOpenings) room -= this.#addGate(draft, opening, nowMs, room);
    for (const opening of this.#openings) {
      if (room <= 0) break;
      room -= this.#addAddresses(draft, opening, nowMs, room);
    }
    draft.onResult.push((isDone) => {
      const chunk = isDone ? 2 * this.#chunk : this.#chunk >> 1;
      this.#chunk = Math.max(CHUNK.min, Math.min(CHUNK.max, chunk));
    });
    // Silence waits for one transaction at most.
    this.#execute(draft, { permit, needsPermit: room <= 0 && this.#closings.length === 0 });
  }

  /** Returns the number of addresses that it has added. */
  #addAddresses(draft: Draft, opening: Opening, nowMs: number, room: number): number {
    const timeoutMs = openForMs(nowMs, opening.endMs);
    if (timeoutMs <= 0) {
      draft.onResult.push(() => this.#finish(opening, 'obsolete'));
      return 0;
    }
    opening.isUnsent = false;
    const addresses = opening.addresses.slice(0, room);
    for (const address of addresses) {
      draft.close.add(address);
      draft.open.set(address, timeoutMs);
    }
    draft.onResult.push((isDone) => {
      // On a busy machine the permit has expired. A new order would wait behind all the others.
      if (!isDone && ++opening.failureCount < MAX_ATTEMPTS) return;
      opening.addresses = opening.addresses.slice(addresses.length);
      if (!isDone || opening.addresses.length === 0)
        this.#finish(opening, isDone ? 'done' : 'failed');
    });
    return addresses.length;
  }

  /** Returns the number of addresses that it has put behind the gate. */
  #addGate(draft: Draft, opening: GateOpening, nowMs: number, room: number): number {
    const { gate } = opening;
    const { addresses, endMs } = opening.plan();
    const timeoutMs = openForMs(nowMs, endMs);
    if (timeoutMs <= 0 || addresses.size === 0) {
      draft.onResult.push(() => this.#finish(opening, 'obsolete'));
      return 0;
    }
    for (const [address, member] of this.#members) {
      if (member.gate !== gate) continue;
      if (addresses.has(address)) member.endMs = endMs;
      else {
        // It keeps the time that it had, in which its instance opens or silences it.
        const leftMs = openForMs(nowMs, member.endMs);
        draft.close.add(address);
        if (leftMs > 0 && member.isConfirmed) draft.open.set(address, leftMs);
      }
    }
    const joining = new Map<string, Member>();
    let isComplete = true;
    for (const address of addresses) {
      const known = this.#members.get(address);
      if (known !== undefined && (known.isConfirmed || known.gate !== gate)) continue;
      isComplete = joining.size < room;
      if (!isComplete) break;
      const member = { gate, endMs, isConfirmed: false };
      this.#members.set(address, member);
      joining.set(address, member);
    }
    draft.gates.push({ gate, timeoutMs, join: [...joining.keys()] });
    draft.onResult.push((isDone) => {
      for (const member of joining.values()) member.isConfirmed = isDone;
      if (!isDone || isComplete) this.#finish(opening, isDone ? 'done' : 'failed');
    });
    return joining.size;
  }

  #execute(
    { close, open, gates, onResult }: Draft,
    { permit, needsPermit }: { readonly permit: number | null; readonly needsPermit: boolean },
  ): void {
    const nextPermit = needsPermit ? this.#nextPermit : null;
    this.#nextPermit = (this.#nextPermit + 1) >>> 0;
    const closed = [...close].map((address) => {
      const member = this.#members.get(address);
      if (member !== undefined) member.isConfirmed = false;
      return { address, gate: member?.gate ?? null };
    });
    this.#isBusy = true;
    this.#filter.change({ permit, gates, close: closed, open, nextPermit }, (isDone) => {
      if (isDone) for (const address of close) this.#members.delete(address);
      for (const report of onResult) report(isDone);
      this.#isBusy = false;
      if (isDone && nextPermit !== null) this.#open(nextPermit);
      else this.#start();
    });
  }

  /** Reports the result of an order, unless silence has cancelled it. */
  #finish(opening: Opening | GateOpening, result: 'done' | 'failed' | 'obsolete'): void {
    const isWaiting =
      opening.kind === 'gate' ? this.#gateOpenings.delete(opening) : this.#openings.delete(opening);
    const isUnsent = opening.kind === 'addresses' && opening.isUnsent;
    if (isWaiting)
      opening.onDone(result === 'done', { isObsolete: result === 'obsolete', isUnsent });
  }
}

function newDraft(): Draft {
  return { close: new Set(), open: new Map(), gates: [], onResult: [] };
}
