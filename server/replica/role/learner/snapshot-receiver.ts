import type { SnapshotReceiver } from '../../../../election/zab/leader-stream.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { SnapshotLoader } from '../../../../storage/snapshot/snapshot-loader.ts';
import type { SyncChange } from '../../store/replica-files.ts';
import type { LeaderEpochs, ReplicaStore } from '../../store/replica-store.ts';

/**
 * Creates a database from the snapshot that a leader sends, and then replaces the current one by
 * it.
 *
 * Apache's leader reads its tree while the tree changes, so that the snapshot can contain parts of
 * transactions that the leader sends afterwards. The database is consistent once everything that
 * was committed before UPTODATE is applied.
 */
export class DatabaseReceiver implements SnapshotReceiver {
  readonly #replica: ReplicaStore;
  readonly #database: ReturnType<ReplicaStore['emptyDatabase']>;
  readonly #loader: SnapshotLoader;
  readonly #epochs: LeaderEpochs;
  readonly #change: SyncChange;
  readonly #onStored: (error: Error | null) => void;

  constructor(
    replica: ReplicaStore,
    {
      zxid,
      epochs,
      ...change
    }: SyncChange & { readonly zxid: Zxid; readonly epochs: LeaderEpochs },
    onStored: (error: Error | null) => void,
  ) {
    this.#replica = replica;
    this.#epochs = epochs;
    this.#change = change;
    this.#onStored = onStored;
    this.#database = replica.emptyDatabase();
    this.#database.isConsistent = false;
    const options = { file: 'SNAP of the leader', zxid, form: 'body', logsFollow: true } as const;
    this.#loader = new SnapshotLoader(this.#database, options);
  }

  get isDone(): boolean {
    return this.#loader.isDone;
  }

  push(chunk: Buffer): number {
    return this.#loader.push(chunk);
  }

  store(): void {
    this.#loader.end();
    this.#replica.replace(this.#database, this.#epochs, this.#change).then(
      () => this.#onStored(null),
      (error: Error) => this.#onStored(error),
    );
  }
}
