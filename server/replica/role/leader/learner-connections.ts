import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import {
  type ByteSource,
  LearnerSender,
  type SyncSource,
} from '../../../../election/zab/learner-sender.ts';
import { type LearnerHost, LearnerStream } from '../../../../election/zab/learner-stream.ts';
import { LoggedSource } from '../../../../election/zab/logged-source.ts';
import type { QuorumLink, QuorumLinkHandler } from '../../../../election/zab/quorum-link.ts';
import type { Log } from '../../../../lib/log.ts';
import { MAX_PACKET_DATA_BYTES } from '../../../../protocol/quorum-packet.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { expectedSnapshotBytes } from '../../../../storage/snapshot/snapshot-file.ts';
import type { MemoryGuard } from '../../../clients/memory/memory-guard.ts';
import type { ServerMetrics } from '../../../metrics/server-metrics.ts';
import type { Summary } from '../../../metrics/summary.ts';
import type { Clock } from '../../../ports.ts';
import type { ObserverStatus } from '../../../server-status.ts';
import type { Epochs } from '../../store/epochs.ts';
import type { ProgressWatchdog } from '../../store/progress-watchdog.ts';
import type { ReplicaStore } from '../../store/replica-store.ts';
import { SyncLog } from '../sync-log.ts';
import { SnapshotSource } from './snapshot-source.ts';

/**
 * Largest part of a snapshot that may wait in memory for a slow learner, if the machine has enough.
 * It consists of nodes that were copied before they changed.
 */
const MAX_SNAPSHOT_BYTES = 256 << 20;

export type LearnerConnectionsParts = {
  readonly host: LearnerHost;
  readonly replica: Pick<ReplicaStore, 'database' | 'findLogged' | 'readLogged' | 'garbage'>;
  readonly epochs: Pick<Epochs, 'ids'>;
  readonly progress: Pick<ProgressWatchdog, 'unlessStalled'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: ServerMetrics;
  /** Null if the tree may grow without a limit. */
  readonly memory: Pick<MemoryGuard, 'bufferLimit'> | null;
};

type Connection = {
  readonly link: QuorumLink;
  /** Address of the learner. */
  readonly remote: string;
  /** Wall-clock time in ms. */
  readonly establishedAtMs: number;
  readonly sender: LearnerSender;
  readonly syncLog: SyncLog;
  snapshot: SnapshotSource | null;
  /** Numbers of packets that waited; null until the learner receives transactions. */
  queueLengths: Summary | null;
};

/**
 * Connections of learners. It passes received packets to the host, and queued packets to the links.
 */
export class LearnerConnections {
  readonly #parts: LearnerConnectionsParts;
  readonly #connections = new Map<LearnerHandler, Connection>();
  readonly #maxSnapshotBytes: number;

  constructor(parts: LearnerConnectionsParts) {
    this.#parts = parts;
    this.#maxSnapshotBytes = parts.memory?.bufferLimit(MAX_SNAPSHOT_BYTES) ?? MAX_SNAPSHOT_BYTES;
  }

  /** Observers that have the history and receive transactions. */
  get observers(): readonly ObserverStatus[] {
    const { database } = this.#parts.replica;
    const synchronized = [...this.#connections].filter(
      ([learner]) => learner.isObserver && learner.isSynchronized,
    );
    return synchronized.map(([{ sid, queue, traffic }, { remote, establishedAtMs }]) => ({
      remoteAddress: remote,
      serverId: sid ?? 0,
      establishedAtMs,
      queuedCount: queue.count,
      queuedBytes: queue.bytes,
      receivedCount: traffic.receivedCount,
      sentCount: Math.max(0, traffic.queuedCount - queue.count),
      requestCount: traffic.requestCount,
      lastZxid: database.lastProcessedZxid,
    }));
  }

  /** Resets the counts of `observers`. */
  resetObserverStats(): void {
    for (const { isObserver, traffic } of this.#connections.keys()) if (isObserver) traffic.reset();
  }

  /**
   * Accepts the connection of a server at the address `remote`. Returns undefined if there are too
   * many.
   */
  accept(link: QuorumLink, remote: string): QuorumLinkHandler | undefined {
    const { host, clock } = this.#parts;
    const learner = host.connect();
    if (learner === null) return undefined;
    const sender = new LearnerSender(learner.queue, link, this.#historyFor(learner));
    this.#connections.set(learner, {
      link,
      remote,
      establishedAtMs: clock.wallMs(),
      sender,
      syncLog: new SyncLog(this.#parts),
      snapshot: null,
      queueLengths: null,
    });
    const stream = new LearnerStream({ maxDataBytes: MAX_PACKET_DATA_BYTES }, host, learner);
    return {
      onBytes: (chunk) => stream.onBytes(chunk),
      onDrain: sender.pump,
      onClosed: () => {
        host.disconnected(learner);
        this.#forget(learner);
      },
    };
  }

  /** Logs how far long synchronizations are. Must be called at least twice in each tick. */
  logProgress(): void {
    for (const [learner, { sender, snapshot, syncLog }] of this.#connections) {
      if (learner.state !== 'synchronizing') continue;
      const { database } = this.#parts.replica;
      const { name, reportedProgress } = learner;
      syncLog.logIfDue('still synchronizing a learner', {
        learner: name,
        sentBytes: sender.sentBytes,
        ...(snapshot === null ? {} : { snapshotBytes: expectedSnapshotBytes(database) }),
        ...(reportedProgress === null ? {} : { learnerIs: reportedProgress }),
      });
    }
  }

  /** Called when the learner's queue contains packets. */
  wake(learner: LearnerHandler): void {
    const connection = this.#connections.get(learner);
    if (connection === undefined) return;
    connection.sender.pump();
    const { host, metrics } = this.#parts;
    const snapshotBytes = connection.snapshot?.waitingBytes ?? 0;
    if (snapshotBytes > this.#maxSnapshotBytes) {
      host.refuse(
        learner,
        `it reads too slowly: ${snapshotBytes} bytes of its snapshot are queued`,
      );
    }
    // Counts the packets that wait because the learner does not read them.
    if (!learner.isForwarding) return;
    connection.queueLengths ??= metrics.learner_handler_qp_size.get(String(learner.sid));
    connection.queueLengths.add(learner.queue.count);
  }

  /**
   * Searches the log for the last zxid of a learner, and reports the result to the host. If the log
   * cannot be read, the zxid counts as not found.
   */
  examineLog(learner: LearnerHandler, zxid: Zxid): void {
    const { host, replica, epochs, progress, log } = this.#parts;
    const bases = [...(epochs.ids.bases?.values() ?? [])].filter(({ lo }) => lo !== 0);
    // A snapshot needs no disk, and the quorum may need this learner in place of this server.
    progress
      .unlessStalled(() => replica.findLogged(zxid, bases, learner.retainsClients))
      .then(
        (logged) => host.onLogExamined(learner, logged),
        (error: Error) => {
          log.warn(
            { learner: learner.name, error: error.message },
            'cannot read the log to synchronize a learner',
          );
          host.onLogExamined(learner, null);
        },
      );
  }

  /** Starts the snapshot for a learner, with the current state of the database. */
  beginSnapshot(learner: LearnerHandler): void {
    const connection = this.#connections.get(learner);
    if (connection === undefined) return;
    const { replica, clock } = this.#parts;
    connection.snapshot = new SnapshotSource(replica.database, clock, replica.garbage);
  }

  /** Stops or resumes reading from a learner. */
  throttle(learner: LearnerHandler, isThrottled: boolean): void {
    const link = this.#connections.get(learner)?.link;
    if (link === undefined || learner.isThrottled === isThrottled) return;
    learner.isThrottled = isThrottled;
    if (isThrottled) link.pause();
    else link.resume();
  }

  /** Resumes reading from all learners. */
  resumeAll(): void {
    for (const learner of this.#connections.keys()) this.throttle(learner, false);
  }

  close(learner: LearnerHandler): void {
    this.#connections.get(learner)?.link.close();
    this.#forget(learner);
  }

  #forget(learner: LearnerHandler): void {
    const connection = this.#connections.get(learner);
    if (connection === undefined) return;
    this.#connections.delete(learner);
    connection.sender.close();
    connection.snapshot?.close();
    this.#parts.host.onSnapshotSent(learner);
  }

  #historyFor(learner: LearnerHandler): SyncSource {
    const { host, replica } = this.#parts;
    return {
      openSnapshot: (wake) => this.#connections.get(learner)?.snapshot?.open(wake) ?? NOTHING,
      openLog: (range, wake) => {
        const fail = (error: Error): void => host.refuse(learner, error.message);
        return new LoggedSource(replica.readLogged(range), wake, fail);
      },
      onSnapshotSent: () => host.onSnapshotSent(learner),
    };
  }
}

/** Source for a learner that has disconnected. */
const NOTHING: ByteSource = { read: () => 'end', close: () => {} };
