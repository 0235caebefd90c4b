import type { CheckpointStore, Disk } from '../../../storage/ports.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { Txn } from '../../../storage/txn/txn-codec.ts';

/**
 * Bugs to inject into the storage of a server, to test whether the simulation finds them; see
 * `planted-bugs.test.ts`.
 */
export type Sabotage = {
  /** Wraps the disk of the server. */
  readonly disk?: (disk: Disk) => Disk;
  /** Wraps the store of its checkpoints. */
  readonly store?: (store: CheckpointStore) => CheckpointStore;
  /** Changes the tree after each recovery. */
  readonly tree?: (tree: DataTree) => void;
  /** Acknowledges transactions before the log is durable. */
  readonly acknowledgeAt?: 'append';
  /** Keeps new logs from the component that writes snapshots. */
  readonly hidesLogs?: true;
  /** Called for each transaction in order to apply it. */
  readonly aroundApply?: (txn: Txn, apply: () => void) => void;
};
