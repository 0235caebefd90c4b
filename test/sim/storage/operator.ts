import { findDataFiles } from '../../../storage/files/data-directories.ts';
import type { Random } from '../../support/random.ts';
import type { History, LoggedTxn } from '../checkers/history.ts';
import type { SimDisk } from '../disk.ts';
import type { Narrative } from './narrative.ts';
import { LOG_DIR } from './storage-stack.ts';

/** Snapshots and logs by path, and the transactions that they stand for. */
type Copy = {
  readonly files: readonly (readonly [string, Buffer])[];
  readonly txns: readonly LoggedTxn[];
};

const DIRECTORIES = { logDir: LOG_DIR, snapDir: LOG_DIR };

/** Treats the data directory like one of Apache's server, and knows nothing of the checkpoint. */
export class Operator {
  /** The first one empties the directory. After a restore, others are newer or foreign. */
  readonly #copies: Copy[] = [{ files: [], txns: [] }];
  readonly #random: Random;
  readonly #history: History;
  readonly #narrative: Narrative;

  constructor(random: Random, history: History, narrative: Narrative) {
    this.#random = random;
    this.#history = history;
    this.#narrative = narrative;
  }

  /** Copies all files, or only a snapshot. The files must have the whole history. */
  async backUp(disk: SimDisk): Promise<void> {
    const { logs, snapshots } = await findDataFiles(DIRECTORIES, disk);
    if (snapshots.length === 0) return;
    const only = this.#random.chance(30) ? snapshots.at(-1)! : null;
    const files = only === null ? [...logs, ...snapshots] : [only];
    const count = only === null ? Infinity : this.#history.countAt(only.zxid, only.path);
    this.#copies.push({
      files: files.map(({ path }) => [path, Buffer.from(disk.contentOf(path)!)]),
      txns: this.#history.txns.slice(0, count),
    });
  }

  /** Replaces the snapshots and logs with a copy. The server must then have exactly its history. */
  async restore(disk: SimDisk): Promise<void> {
    const { files, txns } = this.#random.pick(this.#copies);
    await this.cleanUp(disk, { logs: 0, snapshots: 0 });
    for (const [path, bytes] of files) disk.putFile(path, Buffer.from(bytes));
    this.#narrative.add(`--- the operator restores [${files.map(([path]) => path)}]`);
    this.#history.goOnFrom(0);
    for (const txn of txns) this.#history.append(txn);
    this.#history.goOnFrom(txns.length);
  }

  /** Keeps only the newest files of each kind. Returns the number of removed ones. */
  async cleanUp(
    disk: SimDisk,
    keep: Readonly<Record<'logs' | 'snapshots', number>>,
  ): Promise<number> {
    const { logs, snapshots } = await findDataFiles(DIRECTORIES, disk);
    const old = [
      ...logs.toReversed().slice(keep.logs),
      ...snapshots.toReversed().slice(keep.snapshots),
    ];
    this.#narrative.add(`--- the operator removes [${old.map(({ name }) => name)}]`);
    // A purge can be faster.
    await Promise.allSettled(old.map(({ path }) => disk.remove(path)));
    return old.length;
  }
}
