import type { Int64 } from 'jute-ts';
import type { GivenSetting } from '../../../../../config/given-settings.ts';
import type { Maintenance } from '../../../../../server/ops/admin/actions.ts';
import type {
  CommandHost,
  DatabaseTransfers,
  SnapshotDownload,
  TransferRefusal,
} from '../../../../../server/ops/admin/command-host.ts';
import type { NotServingStatus, ServerStatus } from '../../../../../server/server-status.ts';
import { serving } from '../admin/serving-status.ts';

export const NOT_SERVING_STATUS: NotServingStatus = {
  serving: false,
  loading: null,
  position: null,
  environment: [['host.name', 'zk1']],
  traceMask: { hi: 0, lo: 306 },
};

/** A server with a fixed status, which notes what commands do. */
export class SimCommandHost implements CommandHost {
  readonly settings: readonly GivenSetting[];
  readonly done: string[] = [];
  snapshot: SnapshotDownload | TransferRefusal = { status: 501, reason: 'not here' };
  #status: ServerStatus;

  constructor(status: ServerStatus = serving(), settings: readonly GivenSetting[] = []) {
    this.#status = status;
    this.settings = settings;
  }

  status(): ServerStatus {
    return this.#status;
  }

  readonly transfers: DatabaseTransfers = {
    takeSnapshot: async () => this.snapshot,
    restore: async () => ({ status: 501, reason: 'not here' }),
  };

  readonly maintenance: Maintenance = {
    handOver: async (to) => (to === 9 ? { refusal: 'no' } : { leader: to ?? 2, ms: 7 }),
    drain: (overMs) => {
      this.done.push(`drain over ${overMs} ms`);
      return 5;
    },
    rebalance: async () => ({ servers: [{ id: 1, clients: 4 }], target: 2, moving: 2 }),
    otherLeader: () => null,
    followsApache: () => false,
    endDrain: () => {
      this.done.push('accept clients');
    },
  };

  shedConnections(percentage: number): number {
    this.done.push(`shed ${percentage} %`);
    return 3;
  }

  async endSession(): Promise<'unknown'> {
    return 'unknown';
  }

  async rotateToken(): Promise<{ readonly pending: readonly number[]; readonly isLocal: boolean }> {
    this.done.push('rotateToken');
    return { pending: [], isLocal: false };
  }

  audit(): void {}

  resetStats(): void {
    this.done.push('resetStats');
  }

  resetConnectionStats(): void {
    this.done.push('resetConnectionStats');
  }

  resetObserverStats(): void {
    this.done.push('resetObserverStats');
  }

  setTraceMask(traceMask: Int64): void {
    this.#status = { ...this.#status, traceMask };
  }
}
