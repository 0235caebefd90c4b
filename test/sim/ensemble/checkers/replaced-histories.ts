import { equalInt64 } from '../../../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { ReplicaStore } from '../../../../server/replica/store/replica-store.ts';
import type { Database } from '../../../../storage/database.ts';
import { dataDirectories } from '../../../../storage/files/data-directories.ts';
import { findReplacedFolders } from '../../../../storage/files/replaced-folder.ts';
import { SILENT_PROGRESS } from '../../../../storage/ports.ts';
import { loadDatabase } from '../../../../storage/recovery/load-database.ts';
import { RecoveryError } from '../../../../storage/recovery-error.ts';
import { Violation } from '../../checkers/violation.ts';
import { SimClock } from '../../clock.ts';
import { SIM_GZIP } from '../../sim-gzip.ts';
import type { SimMember } from '../sim-member.ts';
import type { Proposals } from './proposals.ts';

const QUIET = { debug() {}, info() {}, warn() {}, error() {} };

/**
 * Checks that a server loses no data when it replaces its history with that of a leader. If the
 * leader's history lacks transactions of the old one, the old history must be restorable from the
 * server's data directory.
 */
export class ReplacedHistories {
  readonly #proposals: Proposals;
  readonly #onViolation: (error: unknown) => void;
  readonly #ignored = new WeakSet<ReplicaStore>();
  /** Number of histories that could be restored. */
  count = 0;

  constructor(proposals: Proposals, onViolation: (error: unknown) => void) {
    this.#proposals = proposals;
    this.#onViolation = onViolation;
  }

  /** Checks each later replacement of a history. */
  watch(member: SimMember, history: ReplicaStore): void {
    const truncate = history.truncate.bind(history);
    history.truncate = async (zxid, change) => {
      const { lastZxid } = history;
      const isDone = await truncate(zxid, change);
      if (isDone) await this.#check(member, history, { before: lastZxid, after: zxid });
      return isDone;
    };
    const replace = history.replace.bind(history);
    history.replace = async (database, epochs, change) => {
      const { lastZxid } = history;
      await replace(database, epochs, change);
      const after = database.lastTxnZxid;
      await this.#check(member, history, { before: lastZxid, after });
    };
  }

  ignore(history: ReplicaStore): void {
    this.#ignored.add(history);
  }

  async #check(
    member: SimMember,
    history: ReplicaStore,
    { before, after }: { readonly before: Zxid; readonly after: Zxid },
  ): Promise<void> {
    const proposals = this.#proposals;
    if (this.#ignored.has(history)) return;
    const { isLogging, lastZxid } = history;
    const isUntouched = equalInt64(lastZxid, before);
    if (!isLogging || isUntouched || proposals.hasIn(after, before)) return;
    try {
      for (const database of await restorable(member)) {
        if (!equalInt64(database.lastTxnZxid, before)) continue;
        proposals.onDigest(member.sid, before, database.tree.digest);
        this.count += 1;
        return;
      }
      throw new Violation(
        'NothingIsLost',
        `${member.name} had a history up to ${zxidToString(before)}, and took over one without it, up to ${zxidToString(after)}: its directory does not have the former any more`,
      );
    } catch (error) {
      this.#onViolation(error);
    }
  }
}

/**
 * Returns the databases that `okapi restore` would load from a member's folders of replaced files,
 * newest first.
 */
async function restorable({ disk, checkpoints, config }: SimMember): Promise<Database[]> {
  const { digestEnabled, extendedTypesEnabled, emulate353TtlNodes } = config;
  const tree = { digestEnabled, extendedTypesEnabled, emulate353TtlNodes };
  const databases: Database[] = [];
  for (const { directories } of await findReplacedFolders(dataDirectories(config), disk)) {
    const ports = {
      disk,
      clock: new SimClock(),
      log: QUIET,
      gzip: SIM_GZIP,
      progress: SILENT_PROGRESS,
      checkpoints: checkpoints.storeAt(`${directories.snapDir}/checkpoint`),
    };
    try {
      const options = { directories, tree, trustEmptySnapshot: false, upTo: null };
      databases.push((await loadDatabase(options, ports)).database);
    } catch (error) {
      // A purge may be removing this folder.
      if (!(error instanceof RecoveryError)) throw error;
    }
  }
  return databases.reverse();
}
