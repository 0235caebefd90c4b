import assert from 'node:assert';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { PeerEndpoint } from '../../../../election/ports.ts';
import { LeaderStream, type SnapshotReceiver } from '../../../../election/zab/leader-stream.ts';
import type { Learner } from '../../../../election/zab/learner.ts';
import type { QuorumLink, QuorumLinkHandler } from '../../../../election/zab/quorum-link.ts';
import { DeadlineTimer } from '../../../../lib/deadline-timer.ts';
import { MAX_PACKET_DATA_BYTES } from '../../../../protocol/quorum-packet.ts';
import type { Clock } from '../../../ports.ts';
import type { RoleParts } from '../role.ts';
import { SyncLog } from '../sync-log.ts';
import { LeaderDial } from './leader-dial.ts';

/** A server that sends transactions, and the address where it listens for learners. */
export type LearnerMasterAddress = { readonly sid: ServerId; readonly endpoint: PeerEndpoint };

/** Connects the state machine of a learner with its leader. */
export class LeaderConnection {
  readonly #masters: readonly LearnerMasterAddress[];
  readonly #learner: Learner;
  readonly #clock: Clock;
  readonly #replica: RoleParts['replica'];
  readonly #timer: DeadlineTimer;
  readonly #dial: LeaderDial;
  /** Monotonic time in ms at which the connection was established. */
  connectedMs = 0;
  /** Called when the connection has sent its backlog. */
  onDrain: () => void = () => {};
  #link: QuorumLink | null = null;
  #stream: LeaderStream | null = null;
  #isClosed = false;

  /** @param masters servers that send transactions, tried in this order */
  constructor(
    { config, ensemble, network, clock, host, log, replica }: RoleParts,
    masters: readonly LearnerMasterAddress[],
    learner: Learner,
  ) {
    this.#masters = masters;
    this.#learner = learner;
    this.#clock = clock;
    this.#replica = replica;
    const syncLog = new SyncLog({ clock, log });
    this.#timer = new DeadlineTimer(
      clock,
      () => learner.deadlineMs,
      (nowMs) => {
        learner.onTimeout(nowMs);
        if (!learner.isSynchronizing) return;
        const fields = { server: this.masterId, progress: learner.progress.text };
        syncLog.logIfDue('still synchronizing with the leader', fields);
      },
    );
    const connectLimitMs = config.tickTimeMs * ensemble.connectLimitTicks;
    this.#dial = new LeaderDial(
      {
        endpoints: masters.map(({ endpoint }) => endpoint),
        limitMs: Math.min(connectLimitMs, learner.startLimitMs ?? connectLimitMs),
        lookUpLimitMs: connectLimitMs,
        retryDelayMs: ensemble.connectRetryDelayMs,
        isSlow: masters.some(({ sid }) => !host.isOkapi(sid)),
      },
      { network, clock },
      {
        accept: (link) => this.#connected(link),
        onFailed: (reason, isSilent) =>
          learner.end(`cannot connect to the leader: ${reason}`, isSilent),
      },
    );
  }

  /** The server that sends transactions to this one. */
  get masterId(): ServerId | null {
    return this.#masters[this.#dial.endpointIndex]?.sid ?? null;
  }

  /** As in QuorumLink. */
  get isFull(): boolean {
    return this.#link?.isFull === true;
  }

  start(): void {
    this.#dial.start();
  }

  send(packets: Buffer): void {
    assert(this.#link !== null, 'a learner starts when it is connected');
    this.#link.send(packets);
  }

  /** As in Link. */
  flush(): void {
    this.#link?.flush?.();
  }

  /** Sets the receiver of the snapshot that the leader has announced. */
  receive(snapshot: SnapshotReceiver): void {
    assert(this.#stream !== null, 'a snapshot is announced in a stream');
    this.#stream.receive(snapshot);
  }

  /**
   * Reports a completed operation to the learner, and processes the packets that have waited for
   * it.
   */
  complete(tell: () => void): void {
    if (this.#isClosed) return;
    tell();
    this.#stream?.proceed();
  }

  /** Closes the connection, or ends the attempts to connect. */
  close(): void {
    this.#isClosed = true;
    this.#timer.stop();
    this.#dial.cancel();
    this.#link?.close();
  }

  #connected(link: QuorumLink): QuorumLinkHandler {
    const learner = this.#learner;
    this.#link = link;
    const stream = new LeaderStream(
      { maxDataBytes: MAX_PACKET_DATA_BYTES },
      learner,
      link,
      () => this.#replica.isLogBehind,
    );
    this.#stream = stream;
    this.connectedMs = this.#clock.monotonicMs();
    learner.start();
    this.#timer.start();
    return {
      onBytes: (chunk) => {
        if (!this.#isClosed) stream.onBytes(chunk);
        this.#timer.update();
      },
      onDrain: () => this.onDrain(),
      onClosed: (why) => {
        if (!this.#isClosed) learner.end(`lost the connection to server ${this.masterId}: ${why}`);
      },
    };
  }
}
