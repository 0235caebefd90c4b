import { equalInt64, int64ToHex } from '../../../../protocol/int64.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import type { Database } from '../../../../storage/database.ts';
import { apacheView } from '../../checkers/apache-view.ts';
import { Violation } from '../../checkers/violation.ts';
import type { SimMember } from '../sim-member.ts';

type View = { readonly zxid: Zxid; readonly digest: Zxid };

/**
 * Checks that Apache's server could take over the data directory of a stopped member, whenever it
 * stopped. It must load the same data as the member itself does at its next start.
 */
export class DirectoryView {
  readonly #views = new Map<SimMember, Promise<View | null>>();
  /** Number of compared directories. */
  count = 0;

  /** Loads the data that a stopped member has left on its disk, as Apache's server would. */
  onEnded(member: SimMember): void {
    const view = viewOf(member);
    // An error is reported by `onRecovered`.
    view.catch(() => {});
    this.#views.set(member, view);
  }

  /** Must be called when a member starts on another disk than the one on which it stopped. */
  forget(member: SimMember): void {
    this.#views.delete(member);
  }

  /**
   * Compares that data with the data that the member has recovered. Must be called before the
   * member changes it.
   * @throws Violation
   */
  async onRecovered(member: SimMember, database: Database): Promise<void> {
    const ours = { zxid: database.lastTxnZxid, digest: database.tree.digest };
    const apaches = await this.#views.get(member);
    this.#views.delete(member);
    if (apaches === undefined || apaches === null) return;
    this.count += 1;
    const isSame = equalInt64(apaches.zxid, ours.zxid) && equalInt64(apaches.digest, ours.digest);
    if (isSame) return;
    throw new Violation(
      'DirectoryView',
      `Apache's server would have ${show(apaches)} on the directory of ${member.name}, which has ${show(ours)}`,
    );
  }
}

/**
 * Returns the data that Apache's server would load. Null if the member's history was being
 * replaced: the next start of the member completes that, but Apache's server would load a part of
 * the old history (docs/guarantees.md#operations).
 */
async function viewOf({ name, disk, config }: SimMember): Promise<View | null> {
  const { dataDir, dataLogDir, digestEnabled, extendedTypesEnabled, emulate353TtlNodes } = config;
  const database = await apacheView(disk, {
    dataDir,
    dataLogDir,
    tree: { digestEnabled, extendedTypesEnabled, emulate353TtlNodes },
    firstZxid: null,
    mayBeTorn: true,
  });
  if (database === null) {
    throw new Violation('DirectoryView', `${name} has left logs without a snapshot before them`);
  }
  if (disk.paths.includes(`${dataDir}/version-2/replaced-by`)) return null;
  return { zxid: database.lastProcessedZxid, digest: database.tree.digest };
}

function show({ zxid, digest }: View): string {
  return `0x${int64ToHex(zxid)} with digest ${int64ToHex(digest)}`;
}
