import { ErrorCode } from '../../../../protocol/error-code.ts';
import { equalInt64 } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { Violation } from '../../checkers/violation.ts';
import type { Proposal } from '../../ensemble/checkers/proposals.ts';
import type { SimClient } from '../../ensemble/sim-client.ts';
import type { Burst } from '../burst.ts';
import { MIB } from '../overload-profile.ts';
import type { Stage } from '../stage.ts';
import type { Leadership } from './leadership.ts';

export const PROBE_PATH = '/probe';

/** Time between the writes of a probe. */
const PAUSE_MS = 400;
/** A small write may wait for this time, and for the replication of so many bytes of others. */
const WRITE_MS = 1000;
const AHEAD_BYTES = 8 * MIB;
/** Least part of the possible throughput that a burst must get. */
const EFFICIENCY = 1 / 4;
/** Time for which each stalled client may delay a burst. */
const STALLER_MS = 200;

type Probe = { readonly client: SimClient; dueAtMs: number };

/**
 * Checks progress while a majority works. Only a justified election or a hung disk gives the
 * servers time to settle, and only a slow member extends the bounds
 * (docs/guarantees.md#failure-model). The probes are clients with small writes, at first one on
 * each member.
 *
 * - WritesComplete: a small write succeeds in a time that does not depend on the size of a burst.
 * - BurstsComplete: a burst succeeds in a time that is proportional to its size.
 * - LoadExpiresNoSession: no session of a running client expires.
 */
export class Liveness {
  readonly #stage: Stage;
  readonly #burst: Burst;
  readonly #probes: readonly Probe[];
  readonly #leadership: Leadership;
  #excusedUntilMs = -Infinity;
  #burstMs = 0;
  #burstCreditBytes = 0;
  #checkedAtMs: number;

  constructor(stage: Stage, burst: Burst, leadership: Leadership) {
    const { machines, world, run } = stage;
    this.#stage = stage;
    this.#burst = burst;
    this.#leadership = leadership;
    this.#checkedAtMs = world.nowMs;
    this.#probes = machines.all.map(({ name }) => ({
      client: stage.addClient(name),
      dueAtMs: world.nowMs,
    }));
    run.checkers.onCommitted((proposal) => this.#onCommitted(proposal));
  }

  check(): void {
    const { machines, world } = this.#stage;
    const elapsedMs = world.nowMs - this.#checkedAtMs;
    this.#checkedAtMs = world.nowMs;
    for (const probe of this.#probes) this.#write(probe);
    if (this.#leadership.mayChange || machines.all.some(({ isDiskHung }) => isDiskHung)) {
      this.#excusedUntilMs = machines.hasWorkingMajority ? machines.settledAtMs : Infinity;
    }
    if (world.nowMs < this.#excusedUntilMs) return;
    for (const probe of this.#probes) this.#checkProbe(probe);
    if (this.#burst.isRunning) this.#checkBurst(elapsedMs);
  }

  #write(probe: Probe): void {
    const { world, machines } = this.#stage;
    const { client } = probe;
    // The bound can exceed the client's timeout, and each move would start the wait again.
    const server = machines.named(client.server);
    client.isPatient = world.nowMs >= this.#excusedUntilMs && !machines.mayLag(server);
    if (!client.isConnected || client.sentCount > 0 || world.nowMs < probe.dueAtMs) return;
    const data = this.#stage.newData(0);
    client.send({ kind: 'setData', path: PROBE_PATH, data, version: -1 }, ({ err }) => {
      if (err !== ErrorCode.OK) return;
      probe.dueAtMs = world.nowMs + PAUSE_MS;
      world.count('small writes');
    });
  }

  #checkProbe({ client, dueAtMs }: Probe): void {
    const { machines, world, profile } = this.#stage;
    const waitedMs = world.nowMs - Math.max(dueAtMs, this.#excusedUntilMs, machines.caughtUpAtMs);
    // A slow member can lag behind the quorum. Its clients then time out, and go to another one.
    const moveMs = machines.hasSlowMember ? profile.sessionTimeoutMs : 0;
    if (waitedMs <= WRITE_MS + AHEAD_BYTES / machines.rate + moveMs) return;
    const what = `a small write of ${client.name} on ${client.server} has waited ${waitedMs} ms`;
    throw new Violation('WritesComplete', what);
  }

  #checkBurst(elapsedMs: number): void {
    const { machines, profile } = this.#stage;
    const { totalBytes, stallerCount } = profile.burst;
    this.#burstMs += elapsedMs;
    if (this.#burstMs <= machines.syncLimitMs + stallerCount * STALLER_MS) return;
    this.#burstCreditBytes += elapsedMs * EFFICIENCY * machines.rate;
    if (this.#burstCreditBytes <= totalBytes) return;
    const what = `${this.#burst.missingBytes} of ${totalBytes} bytes are still not written`;
    throw new Violation('BurstsComplete', what);
  }

  #onCommitted({ txn, proposedAtMs }: Proposal): void {
    if (txn.type !== OpCode.closeSession) return;
    const { clients, profile } = this.#stage;
    const client = clients.find(({ sessionId }) => equalInt64(sessionId, txn.header.clientId));
    if (client === undefined || client.isOver || this.#burst.stallers.includes(client)) return;
    const silentFromMs = proposedAtMs - profile.sessionTimeoutMs;
    if (silentFromMs < this.#excusedUntilMs) return;
    throw new Violation('LoadExpiresNoSession', `the session of ${client.name} has expired`);
  }
}
