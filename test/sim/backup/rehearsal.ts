import { isBackupError } from '../../../backup/backup-error.ts';
import { BackupJob, type BackupRun } from '../../../backup/backup-job.ts';
import { BackupReader } from '../../../backup/read/backup-reader.ts';
import { loadState } from '../../../backup/read/load-state.ts';
import { beginNewHistory } from '../../../backup/restore/new-history.ts';
import {
  type BackupManifest,
  highestEpoch,
  newestRestorable,
  newestZxid,
} from '../../../backup/store/manifest.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { Member } from '../../unit/backup/job-fixtures.ts';
import { Violation } from '../checkers/violation.ts';
import type { Destination } from './destination.ts';
import { watched } from './jobs.ts';
import type { Site } from './site.ts';
import type { Outcome } from './tool-process.ts';

/**
 * A restored copy in another place, whose job has the destination of production.
 *
 * - OneOwner: it changes the backup only when it is told to, and so does production afterwards.
 */
export class Rehearsal {
  readonly #site: Site;
  readonly #destination: Destination;
  readonly #copy: Member;

  private constructor(site: Site, destination: Destination, copy: Member) {
    this.#site = site;
    this.#destination = destination;
    this.#copy = copy;
  }

  static async restore(site: Site, destination: Destination): Promise<Rehearsal> {
    const reader = await BackupReader.open(destination.storeWith(destination.content));
    const { manifest } = reader.catalog;
    const zxid = newestRestorable(manifest)!;
    const { database } = await loadState(reader, { zxid, tree: site.tree }, site.ports);
    beginNewHistory(database, { highestEpoch: highestEpoch(manifest) });
    return new Rehearsal(site, destination, new Member({ name: 'copy', database }).write(2));
  }

  async backUpUntold(): Promise<void> {
    const writes: string[] = [];
    await this.#until('refused', null, writes);
    if (writes.length > 0) throw new Violation('OneOwner', `a rehearsal wrote [${writes}]`);
  }

  /** Returns the zxid at which the backup then ends. */
  async takeOver(): Promise<Zxid> {
    for (let count = this.#site.world.random.between(1, 6); count > 0; count--) {
      await this.#until('done', 'told', []);
      this.#copy.write(2).snapshot();
    }
    return newestZxid(await this.#manifest())!;
  }

  /** Repeats runs that end with an outage of the store, or with a late write of a killed job. */
  #until(wanted: 'done' | 'refused', told: 'told' | null, writes: string[]): Promise<void> {
    return this.#site.until('OneOwner', async () => {
      const outcome = await this.#run(told && newestZxid(await this.#manifest()), writes);
      if (outcome.kind === 'killed') return 'the job was killed';
      if (outcome.kind === 'done') {
        if (wanted === 'done') return null;
        throw new Violation('OneOwner', 'a rehearsal has taken the backup');
      }
      const isRefused = isBackupError(outcome.error, 'OTHER_HISTORY');
      return isRefused && wanted === 'refused' ? null : outcome.error.message;
    });
  }

  async #run(takeOverAt: Zxid | null, writes: string[]): Promise<Outcome<BackupRun>> {
    const site = this.#site;
    const process = site.spawn('rehearsal', null);
    const job = new BackupJob(
      {
        servers: async () => [this.#copy],
        claim: { names: ['rehearsal'], takeOverAt },
        store: watched(this.#destination.storeFor(process), writes),
        writer: { id: process.random.next().toString(16), host: 'rehearsal' },
        retention: { snapshotCount: null, keepMs: null },
        limits: site.profile.limits,
        everyMs: null,
        report: null,
      },
      { ...site.ports, clock: process.clock, time: { nowMs: process.clock.wallMs } },
    );
    const outcome = await process.run(() => job.run().finally(() => job.close()));
    process.end();
    return outcome;
  }

  async #manifest(): Promise<BackupManifest> {
    const store = this.#destination.storeWith(this.#destination.content);
    return (await BackupReader.open(store)).catalog.manifest;
  }
}
